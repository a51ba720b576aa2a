// A cache without volumes heals by itself, and keeps what its surviving pods hold.
#include <gtest/gtest.h>

#include "runs/replacement_run.h"

namespace skein::sim {

TEST(ReplacementSeeds, TheCacheHealsWithEverySurvivingWrite) { run_seeds(24, run_replacement_seed); }

TEST(NodeReplacement, EachScenarioPasses) {
  for (const ReplacementScenario& scenario : replacement_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(2); ++seed) {
      const auto violation = scenario.run(seed);
      EXPECT_FALSE(violation) << scenario.name << ", seed " << seed << ": " << *violation;
    }
  }
}

}  // namespace skein::sim
