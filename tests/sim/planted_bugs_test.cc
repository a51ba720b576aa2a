// The rules are worth what they find: each mistake, planted on purpose, is found within a
// few seeds, and the same seeds are clean without it.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "planted_bugs.h"
#include "runs/availability_run.h"
#include "runs/exchange_run.h"
#include "runs/forming_stage.h"
#include "runs/group_run.h"
#include "runs/handover_scenarios.h"
#include "runs/host_scenarios.h"
#include "runs/lease_scenarios.h"
#include "runs/one_fault_run.h"
#include "runs/promotion_run.h"
#include "runs/quorum_scenarios.h"
#include "runs/recovery_scenarios.h"
#include "runs/replacement_run.h"
#include "runs/seal_scenarios.h"
#include "runs/seed_run.h"
#include "runs/settings_run.h"
#include "runs/sick_run.h"
#include "runs/story.h"
#include "runs/sync_scenarios.h"
#include "runs/twice_told.h"
#include "runs/version_scenarios.h"

namespace skein::sim {

namespace {

constexpr std::uint64_t kFirstSeed = 1;
constexpr std::uint64_t kMostSeeds = 120;

class Planting {
 public:
  explicit Planting(bool PlantedBugs::* bug) { planted.*bug = true; }
  Planting(const Planting&) = delete;
  Planting& operator=(const Planting&) = delete;
  ~Planting() { planted = {}; }
};

struct Planted {
  const char* name;
  bool PlantedBugs::* bug;
  std::optional<Trouble::Mixture> mixture = std::nullopt;
  const char* symptom = "";  // A part of the violation, if one particular check must catch the bug.
};

class PlantedBug : public testing::TestWithParam<Planted> {};

TEST_P(PlantedBug, IsFound) {
  for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + kMostSeeds; ++seed) {
    const SeedRun run = [&] {
      const Planting mistake(GetParam().bug);
      return run_seed(Seed{seed}, false, GetParam().mixture);
    }();
    if (!run.finding() || run.finding()->find(GetParam().symptom) == std::string::npos) continue;
    fmt::print("{}: found by seed {} after {} events: {}\n", GetParam().name, seed, run.tally.all_events(),
               *run.finding());
    // Most bugs are caught by the same few seeds, which need only one control run each.
    static std::set<std::pair<std::uint64_t, std::optional<Trouble::Mixture>>> controls;
    if (!controls.emplace(seed, GetParam().mixture).second) return;
    EXPECT_FALSE(run_seed(Seed{seed}, false, GetParam().mixture).finding())
        << "seed " << seed << " fails without the bug too";
    return;
  }
  FAIL() << GetParam().name << " is not found by " << kMostSeeds << " seeds";
}

INSTANTIATE_TEST_SUITE_P(
    Each, PlantedBug,
    testing::Values(Planted{"vote_twice", &PlantedBugs::vote_twice},
                    Planted{"act_before_saving", &PlantedBugs::act_before_saving},
                    Planted{"forget_epoch_on_restart", &PlantedBugs::forget_epoch_on_restart},
                    Planted{"ignore_newer_config_epoch", &PlantedBugs::ignore_newer_config_epoch},
                    Planted{"believe_unknown_sender", &PlantedBugs::believe_unknown_sender},
                    Planted{"no_quorum_for_fail", &PlantedBugs::no_quorum_for_fail},
                    Planted{"keep_equal_config_epochs", &PlantedBugs::keep_equal_config_epochs},
                    Planted{"fail_is_forever", &PlantedBugs::fail_is_forever},
                    Planted{"serve_in_minority", &PlantedBugs::serve_in_minority},
                    Planted{"lose_slots_on_restart", &PlantedBugs::lose_slots_on_restart},
                    Planted{"ignore_update", &PlantedBugs::ignore_update},
                    Planted{"lower_current_epoch", &PlantedBugs::lower_current_epoch},
                    Planted{"ignore_lease", &PlantedBugs::ignore_lease},
                    Planted{"lease_by_gossip", &PlantedBugs::lease_by_gossip},
                    Planted{"vote_for_the_living", &PlantedBugs::vote_for_the_living},
                    Planted{"elect_without_majority", &PlantedBugs::elect_without_majority},
                    Planted{"claim_before_saving", &PlantedBugs::claim_before_saving},
                    Planted{"stand_without_data", &PlantedBugs::stand_without_data},
                    Planted{"replace_by_key_counts", &PlantedBugs::replace_by_key_counts,
                            Trouble::Mixture::kStorm, "erases the last copy"},
                    Planted{"empty_primary_serves", &PlantedBugs::empty_primary_serves},
                    Planted{"skip_data_comparison", &PlantedBugs::skip_data_comparison,
                            Trouble::Mixture::kStorm, "lost without a documented cause"},
                    Planted{"drop_keys_on_promotion", &PlantedBugs::drop_keys_on_promotion,
                            Trouble::Mixture::kStorm, "at rest, is lost"},
                    Planted{"reuse_election_epoch", &PlantedBugs::reuse_election_epoch}),
    [](const auto& test) { return std::string(test.param.name); });

// These bugs were in released code. Finding them shows that short random runs are still effective. Each also
// has a story, because one miss does not fail a random test.
class PlantedPromotionBug : public testing::TestWithParam<Planted> {};

TEST_P(PlantedPromotionBug, IsFoundByRandomSeeds) {
  constexpr std::uint64_t kMostPromotionSeeds = 2000;
  const std::uint64_t first = first_seed(1);
  for (std::uint64_t seed = first; seed < first + kMostPromotionSeeds; ++seed) {
    const SeedRun run = [&] {
      const Planting mistake(GetParam().bug);
      return run_promotion_seed(Seed{seed}, false);
    }();
    if (!run.finding()) continue;
    fmt::print("{}: found after {} seeds: {}\n", GetParam().name, seed - first + 1, *run.finding());
    EXPECT_FALSE(run_promotion_seed(Seed{seed}, false).finding())
        << "seed " << seed << " fails without the bug too";
    return;
  }
  FAIL() << GetParam().name << " is not found by " << kMostPromotionSeeds << " seeds";
}

INSTANTIATE_TEST_SUITE_P(
    Each, PlantedPromotionBug,
    testing::Values(Planted{"elect_comparing_primary", &PlantedBugs::elect_comparing_primary},
                    Planted{"elect_recovering_primary", &PlantedBugs::elect_recovering_primary},
                    Planted{"accept_higher_offset", &PlantedBugs::accept_higher_offset},
                    Planted{"elect_replaced_primary", &PlantedBugs::elect_replaced_primary},
                    Planted{"elect_by_offset", &PlantedBugs::elect_by_offset}),
    [](const auto& test) { return std::string(test.param.name); });

TEST(PlantedOneFaultBug, BreaksAPromise) {
  const std::tuple<bool PlantedBugs::*, SeedRun (*)(Seed, bool), const char*> bugs[] = {
      {&PlantedBugs::skip_data_comparison, run_asynchronous_fault_seed, "loses a write"},
      {&PlantedBugs::empty_primary_serves, run_asynchronous_fault_seed, "loses a write"},
      {&PlantedBugs::ignore_lease, run_asynchronous_fault_seed, "was elected with"},
      {&PlantedBugs::commit_without_members, run_production_fault_seed, "lacks|is lost"},
      {&PlantedBugs::commit_without_members, run_faulty_host_seed, "lacks|is lost"}};
  for (const auto& [bug, run, symptom] : bugs) {
    const Planting mistake(bug);
    const testing::Matcher<std::string> is_symptom = testing::ContainsRegex(symptom);
    std::uint64_t seed = 1;
    while (seed <= kMostSeeds && !is_symptom.Matches(run(Seed{seed}, false).broken.value_or(""))) ++seed;
    fmt::print("{}: seed {}\n", symptom, seed);
    EXPECT_LE(seed, kMostSeeds) << symptom;
  }
}

// A scenario that passes in sim_tests and must fail with the bug.
struct Regression {
  const char* story;
  bool PlantedBugs::* bug;
  const char* symptom;
};

class PlantedInScenario : public testing::TestWithParam<Regression> {};

TEST_P(PlantedInScenario, IsFound) {
  const Planting mistake(GetParam().bug);
  EXPECT_THAT(Story::run_file(GetParam().story).value_or("it passes"),
              testing::HasSubstr(GetParam().symptom));
}

constexpr Regression kRegressions[] = {
    {"stale_restart_refuses_a_migration", &PlantedBugs::migrate_outdated_slot, "slot 0"},
    {"validity_factor_0_offer_to_an_empty_replica", &PlantedBugs::accept_any_offer, "A owns shard 0"},
    {"first_primary_is_ahead_of_a_restarted_replica", &PlantedBugs::stand_without_data,
     "before it has synced"},
    {"data_of_another_shard", &PlantedBugs::keep_data_of_others, "still belongs to C"},
    {"stale_restart", &PlantedBugs::skip_data_comparison, "recovers from older"},
    {"stale_restart_diverged", &PlantedBugs::rank_by_offset, "A owns shard 0"},
    {"replica_missed_its_primarys_epoch", &PlantedBugs::hide_primary_epoch, "belongs to B"},
    {"promotion_drops_a_departed_slot", &PlantedBugs::trust_departed_slots, "erases the last copy"},
    {"moved_replica_has_the_last_copy", &PlantedBugs::trust_restarted_source, "erases the last copy"},
    {"moved_replica_outlives_a_demoted_source", &PlantedBugs::trust_restarted_source, "erases the last copy"},
    {"replica_missed_its_successors_move", &PlantedBugs::follow_stale_role, "B is a replica of M"},
    {"late_answer_before_the_handover", &PlantedBugs::ignore_late_answer, "lost without a documented cause"},
    {"successor_of_an_empty_primary", &PlantedBugs::skip_wait_without_data, "A stops serving"},
    {"tail_is_the_newest_copy", &PlantedBugs::empty_primary_serves, "belongs to A"},
    {"recovery_winner_restarts_empty", &PlantedBugs::accept_any_offer, "A owns shard 0"},
    {"validity_factor_0_winner_restarts_empty", &PlantedBugs::ignore_former_siblings, "belongs to C"},
    {"empty_primary_waits_for_a_first_sync", &PlantedBugs::hide_pending_sync, "belongs to B"},
    {"failover_leaves_a_tail", &PlantedBugs::replace_by_key_counts, "erases the last copy"},
    {"stale_restart_silent_replica", &PlantedBugs::every_fork_is_a_tail, "as a tail, without a failover"},
    {"recovery_stays_open", &PlantedBugs::close_recovery_at_once, "A is a replica of B"},
    {"recovery_stays_open_after_a_sync", &PlantedBugs::close_recovery_at_sync, "A is a replica of B"},
    {"recovery_stays_open_after_a_restart", &PlantedBugs::rank_idle_generations, "A is a replica of B"},
    {"stale_restart_successor_fails", &PlantedBugs::elect_comparing_primary, "before it has synced"},
    {"recovery_successor_fails_before_a_sync", &PlantedBugs::elect_recovering_primary,
     "before it has synced"},
    {"recovery_successor_fails_before_a_sibling_syncs", &PlantedBugs::elect_provisional_replica,
     "before it has synced"},
    {"replaced_primary_waits_for_its_successor", &PlantedBugs::elect_replaced_primary,
     "before it has synced"},
    {"election_ignores_an_abandoned_history", &PlantedBugs::elect_by_offset, "is the best candidate"},
    {"election_ignores_another_shards_offset", &PlantedBugs::count_foreign_offset, "is the best candidate"},
    {"restarted_replica_with_newer_data_is_elected", &PlantedBugs::pass_over_restarted_replica,
     "is the best candidate"},
    {"report_waits_for_the_old_stream", &PlantedBugs::keep_stale_link, "belongs to B"},
    {"demoted_empty_primary_refuses_syncs", &PlantedBugs::serve_syncs_while_demoted, "C keeps 20 keys"},
    {"recovery_keeps_a_restore", &PlantedBugs::ignore_finished_recovery, "A owns shard 0"},
    {"recovery_ignores_other_shards", &PlantedBugs::ignore_peer_shards, "A serves"},
    {"stale_primary_waits_for_failed_predecessor", &PlantedBugs::skip_failed_predecessor,
     "B is a replica of A"},
    {"empty_primary_waits_for_failed_predecessor", &PlantedBugs::skip_failed_predecessor, "B stops serving"},
    {"recovery_hears_psync_first", &PlantedBugs::ignore_version_in_psync, "A stops serving"},
    {"recovery_waits_for_a_load", &PlantedBugs::skip_loading_nodes, "A stops serving"},
    {"recovery_skips_an_older_file", &PlantedBugs::await_older_files, "A serves"},
    {"recovery_winner_restarts", &PlantedBugs::accept_earlier_offer, "A owns shard 0"},
    {"manual_failover_to_lagging_replica", &PlantedBugs::skip_catch_up, "lost without a documented cause"},
    {"manual_failover_after_unnoticed_restart", &PlantedBugs::accept_higher_offset, "A owns shard 0"},
    {"late_offer_after_recovery", &PlantedBugs::accept_late_offer, "A owns shard 0"},
    {"late_offer_after_shutdown", &PlantedBugs::accept_late_offer, "A owns shard 0"},
    {"recovery_keeps_a_takeover", &PlantedBugs::rank_by_offset, "B owns shard 0"},
    {"recovery_ranks_only_the_file", &PlantedBugs::version_from_nodes_conf, "recovers from older"},
    {"started_empty_and_frozen", &PlantedBugs::count_stall_as_silence, "B stops serving"},
    {"stale_restart_replica_dies_while_asked", &PlantedBugs::skip_unreported_nodes, "A stops serving"},
    {"stale_restart_missing_replica", &PlantedBugs::hand_over_to_first_file, "A is a replica of C"},
    {"empty_primary_waits_for_replica", &PlantedBugs::skip_wait_without_data, "A stops serving"},
    {"recovery_prefers_a_running_replica", &PlantedBugs::await_load_despite_replica, "belongs to B"},
    {"recovery_during_a_load", &PlantedBugs::ignore_own_header, "belongs to B"},
    {"recovery_during_a_load_of_equal_data", &PlantedBugs::await_equal_file, "belongs to B"},
    {"takeover_ends_a_recovery", &PlantedBugs::takeover_keeps_waiting, "it is refused"},
    {"recovery_keeps_roles", &PlantedBugs::owner_loses_ties, "A owns shard 0"},
    {"partition_after_migration", &PlantedBugs::ignore_lease, "was elected with"},
    {"partition_after_forced_failover", &PlantedBugs::ignore_lease, "was elected with"},
    {"partition_after_takeover", &PlantedBugs::ignore_lease, "was elected with"},
    {"update_replaces_old_slots", &PlantedBugs::update_keeps_old_slots, "for the owner of slot 0"},
    {"empty_primary_and_former_sibling", &PlantedBugs::ignore_former_siblings, "belongs to C"},
    {"empty_primary_and_sub_replica", &PlantedBugs::ignore_sub_replicas, "belongs to C"},
    {"tied_epoch", &PlantedBugs::ignore_epoch_ties, "was elected with"},
    {"tied_epoch_after_voters_restart", &PlantedBugs::ignore_epoch_ties, "was elected with"},
    {"tied_epoch_known_to_sibling", &PlantedBugs::ignore_epoch_ties, "R is a replica of H"},
    {"election_in_epoch_of_other_shard", &PlantedBugs::pong_before_update, "was elected with"},
    {"two_epochs_in_minority", &PlantedBugs::bump_unknown_epoch, "A is a replica of H"},
};

INSTANTIATE_TEST_SUITE_P(Each, PlantedInScenario, testing::ValuesIn(kRegressions),
                         [](const auto& test) { return std::string(test.param.story); });

TEST(PlantedBug, TheVoteOfOneThatWasReplacedElectsAnother) {
  const Planting mistake(&PlantedBugs::vote_without_lease);
  EXPECT_TRUE(elects_with_the_vote_of_the_replaced(kFirstSeed));
}

TEST(PlantedBug, AReplicaThatIsNotHeardIsTakenForOneThatWasNotElected) {
  const Planting mistake(&PlantedBugs::trust_the_silent);
  EXPECT_TRUE(writes_beside_an_unheard_heir(kFirstSeed));
}

TEST(PlantedBug, AnEmptyPrimaryTiresOfHoldingBack) {
  const Planting mistake(&PlantedBugs::empty_primary_tires);
  EXPECT_TRUE(serves_empty_beside_its_data(kFirstSeed));
}

TEST(PlantedBug, APrimaryThatWasVotedOutMakesAMajorityWithItsVoters) {
  const Planting mistake(&PlantedBugs::forget_open_votes);
  std::uint64_t seed = 1;
  while (seed <= kMostSeeds && !split_amid_an_election(seed, false).finding()) ++seed;
  EXPECT_LE(seed, kMostSeeds) << "the story shows nothing";
}

TEST(PlantedBug, ASecondPlannerMakesASecondPlan) {
  const Planting mistake(&PlantedBugs::plan_anew);
  std::uint64_t seed = 1;
  while (seed <= kRunsWithoutPlanner && !plans_twice_without_the_planner(seed)) ++seed;
  EXPECT_LE(seed, kRunsWithoutPlanner) << "the story shows nothing";
}

// Replicas that are told nothing of open slots, as redis's are: what
// SlotMoves would miss must be there to be found.
TEST(PlantedBug, WithoutMarksWritesAreHidden) {
  constexpr EndFault kFaults[] = {EndFault::kPause, EndFault::kStop, EndFault::kFailover};
  const Planting mistake(&PlantedBugs::hide_open_slots);
  Tally sum;
  for (std::uint64_t seed = 1001; seed <= 1100 && sum.count(EventKind::kLostWrite) == 0; ++seed) {
    sum += move_slots_in_trouble(seed, kFaults, false);
  }
  EXPECT_GT(sum.count(EventKind::kLostWrite), 0u);
  fmt::print("slots moved while live ends were replaced, and replicas told nothing: {}\n", sum.line());
}

// The check excuses a seal that a power cut has torn, but not a whole one that the node takes for torn.
TEST(PlantedBug, AShardThatIgnoresProofIsDownWhereRedisServes) {
  for (const auto bug : {&PlantedBugs::ignore_proof, &PlantedBugs::reject_whole_seal}) {
    const Planting mistake(bug);
    std::optional<std::string> violation;
    for (std::uint64_t seed = 2; seed <= 4 * kMostSeeds && !violation; seed += 2)
      violation = run_availability_seed(Seed{seed}, false).finding();
    EXPECT_THAT(violation, testing::Optional(testing::HasSubstr("without a documented reason")));
  }
}

TEST(PlantedVersionBug, EachOmittedRuleIsCaught) {
  for (const VersionScenario& scenario : version_scenarios()) {
    const Planting mistake(scenario.omission);
    const auto violation = scenario.run();
    fmt::print("{}: {}\n", scenario.name, violation.value_or("not caught"));
    EXPECT_THAT(violation, testing::Optional(testing::HasSubstr(scenario.symptom))) << scenario.name;
  }
}

TEST(PlantedSyncBug, EachOmittedRuleIsCaught) {
  const std::pair<bool PlantedBugs::*, std::string_view> omissions[] = {
      {&PlantedBugs::commit_without_members, "lagging_member_is_promoted"},
      {&PlantedBugs::show_inherited_data, "inherited_write_is_read"},
      {&PlantedBugs::assign_previous_offset, "uncommitted_write_is_read"},
      {&PlantedBugs::commit_inherited_keys, "inherited_write_is_read"},
      {&PlantedBugs::release_past_commit, "lagging_member_is_promoted"},
      {&PlantedBugs::start_in_unheard_epoch, "series_begins_in_unheard_epoch"},
      {&PlantedBugs::extend_no_hold, "pipeline_is_partly_committed"},
      {&PlantedBugs::release_all_parts, "pipeline_is_partly_committed"},
      {&PlantedBugs::clear_keys_while_serving, "uncommitted_write_is_read"},
      {&PlantedBugs::remove_before_chosen, "removal_is_not_chosen"},
      {&PlantedBugs::add_lagging_replica, "replica_returns_slowly"},
      {&PlantedBugs::ignore_joiners, "replica_returns_slowly"},
      {&PlantedBugs::promote_non_member, "removed_replica_remains"},
      {&PlantedBugs::keep_incarnation, "primary_restarts_with_old_data"},
      {&PlantedBugs::accept_any_token, "primary_restarts_with_old_data"},
      {&PlantedBugs::keep_old_acks, "offsets_are_reused"},
      {&PlantedBugs::give_up_silent_member, "intact_member_is_silent"},
      {&PlantedBugs::compare_any_file, "abandoned_file_is_loaded"},
      {&PlantedBugs::ignore_accepted_value, "removal_is_unannounced"},
      {&PlantedBugs::vote_before_saving, "acceptor_loses_power"},
      {&PlantedBugs::break_any_tie, "cluster_splits_in_half"},
      {&PlantedBugs::count_reachable_acceptors, "cluster_splits_in_half"}};
  for (const auto& omission : omissions) {
    const auto scenario = std::ranges::find(sync_scenarios(), omission.second, &SyncScenario::name);
    ASSERT_NE(scenario, sync_scenarios().end());
    const Planting mistake(omission.first);
    const std::string violation = scenario->run(1).value_or("");
    fmt::print("{}: {}\n", omission.second, violation);
    EXPECT_THAT(violation, testing::ContainsRegex(
                               "lacks|is lost|second record|recovers from older|serves a replica while"))
        << omission.second;
  }
}

// The bug starts after the first write, so that only the migration can show it.
TEST(PlantedSyncBug, AKeyKeepsItsProtectionInASynchronousTarget) {
  SyncStage stage(1, {});
  const Planting mistake(&PlantedBugs::commit_without_members);
  std::ranges::find(sync_scenarios(), std::string_view("moved_key_is_not_replicated"), &SyncScenario::name)
      ->script(stage);
  planted = {};
  stage.finish();
  EXPECT_THAT(stage.sim.take_violation(), testing::Optional(testing::HasSubstr("a protected write is lost")));
}

TEST(PlantedHostBug, EachIsCaught) {
  const Regression regressions[] = {
      {"acceptors_return_first", &PlantedBugs::trust_slow_promises, "no time to catch up"},
      {"acceptors_return_near_the_limit", &PlantedBugs::ignore_slow_probe, "no time to catch up"},
      {"acceptors_return_first", &PlantedBugs::remove_as_first_planned, "after it had caught up"},
      {"only_replica_is_slow", &PlantedBugs::delay_only_replica, "had to wait"},
      {"second_replica_is_slow", &PlantedBugs::never_delay_rejoin, "without a backoff"},
      {"address_vanishes", &PlantedBugs::ignore_hung_reconnect, "took over 2 s"},
      {"reconnects_are_slow", &PlantedBugs::fail_any_reconnect, "was replaced"},
      {"primary_crashes_twice", &PlantedBugs::no_failback_after_crash, "no failback"},
      {"primary_crashes_twice", &PlantedBugs::fail_back_early, "came early"},
      {"primary_is_marked_fail", &PlantedBugs::fail_back_after_fail, "marked FAIL"},
      {"operator_moves_restarted_primary", &PlantedBugs::fail_back_after_serving, "was undone"}};
  for (const Regression& regression : regressions) {
    const auto scenario =
        std::ranges::find(host_scenarios(), std::string_view(regression.story), &SyncScenario::name);
    ASSERT_NE(scenario, host_scenarios().end());
    const Planting mistake(regression.bug);
    EXPECT_THAT(scenario->run(1).value_or("it passes"), testing::HasSubstr(regression.symptom))
        << regression.story;
  }
}

TEST(PlantedExchangeBug, EachOmittedRuleIsCaught) {
  const std::string_view omissions[][3] = {
      {"no_stable_period", "nodes_keep_restarting", "in a rollout"},
      {"ignore_operator", "operator_moves_a_replica", "got no time"},
      {"never_reconnect", "full_disks_drop_pings", "not repaired"},
      {"ignore_migration", "slot_is_being_moved", "in a migration"},
      {"ignore_other_versions", "one_node_lacks_the_setting", "without the setting"},
      {"release_before_sync", "first_sync_hangs", "left the partner early"},
      {"move_without_release", "first_sync_hangs", "left the partner early"},
      {"trust_old_answers", "partner_hangs_unnoticed", "silent shard"},
      {"ignore_minimum", "writes_need_the_replica", "needed replica"},
      {"refill_waits", "other_node_restarts_midway", "not repaired"},
      {"migrate_to_lender", "first_sync_hangs", "left the partner early"},
      {"stop_without_replica", "setting_is_turned_off_midway", "would not wait"},
      {"never_go_back", "first_sync_hangs", "did not go back"},
      {"abandon_lender", "lender_crashes", "did not take over"},
      {"always_go_back", "setting_is_turned_off_midway", "last replica"},
      {"no_backoff", "first_sync_hangs", "came early"}};
  for (const auto& [bug, name, symptom] : omissions) {
    const auto scenario = std::ranges::find(exchange_scenarios(), name, &ExchangeScenario::name);
    ASSERT_NE(scenario, exchange_scenarios().end());
    planted.exchange_bug = bug;
    // Some bugs need the right timing. These seeds all use asynchronous replication.
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed < 60 && !violation; seed += 3) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or("it passes"), testing::HasSubstr(std::string(symptom))) << bug;
    planted = {};
  }
}

TEST(PlantedSickBug, EachIsCaught) {
  const std::array<std::string_view, 3> omissions[] = {
      {"never_replace", "primary_disk_is_full", "not replaced"},
      {"no_script_timeout", "primary_runs_a_script", "not replaced"},
      {"no_patience", "fault_is_brief", "needless"},
      {"ignore_shared_cause", "all_snapshots_fail", "needless"},
      {"no_disk_proof", "both_disks_fail", "needless"},
      {"ignore_minimum", "successor_would_lack_replicas", "needless"},
      {"no_disk_check", "idle_voter_has_a_full_disk", "not reported"},
      {"no_anonymous_report", "disk_fails_under_a_new_epoch", "not named"},
      {"remove_successor", "primary_port_is_blocked", "not replaced"},
      {"ignore_open_port", "one_path_is_blocked", "not removed"},
      {"fail_back_while_sick", "blocked_node_would_fail_back", "failed back"},
      {"keep_slow_replica", "one_replica_is_slow", "stayed"},
      {"slow_forever", "one_replica_is_slow", "did not return"},
      {"any_delay_is_slow", "replica_is_far_away", "needed replica"},
      {"slow_ignores_minimum", "slow_replica_is_needed", "needed replica"},
      {"slow_ignores_hosts", "slow_replica_is_the_only_remote_one", "needed replica"},
      {"drop_before_commit", "new_primary_is_lost", "was dropped"},
      {"ignore_recorded_primary", "primary_is_reverted", "each other"},
      {"await_regular_ping", "primary_stalls_and_dies", "is late"},
      {"acceptor_waits_again", "primary_stalls_and_dies", "is late"},
      {"apply_after_promise", "late_write_follows_a_promise", "needless full sync"},
      {"apply_after_record", "late_write_follows_the_record", "not ahead of the successor"},
      {"pause_without_limit", "proposal_is_never_chosen", "still paused"},
      {"exit_with_vote", "most_acceptors_retire", "votes have left"},
      {"retire_despite_hosts", "one_of_three_hosts_stops", "most votes"}};
  for (const auto& [bug, name, symptom] : omissions) {
    const auto scenario = std::ranges::find(sick_scenarios(), name, &SyncScenario::name);
    ASSERT_NE(scenario, sick_scenarios().end());
    planted.sick_bug = bug;
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or("it passes"), testing::HasSubstr(std::string(symptom))) << bug;
    planted = {};
  }
}

TEST(PlantedCacheBug, EachIsCaught) {
  const std::array<std::string_view, 3> omissions[] = {
      {"absent_is_replaced", "partition", "needless"},
      {"skip_roll_call", "partition", "needless"},
      {"worst_copy_wins", "stale_replica_survives", "lost"},
      {"ignore_orphans", "only_a_replica_survives", "needless"},
      {"never_give_way", "replaced_majority_returns", "give way"},
      {"keep_lost_plan", "cluster_is_forming", "not heal"},
      {"keep_plan_of_others", "proposer_is_lost", "not heal"},
      {"keep_previous_shard", "replica_moves_to_a_lost_primary", "not heal"},
      {"leave_lost_primary", "new_replica_has_the_last_copy", "lost"},
      {"join_despite_namesake", "replaced_shard_returns", "give way"}};
  for (const auto& [bug, name, symptom] : omissions) {
    const auto scenario = std::ranges::find(replacement_scenarios(), name, &ReplacementScenario::name);
    ASSERT_NE(scenario, replacement_scenarios().end());
    planted.cache_bug = bug;
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or("it passes"), testing::ContainsRegex(std::string(symptom))) << bug;
    planted = {};
  }
}

TEST(PlantedHostBug, ASpareReplacesAReplicaThatIsOnlySlow) {
  const Planting mistake(&PlantedBugs::ignore_slow_replica);
  EXPECT_TRUE(join_while_replica_is_paused(true).is_replica);
}

std::string run_with_bug(bool PlantedBugs::* bug, std::span<const SyncScenario> scenarios,
                         std::string_view name) {
  const auto scenario = std::ranges::find(scenarios, name, &SyncScenario::name);
  const Planting mistake(bug);
  return scenario == scenarios.end() ? "no such scenario" : scenario->run(1).value_or("");
}

TEST(PlantedRecoveryBug, EachOmittedRuleIsCaught) {
  const auto loses = testing::ContainsRegex("lacks|is lost|recovers from older");
  EXPECT_THAT(run_with_bug(&PlantedBugs::rank_by_offset, sync_scenarios(), "abandoned_file_is_loaded"),
              loses);
  EXPECT_THAT(run_with_bug(&PlantedBugs::skip_late_nodes, recovery_scenarios(), "non_member_starts_late"),
              loses);
  EXPECT_THAT(run_with_bug(&PlantedBugs::skip_loading_nodes, recovery_scenarios(), "non_member_loads_slowly"),
              testing::HasSubstr("recovers from older"));
  EXPECT_THAT(run_with_bug(&PlantedBugs::time_out_without_member, recovery_scenarios(), "no_member_restarts"),
              loses);
  EXPECT_THAT(run_with_bug(&PlantedBugs::ignore_sealed_version, seal_scenarios(), "older_file_is_put_back"),
              loses);
  EXPECT_THAT(run_with_bug(&PlantedBugs::ignore_sealed_incarnation, seal_scenarios(),
                           "older_seal_is_put_back"),
              loses);
  EXPECT_THAT(run_with_bug(&PlantedBugs::forget_proof, seal_scenarios(),
                           "primary_returns_with_an_uncommitted_write"),
              testing::HasSubstr("as a last copy"));
  EXPECT_THAT(run_with_bug(&PlantedBugs::ignore_proof, seal_scenarios(), "sealed_replica_returns_alone"),
              testing::HasSubstr("does not serve"));
}

TEST(PlantedSealBug, EachOmittedRuleIsCaught) {
  const std::pair<bool PlantedBugs::*, std::string_view> omissions[] = {
      {&PlantedBugs::commit_before_seal, "sealed_primary_returns_alone"},
      {&PlantedBugs::seal_before_aof, "power_fails_during_fsync"},
      {&PlantedBugs::ack_before_erasure, "fsync_always_is_turned_off"},
      {&PlantedBugs::seal_below_earlier_acks, "fsync_always_is_turned_on"},
      {&PlantedBugs::seal_covers_any_generation, "failover_changes_the_generation"},
      {&PlantedBugs::trust_failed_erasure, "seal_cannot_be_erased"},
      {&PlantedBugs::seal_as_non_member, "restarts_again_during_recovery"},
      {&PlantedBugs::recover_before_erasure, "former_member_cannot_erase_its_seal"},
      {&PlantedBugs::no_seal_at_clean_stop, "stopped_replica_returns_alone"},
      {&PlantedBugs::remove_members_at_shutdown, "stopped_replica_returns_alone"},
      {&PlantedBugs::exit_while_acceptor, "handovers_outrun_an_acceptor"}};
  for (const auto& [bug, name] : omissions) {
    const auto scenario = std::ranges::find(seal_scenarios(), name, &SyncScenario::name);
    ASSERT_NE(scenario, seal_scenarios().end());
    const Planting mistake(bug);
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 4 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or(""),
                testing::ContainsRegex("seal that lacks|lacks protected|does not serve"))
        << name;
  }
}

// The seal check starts again in a new group, but not in a new generation.
TEST(PlantedSealBug, TheSealCheckSpansGenerations) {
  EXPECT_THAT(run_with_bug(&PlantedBugs::seal_covers_any_generation, seal_scenarios(),
                           "failover_changes_the_generation"),
              testing::HasSubstr("seal that lacks"));
}

// Whether a failover ends before the lease depends on the phases of the nodes' ticks, and so on the seed.
TEST(PlantedLeaseBug, EachOmittedRuleIsCaught) {
  const std::pair<bool PlantedBugs::*, std::string_view> omissions[] = {
      {&PlantedBugs::grant_without_promise, "leaseholder_is_replaced"},
      {&PlantedBugs::promise_without_margin, "leaseholder_is_replaced"},
      {&PlantedBugs::lease_from_any_member, "one_member_keeps_granting"},
      {&PlantedBugs::lease_from_answer, "paused_primary_is_replaced"},
      {&PlantedBugs::ignore_predecessor, "leaseholder_is_replaced"},
      {&PlantedBugs::add_member_during_promise, "successor_is_replaced_at_once"},
      {&PlantedBugs::migrate_during_promise, "successor_migrates_at_once"},
      {&PlantedBugs::keep_given_up_lease, "handover_outcome_is_lost"},
      {&PlantedBugs::reuse_clock_reading, "paused_primary_is_replaced"},
      {&PlantedBugs::confirm_without_quorum, "leaseholder_is_replaced"}};
  for (const auto& omission : omissions) {
    const auto scenario = std::ranges::find(lease_scenarios(), omission.second, &SyncScenario::name);
    ASSERT_NE(scenario, lease_scenarios().end());
    const Planting mistake(omission.first);
    std::optional<std::string> violation;
    std::uint64_t seed = 0;
    while (!violation && seed < 20) violation = scenario->run(++seed);
    fmt::print("{}, seed {}: {}\n", omission.second, seed, violation.value_or("not caught"));
    EXPECT_THAT(violation.value_or(""), testing::HasSubstr("stale read")) << "bug " << &omission - omissions;
  }
}

TEST(PlantedQuorumBug, EachOmittedRuleIsCaught) {
  const std::tuple<bool PlantedBugs::*, std::string_view, const char*> omissions[] = {
      {&PlantedBugs::promote_with_fresh_epoch, "epoch_rises_during_failover", "epoch without a record"},
      {&PlantedBugs::succeed_in_known_epoch, "successor_misses_a_bump", "does not outrank"},
      {&PlantedBugs::succeed_with_own_slot_map, "successor_misses_a_deleted_slot", "previous record lacks"},
      {&PlantedBugs::inherit_moved_slots, "successor_misses_a_newer_claim", "is down"},
      {&PlantedBugs::promise_despite_newer_claim, "successor_misses_a_newer_claim", "takes a slot back"},
      {&PlantedBugs::bump_without_record, "partitioned_primary_bumps_epoch", "epoch without a record"},
      {&PlantedBugs::gain_without_record, "target_claim_is_undecided", "slots without a record"},
      {&PlantedBugs::release_without_record, "release_is_not_recorded", "record has the slot"},
      {&PlantedBugs::answer_without_record, "successor_misses_a_deleted_slot", "takes a slot back"},
      {&PlantedBugs::abort_undecided_claim, "target_claim_is_undecided", "aborts"},
      {&PlantedBugs::acceptors_ignore_hosts, "crowded_zone_is_lost", "is down"},
      {&PlantedBugs::drop_dead_acceptors, "primary_loses_both_peers", "without a quorum"},
      {&PlantedBugs::keep_dead_acceptors, "acceptors_fail_in_turn", "is down"},
      {&PlantedBugs::never_cut_off, "primary_loses_both_peers", "without a quorum"},
      {&PlantedBugs::fail_without_acceptors, "one_link_is_cut", "FAIL without a quorum"},
      {&PlantedBugs::switch_alone, "quorum_switches_only_unanimously", "before every node"},
      {&PlantedBugs::switch_back_alone, "quorum_switches_only_unanimously", "before every node"},
      {&PlantedBugs::end_series_beside_claim, "both_settings_are_turned_off", "beside one with a claim"},
  };
  for (const auto& [bug, name, expected] : omissions) {
    const auto scenario = std::ranges::find(quorum_scenarios(), name, &SyncScenario::name);
    ASSERT_NE(scenario, quorum_scenarios().end());
    const Planting mistake(bug);
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or("not caught"), testing::HasSubstr(expected)) << name;
  }
}

// With a normal node timeout, a recovery's waits and the election hide these bugs from clients. The scenarios
// therefore check the rules themselves.
TEST(PlantedLeaseBug, RulesThatClientsRarelyDependOnAreChecked) {
  EXPECT_THAT(run_with_bug(&PlantedBugs::no_promise_after_recovery, lease_scenarios(),
                           "whole_shard_restarts"),
              testing::HasSubstr("did not wait"));
  EXPECT_THAT(run_with_bug(&PlantedBugs::confirm_despite_successor, lease_scenarios(),
                           "successor_is_accepted_slowly"),
              testing::HasSubstr("still confirm"));
}

TEST(PlantedGroupBug, EachOmittedRuleIsCaught) {
  const std::tuple<bool PlantedBugs::*, std::string_view, const char*> omissions[] = {
      {&PlantedBugs::adopt_changed_role, "promoted_before_accepting", "second primary"},
      {&PlantedBugs::replicaof_while_adopting, "promoted_after_accepting", "second primary"},
      {&PlantedBugs::replica_accepts_first, "promoted_before_accepting", "before its primary"},
      {&PlantedBugs::adopt_without_all, "promoted_before_accepting", "second primary"},
      {&PlantedBugs::replica_times_out, "promoted_after_accepting", "second primary"},
      {&PlantedBugs::resume_after_interruption, "primary_restarts_empty_before_deciding", "lost"},
      {&PlantedBugs::recover_without_adopted, "primary_restarts_empty_after_deciding", "lost"},
      {&PlantedBugs::ignore_seed_offsets, "seeds_have_files", "lost|erases the last copy"},
      {&PlantedBugs::ignore_group_name, "seed_has_another_name", "another group"},
      {&PlantedBugs::witness_replicates, "witness_is_replaced", "is a witness"},
      {&PlantedBugs::dissolve_without_record, "primary_is_cut_off_while_dissolving", "second primary"},
      {&PlantedBugs::forget_dissolved_role, "all_restart_after_dissolving", "second primary"},
      {&PlantedBugs::hide_dissolution, "node_misses_the_dissolution", "does not change"},
      {&PlantedBugs::keep_link_out_of_step, "dissolved_after_dropped_pings",
       "remains in the dissolved group"},
      {&PlantedBugs::obey_stale_request, "failover_request_is_delayed", "stale request"},
      {&PlantedBugs::rejoin_after_dissolving, "all_restart_after_dissolving", "formed again"},
  };
  for (const auto& [bug, name, expected] : omissions) {
    const auto scenario = std::ranges::find(group_scenarios(), name, &GroupScenario::name);
    ASSERT_NE(scenario, group_scenarios().end());
    const Planting mistake(bug);
    EXPECT_THAT(scenario->run(1).value_or("not caught"), testing::ContainsRegex(expected)) << name;
  }
}

// This bug needs a kill during a dissolution, which the seeds delay only until every AOF is complete.
TEST(PlantedGroupBug, RandomSeedsInterruptADissolution) {
  const Planting mistake(&PlantedBugs::forget_dissolved_role);
  std::optional<std::string> violation;
  for (std::uint64_t seed = 1; seed <= kMostSeeds && !violation; ++seed)
    violation = run_group_seed(Seed{seed}, false).broken;
  EXPECT_THAT(violation.value_or("not caught"), testing::HasSubstr("second primary"));
}

TEST(PlantedSettingsBug, EachOmittedRuleIsCaught) {
  const std::tuple<const char*, std::string_view, const char*> omissions[] = {
      {"skip_revalidation", "concurrent_changes", "revoked password"},
      {"never_uncertain", "proposer_is_cut_off", "not UNCERTAIN"},
      {"first_by_majority", "first_change_needs_all", "wrong reply"},
      {"half_is_enough", "half_is_no_quorum", "wrong reply"},
      {"keep_acceptors", "acceptors_are_replaced", "wrong reply"},
      {"leave_round_open", "proposer_dies_after_accept", "not finished"},
      {"leave_promise_open", "only_holder_is_down", "surfaced later"},
      {"no_flow_control", "link_stalls", "pile up"},
      {"vote_before_saving", "disk_is_full", "not saved"},
      {"apply_before_saving", "disk_is_full", "revoked password"},
      {"start_without_file", "file_is_lost", "without its file"},
      {"vote_after_losing_file", "file_is_lost", "two values"},
      {"ready_while_behind", "disk_is_full", "is ready"},
      {"sync_before_record", "new_node_gets_no_data", "before the record"},
      {"never_late", "node_catches_up", "disconnect clients"},
      {"merge_clusters", "two_clusters_meet", "merged|two values"},
      {"forget_retired_record", "retired_record_resumes", "revoked password returns"},
      {"never_retire", "retired_record_resumes", "applies by itself"},
      {"trust_unsigned", "peer_does_not_sign", "wrong reply"},
      {"send_without_tls", "bus_lacks_tls", "without TLS"}};
  for (const auto& [bug, name, symptom] : omissions) {
    const auto scenario = std::ranges::find(settings_scenarios(), name, &SettingsScenario::name);
    ASSERT_NE(scenario, settings_scenarios().end());
    planted.settings_bug = bug;
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 3 && !violation; ++seed) violation = scenario->run(seed);
    EXPECT_THAT(violation.value_or(""), testing::ContainsRegex(symptom)) << bug;
  }
  planted = {};
}

TEST(PlantedSettingsBug, RandomSeedsCatchLostChanges) {
  for (const char* bug :
       {"skip_revalidation", "hide_accepted_record", "half_is_enough", "apply_before_saving"}) {
    planted.settings_bug = bug;
    SettingsTotals totals;
    std::optional<std::string> violation;
    std::uint64_t seed = 0;
    while (!violation && seed < 100) violation = run_settings_seed(Seed{++seed}, totals, false).broken;
    fmt::print("{}, seed {}: {}\n", bug, seed, violation.value_or("not caught"));
    EXPECT_THAT(violation.value_or(""),
                testing::ContainsRegex("revoked password|two values|is lost|lacks change"))
        << bug;
  }
  planted = {};
}

// A closed connection may or may not deliver its last packets, so a scenario can need a few seeds.
TEST(PlantedHandoverBug, EachOmittedRuleIsCaught) {
  for (const SyncScenario& scenario : handover_scenarios()) {
    ++planted.skipped_handover_rule;
    std::optional<std::string> violation;
    for (std::uint64_t seed = 1; seed <= 20 && !violation; ++seed) violation = scenario.run(seed);
    fmt::print("rule {}: {}\n", planted.skipped_handover_rule, violation.value_or("not caught"));
    EXPECT_THAT(violation.value_or(""), testing::ContainsRegex("lost|does not serve")) << scenario.name;
  }
  planted = {};
}

}  // namespace

}  // namespace skein::sim
