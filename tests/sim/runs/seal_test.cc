#include <gtest/gtest.h>

#include "runs/seal_scenarios.h"

namespace skein::sim {

namespace {

TEST(Seals, EachScenarioServesAgainAndLosesNothing) {
  for (const SyncScenario& scenario : seal_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(2); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

}  // namespace

}  // namespace skein::sim
