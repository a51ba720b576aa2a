// A FORGET received over the bus could be forged by any peer that impersonates a cluster node. Unlike the
// command, it therefore never removes a live slot owner, and its effect is reversible.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/gossip/judgement.h>

#include "links/heartbeats.h"
#include "members/discovery.h"
#include "members/forgetting.h"
#include "members/removal.h"
#include "state/bans.h"
#include "state/decisions.h"

namespace skein::member {

namespace {

// Returns how long a FORGET may be deferred: enough to detect the failure and hold an election with one
// retry.
milliseconds max_forget_delay(milliseconds node_timeout) { return 3 * node_timeout + seconds(5); }

}  // namespace

void Forgetting::forget(NodeIndex index, Now now) {
  if (!can_fail_over(index) && !uses_.quorum.depends_on(index)) return remove_and_ban(index, now.mono);
  if (health(index).forget_deadline) return;
  const milliseconds delay = max_forget_delay(settings_.node_timeout);
  health(index).forget_deadline = now.mono + delay;
  has_deferred_ = true;
  if (!can_fail_over(index)) {
    return uses_.decisions.decide(
        EventLevel::kNotice, "kForgetDeferred",
        fmt::format(
            "CLUSTER FORGET of {} is deferred for up to {} ms, because this shard needs its vote to choose other acceptors",
            name_node(topology_.node(index)), delay.count()),
        now);
  }
  // A host that has just died still looks connected. If the node answers, no failover is coming.
  if (links(index).out_is_up) uses_.heartbeats.ping(index, now);
  uses_.decisions.decide(
      EventLevel::kNotice, "kForgetDeferred",
      fmt::format("CLUSTER FORGET of {} is deferred, because it owns slots and a replica may have to replace "
                  "it. It takes effect after the failover, when the node answers, or in {} ms",
                  name_node(topology_.node(index)), delay.count()),
      now);
}

void Forgetting::finish_deferred(MonoTime now) {
  if (!std::exchange(has_deferred_, false)) return;
  each_other([&](NodeIndex index) {
    auto& deadline = health(index).forget_deadline;
    if (index == self().primary) deadline.reset();
    if (!deadline) return;
    const Node& node = topology_.node(index);
    const bool is_up = links(index).out_is_up && !health(index).ping_pending() && !node.has_failed();
    if (now < *deadline && ((!is_up && can_fail_over(index)) || uses_.quorum.depends_on(index))) {
      has_deferred_ = true;
      return;
    }
    log(EventLevel::kNotice, fmt::format("The deferred CLUSTER FORGET of {} takes effect", name_node(node)));
    remove_and_ban(index, now);
  });
}

bool Forgetting::is_assignable(Slot slot) const {
  const NodeIndex owner = topology_.owner(slot);
  return owner.is_none() || health_.at(owner).forget_deadline.has_value();
}

// Whether the node owns slots, and a replica of it and a majority of the voters are reachable.
bool Forgetting::can_fail_over(NodeIndex primary) const {
  if (!topology_.node(primary).is_voter()) return false;
  bool has_candidate = false;
  std::size_t voters = 0;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == primary || node.is_flagged()) return;
    if (node.is_voter()) ++voters;
    if (node.primary == primary && !node.flags.has(NodeFlag::kNoFailover)) has_candidate = true;
  });
  const NodeId& id = topology_.node(primary).id;
  if (const insync::Record* record = uses_.records.record_of(id);
      failover_mode(record) == FailoverMode::kRecord)
    return has_candidate && record->is_quorum([&](const NodeId& other) {
      return other != id && !conditions_.is_unreachable(other);
    });
  return has_candidate && voters >= fail_quorum(topology_);
}

void Forgetting::remove_and_ban(NodeIndex index, MonoTime now) {
  uses_.bans.command(topology_.node(index).id, now);
  uses_.removal.remove_node(index);
}

void Forgetting::on_forgotten(const Arrival& arrival) {
  if (!arrival.packet.marked && arrival.packet.shard.is_none()) return;
  const MonoTime now = arrival.now.mono;
  arrival.packet.for_each_forgotten([&](const ForgottenNode& forgotten) {
    constexpr auto kMost = static_cast<std::uint64_t>(Bans::kTime.count());
    const seconds left(static_cast<std::int64_t>(std::min(forgotten.ban_seconds, kMost)));
    if (left.count() == 0 || forgotten.id == self().id) return;
    const NodeIndex index = topology_.find(forgotten.id);
    if (index.is_none()) {
      if (!uses_.bans.has(forgotten.id, now)) (void)uses_.bans.hear(forgotten.id, now, left, std::nullopt);
      return;
    }
    if (index == arrival.sender || (self().is_replica() && self().primary == index)) return;
    // Keep a node that was added again after the ban began. The extra second allows for rounding on the wire.
    const MonoTime began = now - (Bans::kTime - left) - seconds(1);
    if (health(index).added > began || !accepts_bus_forget(index, now)) return;
    if (!uses_.bans.hear(forgotten.id, now, left, topology_.node(index).address)) return;
    log(EventLevel::kNotice,
        fmt::format("Node {} was forgotten by {}", forgotten.id.view(), arrival.packet.sender.view()));
    uses_.removal.remove_node(index);
  });
}

// Returns whether a FORGET received over the bus may remove the node. A slot owner is removed only if it is
// marked FAIL and this node has not heard from it either, so that working slots never lose their owner.
bool Forgetting::accepts_bus_forget(NodeIndex index, MonoTime now) const {
  const Node& node = topology_.node(index);
  const NodeHealth& heard = health_.at(index);
  if (can_fail_over(index) && now - heard.failed_at < max_forget_delay(settings_.node_timeout)) return false;
  if (uses_.quorum.depends_on(index)) return false;
  return node.slot_count == 0 ||
         (node.has_failed() && conditions_.is_silent(index, settings_.node_timeout, now));
}

// Handles a PING from an unknown node. If the node was removed only by a FORGET received over the bus, it is
// added back as unverified and contacted at its previous address.
void Forgetting::rediscover(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (!arrival.origin.link.is_inbound() || packet.type != MessageType::kPing) return;
  if (settings_.replaces_by_hostname) return;  // The sender may be a replaced node.
  Node node;
  node.id = packet.sender;
  node.address = arrival.sender_address(settings_);
  if (!uses_.bans.lets_back(node.id, node.address, arrival.now.mono)) return;
  node.flags.set(packet.flags.has(NodeFlag::kPrimary) ? NodeFlag::kPrimary : NodeFlag::kReplica);
  (void)uses_.discovery.add_unverified(std::move(node), arrival.now.mono);
}

void Forgetting::forget_all() {
  each_other([&](NodeIndex index) { uses_.removal.remove_node(index); });
  uses_.bans.clear();
}

}  // namespace skein::member
