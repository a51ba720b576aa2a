// Shows that the runs of runs/member_scenarios.h and runs/stall_scenarios.h fail if a rule about members is
// left out.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>

#include "planted_bugs.h"
#include "runs/member_scenarios.h"
#include "runs/stall_scenarios.h"

namespace skein::sim {

TEST(PlantedMemberBug, EachIsCaught) {
  const std::array<std::string_view, 3> omissions[] = {
      {"skip_path_check", "primary_loses_packets", "removed its healthy replica"},
      {"accept_late_answers", "primary_loses_packets", "removed its healthy replica"},
      {"blame_after_one_stall", "member_stalls_during_the_check", "removed its healthy replica"},
      {"hide_packet_loss", "primary_loses_packets", "not replaced"},
      {"stay_sick", "primary_loses_packets", "still named"},
      {"trust_lossy_neighbor", "lossy_host_would_fail_back", "got a primary"},
      {"keep_member_forever", "lossy_primary_has_no_successor", "did not resume"},
      {"ignore_lost_ping", "primary_has_skipped_an_answer", "still named"},
      {"keep_sick_member", "lossy_primary_has_a_sick_replica", "did not resume"},
      {"always_blame_asker", "replica_freezes", "waited too long"},
      {"ask_failed_nodes", "third_host_fails_too", "did not resume"},
      {"keep_silent_link", "firewall_loses_its_state", "did not resume"},
      {"trust_stale_report", "idle_replica_stalls", "needless reconnect"},
      {"keep_silent_member", "reads_follow_a_crash", "reads did not resume"},
      {"acknowledge_with_reads", "write_precedes_the_reads", "only one copy"},
      {"drop_answering_member", "member_answers_but_cannot_sync", "was dropped"},
      {"drop_restarted_replicas", "restarted_primary_is_lost", "were dropped"},
      {"replace_stopping_acceptors", "nodes_stop_after_a_host_is_lost", "most votes"},
      {"ignore_shared_record", "replaced_primary_returns", "deleted its keys"},
      {"stay_member_after_deletion", "member_loses_a_slot", "still a member"}};
  for (const auto& [bug, name, symptom] : omissions) {
    const auto scenario = std::ranges::find(member_scenarios(), name, &SyncScenario::name);
    ASSERT_NE(scenario, member_scenarios().end());
    planted.sick_bug = bug;
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or("it passes"), testing::HasSubstr(std::string(symptom))) << bug;
    planted = {};
  }
}

TEST(PlantedStallBug, EachIsCaught) {
  const std::array<std::string_view, 3> omissions[] = {
      {"no_stall_limit", "replica_freezes", "waited too long"},
      {"short_stall_limit", "replica_pauses_briefly", "needless removal"},
      {"count_own_stall", "primary_stalls", "needless removal"},
      {"report_no_progress", "large_value_arrives", "needless removal"},
      {"no_time_for_bytes", "large_value_arrives", "needless removal"},
      {"no_time_to_apply", "large_value_is_applied", "needless removal"},
      {"progress_excuses_any_lag", "replica_trickles", "waited too long"},
      {"silent_during_fsync", "fsync_is_slow", "needless removal"},
      {"fsync_is_a_stall", "fsync_is_slow", "needless removal"},
      {"ignore_execution_time", "write_is_slow", "needless removal"},
      {"count_later_writes", "primary_stays_busy", "waited too long"},
      {"ignore_round_trip", "link_gets_longer", "needless removal"},
      {"queue_raises_round_trip", "writes_queue_up", "includes the queue"},
      {"large_writes_are_a_delay", "one_link_is_overloaded", "needless removal"},
      {"slow_writes_are_a_delay", "one_replica_is_overloaded", "needless removal"},
      {"load_excuses_pauses", "replica_pauses_under_load", "stayed"},
      {"hurry_older_release", "older_replica_pauses", "needless removal"},
      {"hurry_last_remote", "last_remote_replica_pauses", "needless removal"},
      {"hurry_required", "required_replica_pauses", "needless removal"},
      {"rely_on_stalled_member", "both_replicas_pause", "needless removal"},
      {"check_port_late", "port_is_blocked_on_shared_host", "not replaced"},
      {"constant_backoff", "replica_stalls_repeatedly", "too soon"}};
  for (const auto& [bug, name, symptom] : omissions) {
    const auto scenario = std::ranges::find(stall_scenarios(), name, &SyncScenario::name);
    ASSERT_NE(scenario, stall_scenarios().end());
    planted.stall_bug = bug;
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or("it passes"), testing::HasSubstr(std::string(symptom))) << bug;
    planted = {};
  }
}

TEST(PlantedMemberBug, ARestoreEndsWhenThePartialResyncIsAccepted) {
  planted.sick_bug = "end_restore_early";
  for (const bool is_synchronous : {true, false}) {
    bool is_caught = false;
    for (std::uint64_t seed = 1; seed <= 20 && !is_caught; ++seed)
      is_caught = !restores_every_write(Seed{seed}, is_synchronous);
    EXPECT_TRUE(is_caught) << "synchronous: " << is_synchronous;
  }
  planted = {};
}

TEST(PlantedMemberBug, NoGossipAboutAFailedNodeWithoutAnAddress) {
  planted.sick_bug = "hide_failed_node";
  EXPECT_FALSE(replaces_blank_primary(Seed{1}));
  planted = {};
}

}  // namespace skein::sim
