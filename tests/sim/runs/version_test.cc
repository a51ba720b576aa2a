#include <gtest/gtest.h>

#include "runs/version_scenarios.h"

namespace skein::sim {

TEST(DatasetVersions, EachScenarioKeepsTheOrder) {
  for (const VersionScenario& scenario : version_scenarios())
    EXPECT_EQ(scenario.run().value_or(""), "") << scenario.name;
}

}  // namespace skein::sim
