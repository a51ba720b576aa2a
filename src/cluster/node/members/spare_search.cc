#include "members/spare_search.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/forming/protocol.h>
#include <skein/cluster/node/types/names.h>

#include "links/heartbeats.h"

namespace skein::member {

namespace {

// The search for a replica times out after this long. The timer restarts when an empty node agrees to
// replicate or a missing replica appears. It must exceed the three seconds that a joining node waits for
// unresponsive seeds.
constexpr seconds kSpareSearchTimeout{5};
// A running replica tries to connect once a second. One that has not succeeded by then is misconfigured.
constexpr milliseconds kReconnectTimeout{1500};
// How long to wait for a joining node after its last query. Such a node queries its seeds once a second.
constexpr seconds kJoinerTimeout{2};
constexpr seconds kSpareReplyTimeout{2};
// The search lasts at least this long, because a new node may already look ready to the operator before its
// first query has reached its seeds.
constexpr milliseconds kFirstQueryDelay{500};
// Nodes that stop within this time of each other are assumed to have been stopped together.
constexpr seconds kJointStopWindow{1};

}  // namespace

void SpareSearch::start(Now now, bool relies_on_rdb) {
  search_ = Search{now.mono, now.mono + kSpareSearchTimeout, relies_on_rdb};
  on_tick(now);
}

// Chooses the empty node to ask to become this primary's replica. Prefers the node that was asked last, so
// that two empty nodes do not both start a full sync.
NodeIndex SpareSearch::choose_node_to_ask(MonoTime now) const {
  NodeIndex chosen = kNoNode;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || !conditions_.is_prompt(index, kSpareReplyTimeout, now) ||
        !announced(index).is_skein())
      return;
    if (search_ && search_->declined.contains(node.id)) return;
    const bool is_empty_primary = node.is_primary() && node.slot_count == 0 && !node.is_witness;
    const bool was_asked = search_ && search_->asked == node.id;
    if (was_asked ? is_empty_primary || node.primary == kSelf : is_empty_primary && chosen.is_none())
      chosen = index;
  });
  return chosen;
}

// Returns the other nodes of this shard. They include the primary that this node has replaced, which the node
// table shows as a primary without slots until that node comes back.
std::vector<NodeIndex> SpareSearch::shard_peers() const {
  std::vector<NodeIndex> peers = topology_.replicas_of(kSelf);
  const NodeIndex former = shared_.replaced ? topology_.find(shared_.replaced->id) : kNoNode;
  if (!former.is_none() && topology_.node(former).is_primary() && !topology_.node(former).is_voter())
    peers.push_back(former);
  return peers;
}

bool SpareSearch::expects_replacement(MonoTime now, bool relies_on_rdb) const {
  // A node without seeds can return only with its files. Its snapshot is therefore safe, and pausing writes
  // for a replica would only lengthen the outage.
  if (relies_on_rdb && settings_.wish.seeds.empty()) return false;
  const std::vector<NodeIndex> peers = shard_peers();
  // A replica that is still loading its files does not count as started: it answers on the bus long before it
  // can replicate.
  const auto has_started = [&](NodeIndex peer) {
    return conditions_.is_prompt(peer, kSpareReplyTimeout, now) &&
           health_.at(peer).offset != DataStatus::kUnknownOffset;
  };
  const bool had_replica = !peers.empty() || announced(kSelf).exchange.has_lent;
  return had_replica && std::ranges::none_of(peers, has_started) && !is_cluster_stopping(now);
}

// Guesses whether the whole cluster is being stopped, rather than only this node. A rolling update leaves the
// other shards mostly complete, so the whole cluster is assumed to be stopping if another shard is entirely
// down or most are down to their last node. Shards are counted instead of nodes, because nodes that were
// replaced long ago may still be listed.
bool SpareSearch::is_cluster_stopping(MonoTime now) const {
  std::size_t shards = 0;
  std::size_t reduced = 0;
  bool is_one_gone = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || !node.is_voter()) return;
    std::vector<NodeIndex> shard = topology_.replicas_of(index);
    const bool had_replica = !shard.empty() || node.flags.has(NodeFlag::kMigrateTo);
    shard.push_back(index);
    const auto running = std::ranges::count_if(shard, [&](NodeIndex one) {
      return conditions_.is_prompt(one, kSpareReplyTimeout, now);
    });
    ++shards;
    reduced += had_replica && running == 1 ? 1 : 0;
    is_one_gone = is_one_gone || running == 0;
  });
  if (shards > 0) return is_one_gone || 2 * reduced > shards;
  // With no other shard to look at, assume that the cluster is stopping if another node of this shard went
  // down at about the same time.
  const MonoTime begun = search_ ? search_->begun : now;
  return std::ranges::any_of(shard_peers(),
                             [&](NodeIndex peer) { return begun - links(peer).out_lost < kJointStopWindow; });
}

bool SpareSearch::expects_replica(MonoTime now, bool relies_on_rdb) const {
  if (expects_replacement(now, relies_on_rdb)) return true;
  if (search_ && now >= search_->deadline) return false;
  const bool has_just_begun = !search_ || now < search_->begun + kFirstQueryDelay;
  if (has_just_begun && !settings_.wish.seeds.empty() && keys_.total_keys() > 0) return true;
  if (now < joiner_expected_until_) {
    const NodeIndex joiner = topology_.find(joiner_);
    if (joiner.is_none() || health_.at(joiner).hearsay) return true;
  }
  if (!choose_node_to_ask(now).is_none()) return true;
  if (search_ && now >= search_->deadline - kSpareSearchTimeout + kReconnectTimeout) return false;
  return std::ranges::any_of(topology_.replicas_of(kSelf), [&](NodeIndex replica) {
    return conditions_.is_prompt(replica, kSpareReplyTimeout, now);
  });
}

void SpareSearch::on_tick(Now now) {
  if (!search_) return;
  // Ping the shard's other nodes, because a host that has vanished looks reachable until a ping to it is
  // overdue.
  for (const NodeIndex peer : shard_peers()) {
    if (links(peer).out_is_up && !health(peer).ping_pending()) uses_.heartbeats.ping(peer, now);
  }
  if (awaits_replacement(now.mono)) search_->deadline = now.mono + kSpareSearchTimeout;
  if (now.mono >= search_->deadline || !self().is_voter() || data_.replicas_syncing > 0) return;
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
  // Introduce the future replica to the other primaries. It will need their votes, and they may not have
  // heard of it yet.
  each_other([&](NodeIndex index) {
    if (topology_.node(index).is_voter() && links(index).out_is_up)
      uses_.heartbeats.send_gossip(MessageType::kPong, index, std::array{arrival.sender}, arrival.now);
  });
}

}  // namespace skein::member
