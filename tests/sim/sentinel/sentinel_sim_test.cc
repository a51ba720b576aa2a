// Sentinels beside each other: a primary that ends is replaced, and whatever befalls them, they come to one
// view.
#include <gtest/gtest.h>

#include <algorithm>

#include <fmt/format.h>

#include "by_hand_run.h"
#include "failover_scenarios.h"
#include "one_fault_run.h"
#include "rules/exemption_limits.h"
#include "runs/seed_run.h"
#include "seed_run.h"
#include "world.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kFailovers = 100;
constexpr std::uint64_t kByHandSeeds = 30;
constexpr std::uint64_t kOneFaultSeeds = 10;
#else
constexpr std::uint64_t kFailovers = 1000;
constexpr std::uint64_t kByHandSeeds = 120;
constexpr std::uint64_t kOneFaultSeeds = 100;
#endif

// Fails the test for each broken run, and adds up how often the documented exceptions applied.
struct RunTotals {
  void add(std::uint64_t seed, const SentinelRun& run) {
    EXPECT_FALSE(run.broken) << "seed " << seed << ": " << *run.broken << "\n" << run.last_lines;
    ++seeds;
    failovers += run.failovers;
    rates.add_seed({.exemptions = run.exceptions});
    misses.add_seed(seed, run.miss);
  }
  void print() const { fmt::print("{} failovers in {} seeds\n{}", failovers, seeds, rates.report()); }
  // The limits apply to random faults. A scenario may provoke one exception in every seed.
  void check_limits() const {
    print();
    EXPECT_EQ(rates.exceeded(), "") << "Exceptions applied more often than their limits allow";
    EXPECT_FALSE(misses.is_exceeded()) << "Too many seeds have missed a best-effort check";
  }

  std::uint64_t seeds = 0;
  std::uint64_t failovers = 0;
  ExemptionRates rates;
  MissRate misses;
};

void expect_scenario_passes(SentinelRun (*scenario)(std::uint64_t), std::uint64_t seeds = 10) {
  RunTotals totals;
  for (std::uint64_t seed = 0; seed < seeds && !testing::Test::HasFailure(); ++seed)
    totals.add(seed, scenario(seed));
  totals.print();
}

TEST(Sentinels, AbandonAnElectionAfterAStall) { expect_scenario_passes(run_stalled_leader); }

TEST(ReplacedPrimary, IsDemotedIfItBootsFirst) { expect_scenario_passes(run_replaced_primary_boots_first); }

TEST(ReplacedPrimary, IsLeftToTheOperatorIfItsDataMayBeNeeded) {
  expect_scenario_passes(run_replaced_primary_is_needed);
}

TEST(Sentinels, RetryAnAbandonedElectionWhenTiltEnds) {
  using enum sentinel::FailoverStep;
  for (const auto step : {kWaitStart, kSelectReplica, kSendPromotion}) {
    SentinelWorld world(1, {.quorum = 3, .failover_timeout = seconds{180}});
    world.run_for(seconds{20});
    world.kill(0);
    const auto leader = world.run_until_step(step, seconds{120});
    ASSERT_TRUE(leader);
    world.pause(*leader, seconds{3});
    world.run_for(seconds{36});
    EXPECT_EQ(world.broken(), "");
    EXPECT_EQ(world.failovers(), 1U) << world.last_lines();
  }
}

TEST(Sentinels, SelectAgainWhenTheSelectedReplicaRestarts) {
  expect_scenario_passes(run_selected_replica_restart);
}

TEST(Sentinels, PromoteTheOnlyReplicaWhenItReconnects) {
  SentinelWorld world(1, {.servers = 2});
  world.run_for(seconds{20});
  world.kill(0);
  ASSERT_TRUE(world.run_until_step(sentinel::FailoverStep::kSendPromotion, seconds{120}));
  world.kill(1);
  world.run_for(milliseconds{500});
  world.start(1);
  world.run_for(seconds{2});
  EXPECT_EQ(world.primary(), 1U) << world.last_lines();
}

TEST(Sentinels, WaitForTheDataWhenAReplicaSyncedFromAnEmptyServer) {
  expect_scenario_passes(run_sync_from_empty_former_primary);
}

TEST(Sentinels, KeepTheSelectedReplicaFromSyncingFromAnEmptyServer) {
  expect_scenario_passes(run_empty_sync_after_selection);
}

TEST(Sentinels, IgnoreAnInfoReplyFromBeforeTheSelection) {
  expect_scenario_passes(run_empty_sync_during_selection);
}

TEST(Sentinels, WaitForTheInfoOfASlowReplica) { expect_scenario_passes(run_slow_best_replica); }

TEST(Sentinels, PromoteADisconnectedReplicaThatHasMoreData) {
  expect_scenario_passes(run_disconnected_best_replica);
}

TEST(Sentinels, NoticeAnEmptyRestartDuringTilt) { expect_scenario_passes(run_empty_restart_during_tilt); }

TEST(Sentinels, RefuseASecondCandidateAfterVoting) { expect_scenario_passes(run_second_candidate); }

TEST(Sentinels, DoNotVoteForThemselvesAfterVotingForAnother) {
  expect_scenario_passes(run_voter_as_candidate);
}

TEST(Sentinels, DiscardAComparisonThatOutlastedClientPause) {
  expect_scenario_passes(run_stalled_comparison);
}

TEST(Sentinels, ReplaceAPrimaryThatHasEnded) {
  SentinelWorld world(1, {});
  ASSERT_EQ(world.run_until_agreed(seconds{60}), std::nullopt) << world.last_lines();
  world.run_for(seconds{15});
  world.kill(0);
  world.run_for(seconds{8});
  EXPECT_EQ(world.failovers(), 1U) << world.last_lines();
  EXPECT_NE(world.primary(), 0U);
  // It comes back as a replica.
  world.start(0);
  EXPECT_EQ(world.run_until_agreed(seconds{120}), std::nullopt) << world.last_lines();
  EXPECT_NE(world.primary(), 0U);
}

TEST(Sentinels, ReplaceAHeirThatEndsAtOnce) {
  SentinelWorld world(7, {.sentinels = 1, .quorum = 1});
  world.run_for(seconds{30});
  world.kill(0);
  while (world.failovers() == 0) world.run_for(milliseconds{10});
  const std::size_t heir = world.primary();
  ASSERT_NE(heir, 0U);
  world.kill(heir);
  world.run_for(seconds{60});
  EXPECT_EQ(world.failovers(), 2U) << world.last_lines();
  EXPECT_EQ(world.primary(), 3 - heir) << world.last_lines();
}

// An attempt that promoted nobody is no reason to leave the next failure alone for minutes, whoever led it.
TEST(Sentinels, ReplaceAPrimarySoonAfterABlip) {
  expect_scenario_passes(run_failure_after_aborted_attempt, 60);
}

TEST(Sentinels, PromoteAReplicaThatComesBackLater) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {.servers = 2, .failover_timeout = seconds{180}});
    world.run_for(seconds{30});
    for (const std::size_t server : {0U, 1U}) world.kill(server);
    world.run_for(seconds{40});
    world.start(1);
    world.run_for(seconds{8});
    EXPECT_EQ(world.failovers(), 1U) << "seed " << seed << "\n" << world.last_lines();
  }
}

TEST(Sentinels, KeepAnEmptyPrimaryFromItsReplicas) {
  SentinelWorld world(2, {});
  world.run_for(seconds{30});
  ASSERT_EQ(world.primary(), 0U);
  world.kill(0);
  world.run_for(milliseconds{500});  // nobody has found it down yet
  world.start(0, Server::Left::kNothing);
  EXPECT_EQ(world.run_until_agreed(seconds{120}), std::nullopt) << world.last_lines();
  EXPECT_NE(world.primary(), 0U) << world.last_lines();
  for (std::size_t i = 0; i < 3; ++i)
    EXPECT_FALSE(world.server(i).is_empty()) << i << "\n" << world.last_lines();
}

// Only one of them has seen the process that was there before, and one is no quorum.
TEST(Sentinels, KeepAnEmptyPrimaryFromItsReplicasThoughTheyHaveJustStarted) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {});
    world.run_for(seconds{30});
    for (const std::size_t machine : {0U, 3U, 4U}) world.kill(machine);
    world.run_for(milliseconds{200 * seed});
    world.start(0, seed % 2 == 0 ? Server::Left::kNothing : Server::Left::kWhatWasSaved);
    for (const std::size_t sentinel : {3U, 4U}) world.start(sentinel);
    world.run_for(seconds{40});
    EXPECT_EQ(world.failovers(), 1U) << "seed " << seed << "\n" << world.last_lines();
  }
}

// One machine has the primary and the Sentinels, and takes longer to come back than a replica may be cut off.
TEST(Sentinels, KeepAnEmptyPrimaryFromItsReplicasAfterALongOutage) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {});
    world.run_for(seconds{30});
    for (const std::size_t machine : {0U, 3U, 4U, 5U}) world.kill(machine);
    world.run_for(seconds{60});
    world.start(0, Server::Left::kNothing);
    for (const std::size_t sentinel : {3U, 4U, 5U}) world.start(sentinel);
    world.run_for(seconds{40});
    EXPECT_EQ(world.failovers(), 1U) << "seed " << seed << "\n" << world.last_lines();
  }
}

// The heir has just started and is chosen for its priority, though the other replica is ahead.
TEST(Sentinels, TakeNoHeirForAPrimaryThatHasLostData) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {});
    world.run_for(seconds{25});
    world.server(1).save();
    world.run_for(seconds{5});
    for (const std::size_t server : {0U, 1U}) world.kill(server);
    world.start(1, Server::Left::kWhatWasSaved);
    world.server(2).priority = 200;
    world.run_for(seconds{40});
    EXPECT_EQ(world.failovers(), 1U) << "seed " << seed << "\n" << world.last_lines();
    EXPECT_EQ(world.primary(), 1U) << "seed " << seed;
  }
}

TEST(Sentinels, ThatHaveJustStartedLeaveAPrimaryThatHasItsData) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {});
    world.run_for(seconds{30});
    for (const std::size_t machine : {0U, 3U, 4U, 5U}) world.kill(machine);
    world.run_for(milliseconds{200 * seed});
    for (const std::size_t machine : {0U, 3U, 4U, 5U}) world.start(machine);
    world.run_for(seconds{40});
    EXPECT_EQ(world.failovers(), 0U) << "seed " << seed << "\n" << world.last_lines();
  }
}

// It is back at any moment of a failover, and says only later that it has found nothing.
TEST(Sentinels, KeepAnEmptyPrimaryFromItsReplicasAfterItHasLoaded) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SentinelWorld world(seed, {.failover_timeout = seconds{60}});
    world.run_for(seconds{30});
    world.kill(0);
    world.run_for(milliseconds{1500 + 30 * seed});
    world.start(0, Server::Left::kNothing);
    world.server(0).set_loading(true);
    world.server(0).has_clients = false;  // so that a copy of its data counts as a loss
    world.run_for(seconds{2});
    world.server(0).set_loading(false);
    world.run_for(seconds{40});
    EXPECT_EQ(world.server(1).losses + world.server(2).losses, 0U) << "seed " << seed << "\n"
                                                                   << world.last_lines();
  }
}

// Stopped before any replica has copied from it: it gets failover-timeout to come back with the data.
TEST(Sentinels, WaitForTheOnlyDataSet) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {.failover_timeout = seconds{60}});
    world.run_for(seconds{30});
    for (const std::size_t replica : {1U, 2U}) {
      world.kill(replica);
      world.start(replica, Server::Left::kNothing);
    }
    world.run_for(seconds{2});
    world.kill(0);
    world.run_for(seconds{50});
    EXPECT_EQ(world.failovers(), 0U) << world.last_lines();
    EXPECT_EQ(world.findings(0), (std::vector<std::string>{"kPrimaryDown", "kDataAwaited"}));
    if (seed % 2 == 0) world.start(0);
    world.run_for(seconds{60});
    // Without it one takes over that has none: there are no others.
    EXPECT_EQ(world.failovers(), seed % 2) << world.last_lines();
    EXPECT_EQ(world.primary() == 0, seed % 2 == 0);
  }
}

// Ids and offsets would have the other one chosen.
TEST(Sentinels, PromoteTheReplicaThatHasTheData) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {});
    world.run_for(seconds{30});
    const std::size_t emptied = 1 + seed % 2;
    world.kill(emptied);
    world.start(emptied, Server::Left::kNothing);
    world.run_for(seconds{2});
    world.kill(0);
    world.run_for(seconds{10});
    EXPECT_EQ(world.primary(), 3 - emptied) << world.last_lines();
  }
}

// The server is told nothing at its other address, where it would follow itself: the world looks after that.
TEST(Sentinels, CountAServerWithTwoAddressesOnce) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {.servers = 2 + seed % 2});
    world.run_for(seconds{30});
    for (const bool other : {true, false, true}) {
      world.announce(1, other);
      world.run_for(seconds{12});
    }
    EXPECT_EQ(world.replicas_known(0), world.servers() - 1) << world.last_lines();
    world.kill(0);
    world.run_for(seconds{60});
    EXPECT_EQ(world.failovers(), 1U) << world.last_lines();
    world.start(0);
    EXPECT_EQ(world.run_until_agreed(seconds{120}), std::nullopt) << world.last_lines();
    world.run_for(seconds{30});
    EXPECT_EQ(world.replicas_known(1), world.servers() - 1) << world.last_lines();
  }
}

TEST(Sentinels, HaveALivingPrimaryHandOver) {
  SentinelWorld world(3, {});
  world.run_for(seconds{30});
  ASSERT_TRUE(world.fail_over(1));
  world.run_for(seconds{4});
  EXPECT_EQ(world.run_until_agreed(seconds{60}), std::nullopt) << world.last_lines();
  EXPECT_NE(world.primary(), 0U);
  EXPECT_EQ(world.server(0).handovers, 1U);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(world.server(i).promotions, 0U) << i;
}

// Two people at once, or one who does not know which Sentinel to tell.
TEST(Sentinels, FailOverOnceForTwoWhoWantIt) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SentinelWorld world(seed, {.failover_timeout = seconds{60}});
    world.run_for(seconds{30});
    if (seed % 2 == 0) {
      world.kill(0);
      world.run_for(milliseconds{1500});  // nobody has found it down yet
    }
    ASSERT_TRUE(world.fail_over(0));
    world.run_for(milliseconds{seed % 5});
    ASSERT_TRUE(world.fail_over(1));
    world.run_for(seconds{4});
    EXPECT_EQ(world.run_until_agreed(seconds{60}), std::nullopt) << world.last_lines();
    EXPECT_EQ(world.failovers(), 1U) << "seed " << seed << "\n" << world.last_lines();
  }
}

// Servers are asked often while one hands over, and no longer: also where another Sentinel was first to tell
// of a switch.
TEST(Sentinels, LeaveServersInPeaceAfterAHandover) {
  const std::string other = "10.0.1.9,26379," + std::string(40, 'a') + ",9,mymaster,10.0.0.3,6379,9";
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SentinelWorld world(seed, {.sentinels = 1, .quorum = 1});
    world.run_for(seconds{30});
    ASSERT_TRUE(world.fail_over(0));
    world.run_for(milliseconds{10 * seed});
    world.greet(0, other);
    world.run_for(seconds{60});
    const std::uint64_t before = world.server(2).questions;
    world.run_for(seconds{20});
    EXPECT_LE(world.server(2).questions - before, 21U) << "seed " << seed;
  }
}

TEST(Sentinels, SayWhatIsWrong) {
  using Names = std::vector<std::string>;
  SentinelWorld world(4, {.servers = 2});
  world.run_for(seconds{30});
  EXPECT_EQ(world.findings(0), Names{});
  world.kill(1);
  world.run_for(seconds{5});
  EXPECT_EQ(world.findings(0), Names{"kNoHeir"});
  world.start(1);
  world.kill(3);
  world.run_for(seconds{30});
  EXPECT_EQ(world.findings(0), Names{"kSentinelDown"}) << "two of three can do it";
  world.kill(4);
  world.run_for(seconds{5});
  EXPECT_EQ(world.findings(0), Names{"kTooFewUsable"});
  world.kill(0);
  world.run_for(seconds{60});
  EXPECT_EQ(world.findings(0), (Names{"kPrimaryDown", "kTooFewUsable"}));

  SentinelWorld demanding(5, {.quorum = 4});
  demanding.run_for(seconds{30});
  EXPECT_EQ(demanding.findings(0), Names{"kQuorumTooLarge"});
  SentinelWorld lonely(6, {.servers = 1, .sentinels = 1, .quorum = 1});
  lonely.run_for(seconds{30});
  EXPECT_EQ(lonely.findings(0), (Names{"kTooFewSentinels", "kNoReplica"}));
}

// As many seeds as are asked for, or as it takes.
TEST(Sentinels, ComeToOneViewAfterFaults) {
  const std::uint64_t first = first_seed(1);
  const std::uint64_t count = seeds_wanted(0);
  RunTotals totals;
  for (std::uint64_t seed = first;
       count == 0 ? totals.failovers < kFailovers && !HasFailure() : totals.seeds < count; ++seed)
    totals.add(seed, run_sentinels(seed));
  totals.check_limits();
}

TEST(OneFault, SentinelLosesOnlyUnreplicatedWrites) {
  const std::uint64_t first = first_seed(1);
  RunTotals totals;
  for (std::uint64_t seed = first; seed < first + seeds_wanted(kOneFaultSeeds); ++seed)
    totals.add(seed, run_sentinel_fault_seed(seed));
  totals.check_limits();
}

TEST(Sentinels, LeaveBothAsTheyAreWhereWritersCannotBePaused) {
  SentinelWorld world(8, {.servers = 2});
  world.run_for(seconds{30});
  promote_after_site_loss(world);
  world.server(0).has_clients = world.server(0).may_be_paused = false;
  for (const std::size_t lost : {0U, 2U, 3U}) world.start(lost);
  world.run_for(seconds{120});
  EXPECT_EQ(world.failovers(), 0U) << world.last_lines();
  EXPECT_TRUE(world.server(0).is_primary() && world.server(1).is_primary()) << world.last_lines();
  const auto findings = world.findings(0);
  EXPECT_NE(std::find(findings.begin(), findings.end(), "kPromotedByHand"), findings.end());
  // The right is given, and it is tried again.
  world.server(0).may_be_paused = true;
  EXPECT_EQ(world.run_until_agreed(seconds{60}), std::nullopt) << world.last_lines();
  EXPECT_EQ(world.primary(), 1U) << world.last_lines();
}

// What clients have written since a promotion by hand is not thrown away by a Sentinel.
TEST(Sentinels, KeepWhatWasWrittenAfterAPromotionByHand) {
  const std::uint64_t first = first_seed(1);
  const std::uint64_t count = seeds_wanted(kByHandSeeds);
  std::uint64_t promoted = 0;
  std::uint64_t undecided = 0;
  std::uint64_t kept = 0;
  RunTotals totals;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    const ByHandRun run = run_promotion_by_hand(seed);
    totals.add(seed, run);
    promoted += run.is_promoted ? 1 : 0;
    undecided += run.is_undecided ? 1 : 0;
    kept += run.is_kept && !run.is_undecided ? 1 : 0;
  }
  std::printf("%llu promotions by hand: %llu kept by Sentinels, %llu decided by a person\n",
              static_cast<unsigned long long>(promoted), static_cast<unsigned long long>(kept),
              static_cast<unsigned long long>(undecided));
  totals.check_limits();
  if (count < 100) return;
  EXPECT_GT(kept, count / 20);
  EXPECT_GT(undecided, count / 20);
}

}  // namespace

}  // namespace skein::sim
