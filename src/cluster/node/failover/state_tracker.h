// Computes `cluster_state` (ok or fail), which decides whether this node serves any slots.
#pragma once

#include "state/member_part.h"
#include "state/node_quorum.h"

namespace skein::member {

class GuardState;
class InSyncSet;
class Versions;

class StateTracker final : public Part {
 public:
  struct Uses {
    const GuardState& guard_state;
    const InSyncSet& in_sync;
    const Versions& versions;
    const NodeQuorum& quorum;
  };
  StateTracker(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Recomputes the cluster state. This is cheap enough to follow every input, so nothing is cached.
  void refresh_state(MonoTime now);
  // Ends the delay that follows a minority partition.
  void forget_minority() { edit<ServiceFacts>({}).minority_at = {}; }
  [[nodiscard]] bool is_starting(MonoTime now) const;
  // Returns whether this primary can reach a majority of the voters, but still refuses clients because it may
  // yet learn that a failover has replaced it.
  [[nodiscard]] bool is_unconfirmed(MonoTime now) const;

  // Returns whether another node may have newer data for this primary's slots.
  [[nodiscard]] bool may_be_outdated(MonoTime now) const;

 private:
  [[nodiscard]] ClusterState compute_state(MonoTime now);
  [[nodiscard]] bool is_rejoining(MonoTime now) const;

  const Uses uses_;
};

}  // namespace skein::member
