// Shows that the runs of runs/auto_scenarios.h fail if a rule of `sync-replication auto` is broken.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>

#include "planted_bugs.h"
#include "runs/auto_scenarios.h"

namespace skein::sim {

TEST(PlantedAutoBug, EachIsCaught) {
  const auto bugs = std::to_array<std::array<std::string_view, 3>>({
      {"turn_off_for_silent_node", "nodes_are_silent", "although no node objects"},
      {"measure_only_replicas", "network_is_congested", "congestion"},
      {"turn_on_during_full_sync", "objection_ends_during_a_full_sync", "during a full sync"},
      {"force_votes_after_end", "only_member_has_returned", "acknowledges a write"},
      {"end_series_of_two_members", "two_members_are_cut_off", "several members"},
      {"keep_lease_after_end", "elected_replica_is_cut_off", "acknowledges a write"},
      {"keep_old_record_after_election", "series_begins_in_a_partition", "lost"},
      {"give_up_without_majority", "network_returns_late", "a write is lost"},
      {"replace_acceptors_unconfirmed", "lost_acceptors_choose_a_successor", "protected write"},
      {"await_lost_acceptors", "primary_restarts_without_acceptors", "stays down"},
      {"ignore_placed_file", "file_is_placed_on_the_primary", "lacks protected writes"},
  });
  for (const auto& [bug, name, symptom] : bugs) {
    const auto scenario = std::ranges::find(auto_scenarios(), name, &SyncScenario::name);
    ASSERT_NE(scenario, auto_scenarios().end());
    planted.auto_bug = bug;
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or("it passes"), testing::HasSubstr(std::string(symptom))) << bug;
    planted = {};
  }
}

TEST(PlantedAutoBug, VotersKeepAMissedFirstRecordToThemselves) {
  planted.auto_bug = "hide_missed_record";
  EXPECT_EQ(run_missed_first_record(1), "the shard stays down");
  planted = {};
}

}  // namespace skein::sim
