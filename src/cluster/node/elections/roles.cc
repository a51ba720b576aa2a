#include <fmt/format.h>

#include "elections.h"
#include "links/unverified_nodes.h"
#include "roles.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/open_slots.h"
#include "urgent_gossip.h"

namespace skein::member {

void Roles::learn_role(const Arrival& arrival) {
  SKEIN_ASSERT(arrival.sender_is_settled);
  if (arrival.packet.replica_of.is_none()) return set_primary(arrival.sender);
  const Node& node = topology_.node(arrival.sender);
  if (!node.is_replica()) {
    log(EventLevel::kDebug,
        fmt::format("Node {} is now a replica of {}", node.id.view(), arrival.packet.replica_of.view()));
    if (node.slot_count > 0) {
      uses_.moves.tell_heir_of_slots(arrival);
      uses_.owners.move_all_slots(arrival.sender, kNoNode);
    }
    edited_topology_.edit(arrival.sender, [](Node& edited) {
      edited.flags.clear(NodeFlag::kPrimary | NodeFlag::kMigrateTo).set(NodeFlag::kReplica);
    });
    save_first();
  }
  const NodeIndex primary = topology_.find(arrival.packet.replica_of);
  if (!primary.is_none() && primary != arrival.sender) set_replica_of(arrival.sender, primary);
}

void Roles::set_primary(NodeIndex index) {
  const Node& node = topology_.node(index);
  if (node.is_primary()) return;
  const bool had_primary = !node.primary.is_none();
  if (had_primary) set_replica_of(index, kNoNode);
  edited_topology_.edit(index, [&](Node& edited) {
    edited.flags.clear(NodeFlag::kReplica).set(NodeFlag::kPrimary);
    // A promoted node becomes a valid target for replica migration.
    if (had_primary && index != kSelf) edited.flags.set(NodeFlag::kMigrateTo);
  });
  save_first();
}

// Sets the node's primary and updates the MIGRATE_TO flags for replica migration. The caller sets the role
// flags.
void Roles::set_replica_of(NodeIndex index, NodeIndex primary) {
  const NodeIndex before = topology_.node(index).primary;
  if (before == primary) return;
  edited_topology_.edit(index, [&](Node& node) { node.primary = primary; });
  forget_progress(health(index));
  health(index).follows_since = shared_.last_tick;
  if (index == kSelf) uses_.moves.forget_shown_slots();
  if (primary == kSelf) uses_.open_slots.show_open_slots_again();
  // Slot migrations that involved the node at `index` continue with its new primary.
  if (!primary.is_none() && topology_.node(primary).is_primary())
    uses_.moves.redirect_open_slots(index, primary);
  if (!before.is_none() && topology_.replicas_of(before).empty()) {
    edited_topology_.edit(before, [](Node& node) { node.flags.clear(NodeFlag::kMigrateTo); });
  }
  if (!primary.is_none()) {
    edited_topology_.edit(primary, [](Node& node) { node.flags.set(NodeFlag::kMigrateTo); });
    if (index == kSelf) uses_.unverified.mark_verified(primary);
  }
  ++edit<RoleFacts>({}).role_changes;
  save_lazily();
}

void Roles::become_replica_of(NodeIndex primary, Successor successor, MonoTime now) {
  if (self().is_primary() && !uses_.mf_state.yield().has_offered_role(primary, now)) data_age_.on_replaced();
  uses_.mf_state.end_failover();
  if (primary != self().primary) {
    if (uses_.guard_state.has_provisional_data()) data_age_.on_lost();
    successor == Successor::kHeir ? data_age_.on_heir(primary_dead_for(now), now) : data_age_.on_lost();
    // Cancel any election, because votes still in transit are for replacing the previous primary. With those
    // votes this node would take the slots of its new primary, which is up and whose data it does not have.
    uses_.elections.end_election();
  }
  promoted_ = {};
  edit<RoleFacts>({}).replaced.reset();
  uses_.news.note_new_primary();
  if (self().is_primary()) {
    edited_topology_.edit(kSelf, [](Node& node) {
      node.flags.clear(NodeFlag::kPrimary | NodeFlag::kMigrateTo).set(NodeFlag::kReplica);
    });
    uses_.owners.close_all_slots();
    uses_.moves.forget_moves();
  }
  set_replica_of(kSelf, primary);
  save_first();
}

void Roles::log_new_primary(NodeIndex primary) {
  log(EventLevel::kWarning,
      fmt::format("Configuration change detected. Reconfiguring myself as a replica of {}",
                  topology_.node(primary).id.view()));
}

// Returns how long this node's primary has been marked FAIL. Its write lease had expired by then, because a
// majority had not heard from it for a node timeout, so this replica missed no acknowledged write in that
// time.
nanoseconds Roles::primary_dead_for(MonoTime now) const {
  const NodeIndex primary = self().primary;
  if (primary.is_none() || !topology_.node(primary).has_failed()) return nanoseconds{0};
  return now - health_.at(primary).failed_at;
}

// Returns the replica that recently took over this shard, or kNoNode. That successor does not claim slots
// that the shard gave away just before the failover, so this node may lose its last slot to another shard.
// This node must still replicate from the successor, not from that slot's new owner.
NodeIndex Roles::find_successor() const {
  const bool is_one = !promoted_.index.is_none() && topology_.node(promoted_.index).is_primary() &&
                      topology_.node(promoted_.index).slot_count > 0;
  return is_one && shared_.last_tick - promoted_.since <= 4 * settings_.node_timeout ? promoted_.index
                                                                                     : kNoNode;
}

void Roles::replace_own_primary() {
  const Node& primary = topology_.node(self().primary);
  edit<RoleFacts>({}).replaced = RoleFacts::Replaced{primary.id, primary.config_epoch};
  set_primary(kSelf);
}

void Roles::resume() {
  if (!shared_.shard_id.is_none() && !self().primary.is_none())
    edit<RoleFacts>({}).shard_id_source = topology_.node(self().primary).id;
}

// A primary that announces no shard ID, such as Redis 7.0, stands for its shard with its node ID.
void Roles::follow_shard_id() {
  if (!self().is_replica() || self().primary.is_none()) return;
  const NodeId& primary = topology_.node(self().primary).id;
  const NodeId& announced = health(self().primary).last_shard;
  const bool is_new_primary = std::exchange(edit<RoleFacts>({}).shard_id_source, primary) != primary;
  const NodeId& wanted = !announced.is_none() ? announced : is_new_primary ? primary : shared_.shard_id;
  if (wanted == shared_.shard_id) return;
  edit<RoleFacts>({}).shard_id = wanted;
  save_lazily();
}

void Roles::reset_shard_id(const NodeId& id) {
  edit<RoleFacts>({}).shard_id = id;
  edit<RoleFacts>({}).shard_id_source = {};
}

}  // namespace skein::member
