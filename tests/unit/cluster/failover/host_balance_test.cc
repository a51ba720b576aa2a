// The choice of the replica that fails back, compared with a search of all placements.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <skein/base/random.h>
#include <skein/cluster/node/rules/host_balance.h>

namespace skein::host_balance_test {

// Each move stands for a shard whose primary is on `from`.
PrimariesByHost count(const std::vector<RoleMove>& shards) {
  PrimariesByHost primaries;
  for (const RoleMove& shard : shards) ++primaries[shard.from];
  return primaries;
}

std::size_t sum_of_squares(const std::vector<RoleMove>& shards) {
  std::size_t sum = 0;
  for (const auto& [host, primaries] : count(shards)) sum += primaries * primaries;
  return sum;
}

std::size_t best_possible(std::vector<RoleMove> shards, std::size_t next = 0) {
  if (next == shards.size()) return sum_of_squares(shards);
  const std::size_t unmoved = best_possible(shards, next + 1);
  std::swap(shards[next].from, shards[next].to);
  return std::min(unmoved, best_possible(shards, next + 1));
}

TEST(HostBalance, ReachesTheBestPlacementAndStopsThere) {
  constexpr std::array<std::string_view, 5> kHosts{"a", "b", "c", "d", "e"};
  Random random(1);
  for (int trial = 0; trial < 300; ++trial) {
    std::vector<RoleMove> shards(3 + random.below(5));
    for (RoleMove& shard : shards)
      shard = {*NodeId::parse(random.hex(NodeId::kSize)), kHosts[random.below(4)], kHosts[random.below(5)]};
    const std::size_t best = best_possible(shards);
    for (int steps = 0; const auto chosen = choose_failback(count(shards), shards); ++steps) {
      ASSERT_LT(steps, 20);
      ASSERT_GT(sum_of_squares(shards), best) << "a needless move";
      std::ranges::reverse(shards);
      ASSERT_EQ(choose_failback(count(shards), shards), chosen) << "all nodes must make the same choice";
      RoleMove& move = *std::ranges::find(shards, *chosen, &RoleMove::replica);
      std::swap(move.from, move.to);
    }
    EXPECT_EQ(sum_of_squares(shards), best);
  }
}

}  // namespace skein::host_balance_test
