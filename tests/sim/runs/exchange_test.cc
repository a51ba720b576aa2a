// Replicas change shards until no shard is on one host.
#include <gtest/gtest.h>

#include "runs/exchange_run.h"

namespace skein::sim {

TEST(Exchange, EachScenarioPasses) {
  for (const ExchangeScenario& scenario : exchange_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

TEST(ExchangeSeeds, EveryShardIsRepairedAndTheMovesEnd) {
  std::uint64_t moves = 0;
  const auto sum = run_seeds(12, [&](Seed seed) { return run_exchange_seed(seed, moves); });
  if (!sum) return;
  EXPECT_GE(moves, sum->seeds);
}

}  // namespace skein::sim
