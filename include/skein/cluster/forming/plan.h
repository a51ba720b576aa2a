// A Plan is the layout of a new cluster: the slots of each primary and the primary of each replica. Nodes
// agree on it through agreement.h, and cluster/node applies it.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/server_address.h>
#include <skein/cluster/topology/placement.h>
#include <skein/cluster/topology/topology.h>

namespace skein::forming {

// The cluster that the operator asked for with cluster-seeds, cluster-shards and cluster-replicas.
struct ClusterSpec {
  std::vector<ServerAddress> seeds;
  std::size_t shards = 0;  // If 0, the count is nodes / (1 + replicas), but at least min(3, nodes).
  std::size_t replicas = 1;
  // With `cluster-quorum nodes`, a failover needs no three primaries, so the default can be a single shard.
  bool replicas_vote = false;
  std::string group{};  // The group-name of a replica group. It is empty for a cluster.
  friend bool operator==(const ClusterSpec&, const ClusterSpec&) = default;

  [[nodiscard]] std::size_t shards_for(std::size_t nodes) const;
  [[nodiscard]] std::size_t shards_or_default() const { return shards_for(seeds.size()); }
};

struct PlanNode {
  NodeId id;
  ServerAddress address;
  std::size_t shard = 0;
  friend bool operator==(const PlanNode&, const PlanNode&) = default;
};

// For a node that is not listed, its address serves as the host name.
using LocationsById = std::map<NodeId, Location>;

struct Plan {
  std::vector<PlanNode> nodes;  // Primaries come first, in shard order. Empty means no plan.
  std::size_t shards = 0;
  Epoch first_epoch;  // The node at index i gets the config epoch first_epoch + i.
  // The slots of each shard, if some nodes started with keys. Otherwise the shards get equal ranges.
  std::vector<SlotBitmap> slots{};
  std::uint64_t witnesses = 0;  // This many nodes at the end of `nodes` get neither slots nor data.
  // The primary's replication ID, if the plan turns existing servers into a replica group (adoption.h).
  ReplicationId adopted{};
  friend bool operator==(const Plan&, const Plan&) = default;

  [[nodiscard]] bool is_adoption() const { return !adopted.is_none(); }
  [[nodiscard]] bool is_witness(std::size_t index) const { return index + witnesses >= nodes.size(); }
  [[nodiscard]] std::optional<std::size_t> index_of(const NodeId& id) const;
  [[nodiscard]] std::pair<Slot, Slot> slots_of(std::size_t shard) const;
  // Returns the slots that the node is to own, which may be none.
  [[nodiscard]] SlotBitmap slots_for(const NodeId& id) const;
  // Returns a human-readable description with one line per node.
  [[nodiscard]] std::string describe(bool is_group = false) const;
};

// Chooses a cluster layout that spreads the primaries across zones and hosts and, where possible, puts the
// nodes of a shard on different hosts and in different zones. The caller must pass at least `shards` nodes,
// in any order. Each node in `key_slots` becomes a primary and keeps the slots listed for it. The caller must
// ensure that these slot sets are disjoint and leave at least one slot for each other shard.
[[nodiscard]] Plan choose_plan(std::vector<PlanNode> nodes, std::size_t shards, Epoch first_epoch,
                               const std::map<NodeId, SlotBitmap>& key_slots = {},
                               const LocationsById& locations = {});

// Chooses the primary that this node should replicate after joining an existing cluster. `replicas` is the
// wanted number of live replicas per primary. Returns kNoNode if no primary has too few, or if this node is
// already a replica and its primary has none to spare. `locations` is indexed by NodeIndex; if it is empty,
// addresses serve as hosts.
[[nodiscard]] NodeIndex choose_primary_in_need(const Topology& topology, std::size_t replicas,
                                               std::span<const Location> locations = {});

}  // namespace skein::forming
