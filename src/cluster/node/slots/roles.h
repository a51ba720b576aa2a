// Makes all changes to node roles and to each replica's primary, and resets failover and migration state when
// this node switches primary. The callers (claims.h, replica_migration.h and the CLUSTER commands) choose the
// primary.
#pragma once

#include "member_part.h"

namespace skein::member {

class Elections;
class Hearsay;
class OpenSlots;
class Owners;
class SlotMoves;
class TakeoverState;
class UrgentNews;

class Roles final : public Editor {
 public:
  struct Uses {
    Elections& elections;
    Hearsay& hearsay;
    SlotMoves& moves;
    UrgentNews& news;
    OpenSlots& open_slots;
    Owners& owners;
    TakeoverState& takeover;
  };
  Roles(Knowledge& shared, const Uses& uses) : Editor(shared), uses_(uses) {}

  void learn_role(const Arrival& arrival);
  void set_primary(NodeIndex index);
  void become_replica_of(NodeIndex primary, Successor successor, MonoTime now);

  // Records that a former replica in this node's shard has taken over slots of the shard.
  void remember_heir(NodeIndex index) { heir_ = {index, shared_.last_tick}; }
  [[nodiscard]] NodeIndex find_heir() const;
  void forget(NodeIndex index) {
    if (heir_.index == index) heir_ = {};
  }

 private:
  struct Heir {
    NodeIndex index = kNoNode;
    MonoTime since{};
  };
  void set_replica_of(NodeIndex index, NodeIndex primary);
  [[nodiscard]] nanoseconds primary_dead_for(MonoTime now) const;

  const Uses uses_;
  Heir heir_;
};

}  // namespace skein::member
