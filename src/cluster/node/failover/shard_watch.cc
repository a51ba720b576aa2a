#include "shard_watch.h"

#include <algorithm>
#include <utility>

namespace skein::member {

namespace {

constexpr int kFitnessPingsPerTick = 8;

}  // namespace

// A primary that has handed over and exited is still shown as a primary.
bool ShardWatch::is_peer(NodeIndex index) const {
  const Node& node = topology_.node(index);
  if (index == kSelf || node.is_witness) return false;
  const NodeIndex primary = self().primary.is_none() ? kSelf : self().primary;
  return index == primary || node.primary == primary ||
         (uses_.records.is_synchronous() && uses_.records.is_in_shard(node.id));
}

bool ShardWatch::is_absent(NodeIndex index) const {
  const NodeId& id = topology_.node(index).id;
  const insync::Member* member = uses_.records.record()->find(id);
  return member == nullptr || uses_.records.has_restarted(*member) || uses_.reports.is_stopping(id) ||
         !conditions_.is_linked(index);
}

ShardPeers ShardWatch::peers() const {
  ShardPeers found;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!is_peer(index)) return;
    const bool never_joins = node.flags.has(NodeFlag::kNoFailover) && uses_.policy.find_unsuitability(index);
    if (uses_.policy.is_preparing()) ++found.absent;
    if (uses_.records.is_synchronous() && !never_joins) {
      ++found.count;
      if (is_absent(index)) ++found.absent;
    }
    if (!announced(index).is_skein() || conditions_.is_unreachable(node.id)) return;
    if (node.id < self().id) ++found.rank;
    if (announced(index).rewrites_aof) found.is_any_rewriting = true;
  });
  return found;
}

void ShardWatch::set_replica_obstacles(std::span<const std::pair<NodeId, Obstacle>> connected) {
  each_other([&](NodeIndex index) {
    const Node& node = topology_.node(index);
    std::optional<Obstacle>& checked = health(index).checked;
    if (!checked) return;
    const auto found = std::ranges::find(connected, node.id, &std::pair<NodeId, Obstacle>::first);
    const Obstacle obstacle = found == connected.end() ? Obstacle::kNotInSync : found->second;
    if (std::exchange(checked, obstacle) != obstacle && node.primary == kSelf &&
        std::ranges::count(unaware_, node.id) == 0)
      unaware_.push_front(node.id);
  });
}

void ShardWatch::on_heartbeat(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (!packet.describes_state()) return;
  const FitnessReport report = packet.fitness.value_or(FitnessReport{});
  NodeHealth& sender = health(arrival.sender);
  sender.checked =
      packet.fitness ? std::optional(sender.checked.value_or(Obstacle::kNotInSync)) : std::nullopt;
  if (self().primary != arrival.sender) return;
  const Fitness own = announced(kSelf).fitness;
  set_own_fitness({update_obstacle(own.obstacle, report.receiver), own.would_not_restart});
}

void ShardWatch::set_own_fitness(const Fitness& fitness) {
  const Fitness before = std::exchange(own_announcement().fitness, fitness);
  // The other nodes do not tell an unchecked replica from a fit one.
  const auto as_seen = [](Fitness one) {
    if (one.obstacle == Obstacle::kUnchecked) one.obstacle = Obstacle::kNone;
    return one;
  };
  if (as_seen(before) == as_seen(fitness) || !settings_.checks_replicas) return;
  unaware_.clear();
  each_other([&](NodeIndex index) {
    unaware_.insert(is_peer(index) ? unaware_.begin() : unaware_.end(), topology_.node(index).id);
  });
}

void ShardWatch::on_tick(Now now) {
  set_own_fitness(
      {self().is_replica() ? announced(kSelf).fitness.obstacle : Obstacle::kNone, data_.would_not_restart});
  for (int sent = 0; sent < kFitnessPingsPerTick && !unaware_.empty(); ++sent) {
    const NodeIndex index = topology_.find(unaware_.front());
    unaware_.pop_front();
    if (!index.is_none() && health(index).checked && links(index).can_send())
      uses_.heartbeats.send_gossip(MessageType::kPing, index, {}, now);
  }
  if (std::exchange(was_rewriting_, data_.rewrites_aof) == data_.rewrites_aof) return;
  each_other([&](NodeIndex index) {
    if (is_peer(index) && announced(index).is_skein() && links(index).can_send())
      uses_.heartbeats.ping(index, now);
  });
}

}  // namespace skein::member
