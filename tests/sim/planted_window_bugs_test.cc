// Shows that the scenarios fail if a rule about uncommitted data or the write window is left out.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>

#include "planted_bugs.h"
#include "runs/sync_scenarios.h"
#include "runs/window_scenarios.h"

namespace skein::sim {

TEST(PlantedWindowBug, EachIsCaught) {
  const auto omissions = std::to_array<std::array<std::string_view, 3>>({
      {"ignore_write_age", "slower_replica", "has waited"},
      {"start_with_large_window", "slow_link", "has waited"},
      {"keep_small_window", "fast_replica", "the load gets"},
      {"ignore_window_round_trip", "distant_replica", "the load gets"},
      {"ignore_changed_keys", "stalled_replica", "reads of other keys wait"},
      {"overwrite_key_tag", "stalled_replica", "counts as committed"},
  });
  for (const auto& [bug, name, symptom] : omissions) {
    const auto scenario = std::ranges::find(window_scenarios(), name, &WindowScenario::name);
    ASSERT_NE(scenario, window_scenarios().end());
    planted.sick_bug = bug;
    EXPECT_THAT(scenario->run().value_or("it passes"), testing::HasSubstr(std::string(symptom))) << bug;
    planted = {};
  }
}

TEST(PlantedWindowBug, AReplyWaitsForWhatItHasSeen) {
  const auto scenario =
      std::ranges::find(sync_scenarios(), std::string_view("uncommitted_write_is_read"), &SyncScenario::name);
  ASSERT_NE(scenario, sync_scenarios().end());
  planted.sick_bug = "ignore_seen_offset";
  EXPECT_THAT(scenario->run(1).value_or("it passes"), testing::ContainsRegex("lacks|is lost"));
  planted = {};
}

}  // namespace skein::sim
