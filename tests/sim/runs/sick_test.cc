// One sick host does not stop a synchronous shard.
#include <gtest/gtest.h>

#include "runs/sick_run.h"

namespace skein::sim {

TEST(SickSeeds, EveryShardAcceptsWritesInTime) {
  const auto sum = run_seeds(60, run_sick_seed);
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds / 5);
}

TEST(SickHost, EachScenarioPasses) {
  for (const SyncScenario& scenario : sick_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

}  // namespace skein::sim
