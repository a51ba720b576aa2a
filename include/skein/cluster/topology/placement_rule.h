// The rule for placing the copies of a shard, which cluster formation, CLUSTER REBALANCE, --resize, replica
// migration and the exchange of replicas share. src/cluster/node/placement/README.md describes it.
//
// The templates take a range of nodes of any type, and a projection that returns a node's Location.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>

#include <skein/cluster/topology/placement.h>

namespace skein::placement {

// The risk of a shard. Each level outweighs the next lower one in two shards.
inline constexpr int kOneCopy = 16;
inline constexpr int kOneHost = 4;
inline constexpr int kOneZone = 1;

// Returns the risk of a shard that has only these two copies.
[[nodiscard]] inline int risk_of_pair(const Location& a, const Location& b) {
  if (a.host == b.host) return kOneHost;
  return !a.zone.empty() && a.zone == b.zone ? kOneZone : 0;
}

// Returns the risk of a shard, which is that of its safest pair of copies.
[[nodiscard]] int risk_of(const auto& copies, auto location_of) {
  int risk = kOneCopy;
  for (std::size_t i = 1; i < copies.size(); ++i)
    risk = std::min(risk,
                    risk_of_pair(std::invoke(location_of, copies[0]), std::invoke(location_of, copies[i])));
  return risk;
}

// Returns the risk of the worst pair that a new copy at `location` would form with one of `copies`.
[[nodiscard]] int overlap(const Location& location, const auto& copies, auto location_of) {
  int worst = 0;
  for (const auto& copy : copies)
    worst = std::max(worst, risk_of_pair(location, std::invoke(location_of, copy)));
  return worst;
}

// Returns how many of `nodes` are in the zone of `location`, and how many are on its host.
[[nodiscard]] std::pair<int, int> crowding(const Location& location, const auto& nodes, auto location_of) {
  std::pair<int, int> counts;
  for (const auto& node : nodes) {
    const int risk = risk_of_pair(location, std::invoke(location_of, node));
    counts.first += risk >= kOneZone ? 1 : 0;
    counts.second += risk == kOneHost ? 1 : 0;
  }
  return counts;
}

// Returns whether a shard can give up one of its replicas, and still has `needed` and at least one.
[[nodiscard]] constexpr bool has_surplus(std::size_t replicas, std::size_t needed) {
  return replicas > std::max<std::size_t>(needed, 1);
}

}  // namespace skein::placement
