// Checks that the write window keeps commits quick and reads free, at little cost to a bulk load.
#include <gtest/gtest.h>

#include "window_scenarios.h"

namespace skein::sim {

TEST(WriteWindowScenarios, ALoadRunsAtThePaceOfTheSlowerNode) {
  for (const WindowScenario& scenario : window_scenarios())
    EXPECT_EQ(scenario.run().value_or(""), "") << scenario.name;
}

}  // namespace skein::sim
