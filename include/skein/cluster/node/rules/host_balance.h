// Chooses the next manual failover that spreads the primaries more evenly across hosts.
//
// Every replica that is ready to fail back runs this on the same input, and only the chosen one acts.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string_view>

#include <skein/base/ids.h>

namespace skein {

// A possible failover: promoting `replica` would move its shard's primary from host `from` to host `to`.
struct RoleMove {
  NodeId replica;
  std::string_view from;
  std::string_view to;
};

// The number of primaries on each host that has any.
using PrimariesByHost = std::map<std::string_view, std::size_t>;

// Returns the replica that should take over next, or nullopt if `moves` cannot improve the balance. The order
// of `moves` does not matter.
//
// A move improves the balance if its source host has at least two primaries more than its target. If no
// single move does, a chain may: with 2, 1 and 0 primaries, the second host gives one to the third and then
// gets one from the first. The result is the last move of a shortest chain that starts at a host with as many
// primaries as possible. That move either improves the balance or shortens the chain, so roles cannot
// oscillate.
[[nodiscard]] std::optional<NodeId> choose_failback(const PrimariesByHost& primaries,
                                                    std::span<const RoleMove> moves);

}  // namespace skein
