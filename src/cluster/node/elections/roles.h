// Makes all changes to node roles and to each replica's primary, and resets failover and migration state when
// this node switches primary. The callers (claims.h, replica_migration.h and the CLUSTER commands) choose the
// primary.
#pragma once

#include "state/member_part.h"

namespace skein::member {

class Elections;
class GuardState;
class UnverifiedNodes;
class OpenSlots;
class Owners;
class SlotMoves;
class ManualFailoverState;
class UrgentGossip;

class Roles final : public Editor {
 public:
  struct Uses {
    Elections& elections;
    UnverifiedNodes& unverified;
    SlotMoves& moves;
    UrgentGossip& news;
    OpenSlots& open_slots;
    Owners& owners;
    ManualFailoverState& mf_state;
    const GuardState& guard_state;
  };
  Roles(SharedState& shared, const Uses& uses) : Editor(shared), uses_(uses) {}

  void learn_role(const Arrival& arrival);
  void set_primary(NodeIndex index);
  // Makes this replica a primary, and records whom it has replaced.
  void replace_own_primary();
  void become_replica_of(NodeIndex primary, Successor successor, MonoTime now);
  // Logs Redis's message for a node that is about to follow the new owner of its shard's slots.
  void log_new_primary(NodeIndex primary);

  // Call this when the node has loaded its nodes.conf.
  void resume();
  // Gives this replica the shard ID of its primary.
  void follow_shard_id();
  void reset_shard_id(const NodeId& id);

  // Records that a former replica in this node's shard has taken over slots of the shard.
  void set_successor(NodeIndex index) { promoted_ = {index, shared_.last_tick}; }
  [[nodiscard]] NodeIndex find_successor() const;
  void forget(NodeIndex index) {
    if (promoted_.index == index) promoted_ = {};
  }

 private:
  struct Promoted {
    NodeIndex index = kNoNode;
    MonoTime since{};
  };
  void set_replica_of(NodeIndex index, NodeIndex primary);
  [[nodiscard]] nanoseconds primary_dead_for(MonoTime now) const;

  const Uses uses_;
  Promoted promoted_;
};

}  // namespace skein::member
