// A FORGET that is only heard of may come from anybody who can send a packet in a member's name: unlike the
// command, it takes no slots away from a node that is up, and does nothing for good.
#include <fmt/format.h>

#include <algorithm>

#include "members/bans.h"
#include "members/forgetting.h"
#include "members/newcomers.h"
#include "members/removal.h"

namespace skein::member {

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
    // Met again after it was forgotten. Times on the wire are whole seconds.
    const MonoTime began = now - (Bans::kTime - left) - seconds(1);
    if (health(index).added > began || !may_forget_unasked(index, now)) return;
    if (!uses_.bans.hear(forgotten.id, now, left, topology_.node(index).address)) return;
    log(EventLevel::kNotice,
        fmt::format("Node {} was forgotten by {}", forgotten.id.view(), arrival.packet.sender.view()));
    uses_.removal.remove_node(index);
  });
}

// Slots that are served must not be without an owner because somebody says so: their owner has failed, for
// the others and for this node.
bool Forgetting::may_forget_unasked(NodeIndex index, MonoTime now) const {
  const Node& node = topology_.node(index);
  const NodeHealth& heard = health_.at(index);
  return node.slot_count == 0 || (node.has_failed() && now - heard.data_received > settings_.node_timeout);
}

// A node that is not known calls. If it was forgotten only because somebody said so, it is asked where it
// was.
void Forgetting::learn_again(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (!arrival.origin.link.is_inbound() || packet.type != MessageType::kPing) return;
  Node node;
  node.id = packet.sender;
  node.address = arrival.sender_address(settings_);
  if (!uses_.bans.lets_back(node.id, node.address, arrival.now.mono)) return;
  node.flags.set(packet.flags.has(NodeFlag::kPrimary) ? NodeFlag::kPrimary : NodeFlag::kReplica);
  (void)uses_.newcomers.add_hearsay(std::move(node), arrival.now.mono);
}

}  // namespace skein::member
