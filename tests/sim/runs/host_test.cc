// A synchronous cluster stays available when one of its hosts is faulty.
#include <gtest/gtest.h>

#include "runs/host_scenarios.h"
#include "runs/seed_run.h"

namespace skein::sim {

TEST(FaultyHost, EachScenarioPasses) {
  for (const SyncScenario& scenario : host_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

}  // namespace skein::sim
