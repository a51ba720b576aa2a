// Implements CLUSTER FORGET, both as a command and when other nodes propagate it over the bus.
//
// A voter that has forgotten a primary can neither mark it FAIL nor vote for its replica, which would leave
// the slots without an owner. Forgetting a primary is therefore deferred while a replica may still replace
// it.
#pragma once

#include "state/bans.h"
#include "state/member_part.h"
#include "state/node_quorum.h"
#include "state/shard_records.h"

namespace skein::member {

class Decisions;
class Heartbeats;
class Discovery;
class Removal;

class Forgetting final : public Part {
 public:
  struct Uses {
    Bans& bans;
    Decisions& decisions;
    Heartbeats& heartbeats;
    Discovery& discovery;
    Removal& removal;
    const NodeQuorum& quorum;
    const ShardRecords& records;
  };
  Forgetting(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Handles CLUSTER FORGET. Removes and bans the node, either immediately or later in finish_deferred.
  void forget(NodeIndex index, Now now);
  void remove_and_ban(NodeIndex index, MonoTime now);
  // Completes deferred CLUSTER FORGET commands. A forgotten primary is removed once it has been replaced,
  // cannot be replaced, has proved to be up, or has reached its deadline. Called after every input.
  void finish_deferred(MonoTime now);
  // Whether ADDSLOTS may take the slot: it has no owner, or the operator has forgotten the owner.
  [[nodiscard]] bool is_assignable(Slot slot) const;

  void on_forgotten(const Arrival& arrival);
  void rediscover(const Arrival& arrival);

  // Removes all other nodes, and lifts all bans.
  void forget_all();

 private:
  [[nodiscard]] bool can_fail_over(NodeIndex primary) const;
  [[nodiscard]] bool accepts_bus_forget(NodeIndex index, MonoTime now) const;

  const Uses uses_;
  // Whether any CLUSTER FORGET is deferred. If not, finish_deferred skips its scan of all nodes.
  bool has_deferred_ = false;
};

}  // namespace skein::member
