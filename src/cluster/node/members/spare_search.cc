#include "members/spare_search.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/forming/protocol.h>
#include <skein/cluster/node/doctor.h>

#include "heartbeats.h"

namespace skein::member {

namespace {

// The search ends this long after its start, or after a spare last agreed. A joining node waits up to three
// seconds for seeds that do not answer.
constexpr seconds kSpareSearchTimeout{5};
// A joining node queries its seeds once a second.
constexpr seconds kJoinerTimeout{2};
constexpr seconds kSpareReplyTimeout{2};
// A node that has just started answers clients before its first query has reached its seeds.
constexpr milliseconds kFirstQueryDelay{500};

}  // namespace

void SpareSearch::start(Now now) {
  search_ = Search{now.mono, now.mono + kSpareSearchTimeout};
  on_tick(now);
}

bool SpareSearch::is_reachable(NodeIndex index, MonoTime now) const {
  const NodeHealth& heard = health_.at(index);
  return links(index).out_is_up && (!heard.ping_pending() || now - heard.ping_sent < kSpareReplyTimeout);
}

// Prefers the node that was asked last, so that two spare nodes do not both start a full sync.
NodeIndex SpareSearch::choose_node_to_ask(MonoTime now) const {
  NodeIndex chosen = kNoNode;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || !is_reachable(index, now) || !health_.at(index).marks_packets) return;
    if (search_ && search_->declined.contains(node.id)) return;
    const bool is_empty_primary = node.is_primary() && node.slot_count == 0;
    const bool was_asked = search_ && search_->asked == node.id;
    if (was_asked ? is_empty_primary || node.primary == kSelf : is_empty_primary && chosen.is_none())
      chosen = index;
  });
  return chosen;
}

bool SpareSearch::expects_replica(MonoTime now) const {
  if (search_ && now >= search_->deadline) return false;
  const bool has_just_begun = !search_ || now < search_->begun + kFirstQueryDelay;
  if (has_just_begun && !settings_.wish.seeds.empty() && keys_.total_keys() > 0) return true;
  if (now < joiner_expected_until_) {
    const NodeIndex joiner = topology_.find(joiner_);
    if (joiner.is_none() || health_.at(joiner).hearsay) return true;
  }
  return !choose_node_to_ask(now).is_none() ||
         std::ranges::any_of(topology_.replicas_of(kSelf),
                             [&](NodeIndex replica) { return is_reachable(replica, now); });
}

void SpareSearch::on_tick(Now now) {
  if (!search_ || now.mono >= search_->deadline || !self().is_voter() || data_.replicas_syncing > 0) return;
  const NodeIndex index = choose_node_to_ask(now.mono);
  if (index.is_none() || topology_.node(index).is_replica()) return;
  const NodeId& id = topology_.node(index).id;
  if (std::exchange(search_->asked, id) != id) search_->has_agreed = false;
  uses_.heartbeats.send_heartbeat(MessageType::kPing, links(index).out, index, now,
                                  {.forming = forming::encode(
                                       forming::Question{.asker = self().id, .needs_replica = true})});
}

void SpareSearch::on_heartbeat(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (packet.forming.empty()) return;
  if (packet.type != MessageType::kPong) {
    const auto question = forming::parse_question(packet.forming);
    if (!question || question->from_member || !topology_.find(question->asker).is_none()) return;
    joiner_ = question->asker;
    joiner_expected_until_ = arrival.now.mono + kJoinerTimeout;
    return;
  }
  if (!search_ || !arrival.sender_is_settled || packet.sender != search_->asked) return;
  if (const auto answer = forming::parse_answer(packet.forming); !answer || !answer->is_spare) {
    if (packet.replica_of != self().id) search_->declined.insert(packet.sender);
    return;
  }
  search_->deadline = arrival.now.mono + kSpareSearchTimeout;
  if (std::exchange(search_->has_agreed, true)) return;
  log(EventLevel::kNotice, fmt::format("The spare {} will replicate this node and then take over its slots",
                                       name_node(topology_.node(arrival.sender))));
  // The spare needs the votes of the other primaries, which may not have heard of it yet.
  each_other([&](NodeIndex index) {
    if (topology_.node(index).is_voter() && links(index).out_is_up)
      uses_.heartbeats.send_gossip(MessageType::kPong, index, std::array{arrival.sender}, arrival.now);
  });
}

}  // namespace skein::member
