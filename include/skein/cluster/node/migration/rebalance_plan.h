// Plans CLUSTER REBALANCE and CLUSTER DRAIN. The plans move as few slots as possible, and take them from the
// ends of ranges so that the slot map stays compact.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/cluster/topology/placement.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

struct RebalancePlan {
  struct Pairing {
    NodeId replica;
    NodeId primary;
  };
  struct Move {
    NodeId source;
    NodeId target;
    SlotBitmap slots;
  };

  std::vector<Pairing> pairings;
  std::vector<Move> moves;
  std::vector<NodeId> spares;  // Empty nodes that are too few for another shard.
  NodeId drained;              // The primary whose shard is removed at the end, if any.
  std::vector<std::string> warnings;

  [[nodiscard]] std::size_t slot_count() const;
  // Returns one line for each step and warning. `topology` must be the one from which this plan was computed.
  [[nodiscard]] std::string describe(const Topology& topology) const;
};

// Groups empty nodes into shards with up to `replicas` replicas, and evens out the slots of all primaries but
// the excluded ones. `hosts` is NodeViews::locations(). An error's message can be sent to the client as it
// is.
[[nodiscard]] Result<RebalancePlan> plan_rebalance(const Topology& topology, std::span<const NodeId> excluded,
                                                   std::size_t replicas,
                                                   std::span<const Location> hosts = {});
// Plans to move this node's slots to the primaries that have the fewest slots.
[[nodiscard]] Result<RebalancePlan> plan_drain(const Topology& topology, bool is_forced,
                                               bool replicas_vote = false);

}  // namespace skein
