// The rules of the simulation are worth what they find.
#include <gtest/gtest.h>

#include <string>

#include <fmt/format.h>

#include "by_hand_run.h"
#include "failover_scenarios.h"
#include "one_fault_run.h"
#include "runs/seed_run.h"
#include "seed_run.h"
#include "sentinel_bugs.h"

namespace skein::sim {

namespace {

constexpr std::uint64_t kMostSeeds = 1500;

SentinelRun run_by_hand(std::uint64_t seed) { return run_promotion_by_hand(seed); }

struct Planted {
  const char* name;
  bool SentinelBugs::*bug;
  SentinelRun (*run)(std::uint64_t seed) = run_sentinels;
  const char* violation = "";  // part of the message of the check that must catch the bug
};

class SentinelBug : public testing::TestWithParam<Planted> {};

TEST_P(SentinelBug, IsFound) {
  std::uint64_t seed = first_seed(1);
  const std::uint64_t last = seed + kMostSeeds;
  for (; seed <= last; ++seed) {
    sentinel_bugs.*GetParam().bug = true;
    const auto broken = GetParam().run(seed).finding();
    sentinel_bugs = {};
    if (broken && broken->find(GetParam().violation) != std::string::npos) break;
  }
  ASSERT_LE(seed, last) << "nobody has noticed";
  fmt::print("{}: found by seed {}\n", GetParam().name, seed);
  EXPECT_FALSE(GetParam().run(seed).finding()) << "seed " << seed << " is broken without it, too";
}

INSTANTIATE_TEST_SUITE_P(
    All, SentinelBug,
    testing::Values(
        Planted{"vote_twice", &SentinelBugs::vote_twice},
        Planted{"elect_without_majority", &SentinelBugs::elect_without_majority},
        Planted{"ignore_others", &SentinelBugs::ignore_others},
        Planted{"keep_config_epoch", &SentinelBugs::keep_config_epoch},
        Planted{"leave_strays", &SentinelBugs::leave_strays},
        Planted{"count_twice", &SentinelBugs::count_twice},
        Planted{"never_recover", &SentinelBugs::never_recover},
        Planted{"rank_by_offset", &SentinelBugs::rank_by_offset, run_sentinels, "not the best candidate"},
        Planted{"prefer_later_branch", &SentinelBugs::prefer_later_branch, run_sentinels,
                "not the best candidate"},
        Planted{"ignore_aof_offset", &SentinelBugs::ignore_aof_offset, run_sentinels, "has not noticed"},
        Planted{"ignore_aof_origin", &SentinelBugs::ignore_aof_origin, run_sentinels, "has not noticed"},
        Planted{"hide_loss_by_writes", &SentinelBugs::hide_loss_by_writes, run_sentinels, "has not noticed"},
        Planted{"compare_only_once", &SentinelBugs::compare_only_once, run_sentinels, "has not noticed"},
        Planted{"skip_disconnected", &SentinelBugs::skip_disconnected, run_disconnected_best_replica,
                "not the best candidate"},
        Planted{"skip_slow_replica", &SentinelBugs::skip_slow_replica, run_slow_best_replica,
                "not the best candidate"},
        Planted{"keep_empty_source_at_random", &SentinelBugs::keep_empty_source, run_sentinels, "promotes"},
        Planted{"forget_vote", &SentinelBugs::forget_vote, run_sentinels, "two leaders at once"},
        Planted{"undo_promotions_by_hand", &SentinelBugs::undo_promotions_by_hand, run_by_hand},
        Planted{"overwrite_the_returning", &SentinelBugs::overwrite_the_returning, run_by_hand},
        Planted{"promote_after_tilt", &SentinelBugs::promote_after_tilt, run_stalled_leader,
                "expired election"},
        Planted{"keep_selection", &SentinelBugs::keep_selection, run_selected_replica_restart,
                "empty replica promoted"},
        Planted{"remember_aborted_attempt", &SentinelBugs::remember_aborted_attempt,
                run_failure_after_aborted_attempt, "late failover"},
        Planted{"vote_for_second_candidate", &SentinelBugs::vote_for_second_candidate, run_second_candidate,
                "two leaders at once"},
        Planted{"vote_for_itself_too", &SentinelBugs::vote_for_itself_too, run_voter_as_candidate,
                "two leaders at once"},
        Planted{"trust_any_sync", &SentinelBugs::trust_any_sync, run_sync_from_empty_former_primary,
                "no wait for the data"},
        Planted{"keep_empty_source", &SentinelBugs::keep_empty_source, run_empty_sync_after_selection,
                "no wait for the data"},
        Planted{"trust_earlier_info", &SentinelBugs::trust_earlier_info, run_empty_sync_during_selection,
                "no wait for the data"},
        Planted{"ignore_return_in_tilt", &SentinelBugs::ignore_return_in_tilt, run_empty_restart_during_tilt,
                "has not noticed"},
        Planted{"compare_after_pause", &SentinelBugs::compare_after_pause, run_stalled_comparison,
                "lacks some of its writes"},
        Planted{"keep_replaced_primary", &SentinelBugs::keep_replaced_primary, run_sentinel_fault_seed,
                "is not healthy"},
        Planted{"ignore_aof_offset_after_one_fault", &SentinelBugs::ignore_aof_offset,
                run_sentinel_fault_seed, "loses write"},
        Planted{"hide_loss_by_writes_after_one_fault", &SentinelBugs::hide_loss_by_writes,
                run_sentinel_fault_seed, "loses write"},
        Planted{"protect_first_to_boot", &SentinelBugs::protect_first_to_boot,
                run_replaced_primary_boots_first, "not demoted"},
        Planted{"trust_stale_successor", &SentinelBugs::trust_stale_successor, run_replaced_primary_is_needed,
                "was discarded"},
        Planted{"ignore_head_start", &SentinelBugs::ignore_head_start, run_replaced_primary_is_needed,
                "was discarded"},
        Planted{"ignore_unattended_time", &SentinelBugs::ignore_unattended_time,
                run_replaced_primary_is_needed, "was discarded"},
        Planted{"ignore_replaced_id", &SentinelBugs::ignore_replaced_id, run_replaced_primary_is_needed,
                "lacks some of its writes"}),
    [](const auto& test) { return std::string(test.param.name); });

}  // namespace

}  // namespace skein::sim
