#include "members/removal_check.h"

#include <utility>

#include <fmt/format.h>

#include <skein/cluster/forming/protocol.h>

#include "links/heartbeats.h"

namespace skein::member {

namespace {

constexpr std::uint64_t kTicksPerRemovalQuery = 5;

}  // namespace

bool RemovalCheck::may_be_removed() const {
  const NodeIndex primary = self().is_replica() && !settings_.is_group() ? self().primary : kSelf;
  if (primary.is_none() || topology_.node(primary).is_voter()) return false;
  bool was_member = false;
  bool is_member = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_voter()) return;
    const bool is_from_file = health_.at(index).added == shared_.restarted;
    was_member = was_member || is_from_file || links(index).in_created != MonoTime{};
    is_member = is_member || !links(index).in.is_none();
  });
  return was_member && !is_member;
}

void RemovalCheck::on_tick(bool is_joining, Now now) {
  if (is_joining || !may_be_removed()) {
    unknown_to_.clear();
    is_removed_ = false;
    return;
  }
  std::erase_if(unknown_to_, [&](const NodeId& id) { return topology_.find(id).is_none(); });
  std::size_t denials = 0;
  each_other([&](NodeIndex index) {
    const Node& node = topology_.node(index);
    if (!node.is_voter()) return;
    denials += unknown_to_.count(node.id);
    const NodeLinks& link = links(index);
    const bool is_skein = link.out_is_up && link.out == link.marked_out;
    if (shared_.ticks % kTicksPerRemovalQuery != 0 || !is_skein || health(index).ping_pending()) return;
    uses_.heartbeats.send_heartbeat(MessageType::kPing, link.out, index, now,
                                    {.forming = forming::encode(
                                         forming::Question{.asker = self().id, .from_member = true})});
  });
  is_removed_ = 2 * denials > topology_.voter_count();
}

void RemovalCheck::on_answer(const Arrival& arrival) {
  if (arrival.packet.forming.empty() || !arrival.sender_is_settled) return;
  const auto answer = forming::parse_answer(arrival.packet.forming);
  if (answer && !answer->knows_asker && !answer->cluster.is_none()) {
    unknown_to_.insert(arrival.packet.sender);
  } else {
    unknown_to_.erase(arrival.packet.sender);
  }
}

}  // namespace skein::member
