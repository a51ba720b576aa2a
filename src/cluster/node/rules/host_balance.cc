#include <skein/cluster/node/rules/host_balance.h>

#include <functional>
#include <set>

namespace skein {

namespace {

// Searches breadth-first for a chain of failovers from a host with at least `level` primaries to a host with
// at most `level` - 2. Returns the replica to promote in the chain's last failover, or nullopt if there is no
// such chain.
std::optional<NodeId> find_chain_end(const PrimariesByHost& primaries, std::span<const RoleMove> moves,
                                     std::size_t level) {
  std::set<std::string_view> reached;
  for (const auto& [host, count] : primaries) {
    if (count >= level) reached.insert(host);
  }
  for (;;) {
    std::optional<NodeId> best;
    std::set<std::string_view> next;
    for (const RoleMove& move : moves) {
      if (!reached.contains(move.from) || reached.contains(move.to)) continue;
      next.insert(move.to);
      const auto target = primaries.find(move.to);
      const std::size_t count = target == primaries.end() ? 0 : target->second;
      if (count + 2 <= level && (!best || move.replica < *best)) best = move.replica;
    }
    if (best || next.empty()) return best;
    reached.merge(next);
  }
}

}  // namespace

std::optional<NodeId> choose_failback(const PrimariesByHost& primaries, std::span<const RoleMove> moves) {
  std::set<std::size_t, std::greater<>> levels;
  for (const auto& [host, count] : primaries) {
    if (count >= 2) levels.insert(count);
  }
  for (const std::size_t level : levels) {
    if (auto replica = find_chain_end(primaries, moves, level)) return replica;
  }
  return std::nullopt;
}

}  // namespace skein
