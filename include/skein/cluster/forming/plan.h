// A Plan gives the primaries of a new cluster their slots, and each other node its primary.
//
// How nodes come to agree on one plan is agreement.h's; carrying it out is cluster/node's.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/server_address.h>
#include <skein/cluster/topology/topology.h>

namespace skein::forming {

// What an operator wants: cluster-seeds, cluster-shards and cluster-replicas.
struct Wish {
  std::vector<ServerAddress> seeds;
  std::size_t shards = 0;  // 0: as many as leave each its replicas, and three where there are three seeds
  std::size_t replicas = 1;
  friend bool operator==(const Wish&, const Wish&) = default;

  [[nodiscard]] std::size_t shards_for(std::size_t nodes) const;
  [[nodiscard]] std::size_t shards_or_default() const { return shards_for(seeds.size()); }
};

struct Place {
  NodeId id;
  ServerAddress address;
  std::size_t shard = 0;
  friend bool operator==(const Place&, const Place&) = default;
};

struct Plan {
  std::vector<Place> places;  // the primaries first, in the order of their shards; none: no plan
  std::size_t shards = 0;
  Epoch first_epoch;  // the config epoch of the first place; each further place has the next
  friend bool operator==(const Plan&, const Plan&) = default;

  [[nodiscard]] std::optional<std::size_t> place_of(const NodeId& id) const;
  [[nodiscard]] std::pair<Slot, Slot> slots_of(std::size_t shard) const;
  // For people: a line for each node.
  [[nodiscard]] std::string describe() const;
};

// Primaries are spread over the hosts, and the nodes of a shard share a host only where it cannot be helped.
// The order of `nodes` does not matter; there must be `shards` of them at least.
[[nodiscard]] Plan choose_plan(std::vector<Place> nodes, std::size_t shards, Epoch first_epoch);

// The primary that this node should follow as one that came later: none while each has `replicas` that are
// up. A replica is told another only where its own has more than that.
[[nodiscard]] NodeIndex choose_primary_in_need(const Topology& topology, std::size_t replicas);

}  // namespace skein::forming
