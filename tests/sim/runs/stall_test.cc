// A stalled member delays writes only briefly, and a member that is merely busy stays.
#include <gtest/gtest.h>

#include "runs/seed_run.h"
#include "runs/stall_scenarios.h"

namespace skein::sim {

TEST(StalledMember, EachScenarioPasses) {
  for (const SyncScenario& scenario : stall_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

}  // namespace skein::sim
