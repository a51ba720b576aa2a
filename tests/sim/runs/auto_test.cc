// Clusters with the default, `sync-replication auto`.
#include <gtest/gtest.h>

#include "runs/auto_run.h"
#include "runs/auto_scenarios.h"
#include "runs/availability_run.h"
#include "runs/migration_run.h"
#include "runs/one_fault_run.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kAutoSeedsInCi = 8;
#else
constexpr std::uint64_t kAutoSeedsInCi = 40;
#endif

TEST(AutoSeeds, OneFaultLosesNothing) {
  const auto sum = run_seeds(kAutoSeedsInCi, [](Seed seed) { return run_default_fault_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kProtectedWrite), sum->count(EventKind::kWrite));
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds / 2);
  EXPECT_GE(sum->count(EventKind::kShardServed), sum->seeds / 4);
}

TEST(AutoSeeds, AShardSurvivesOneFaultWhileItTurnsOnOrOff) {
  const auto sum = run_seeds(kAutoSeedsInCi, [](Seed seed) { return run_switching_fault_seed(seed); },
                             {{exemption::kSyncOff.name, {.seeds = 20}}});
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kTurnedOff), sum->seeds / 2);
  EXPECT_GE(sum->count(EventKind::kSeriesEnded), sum->seeds / 20);
  EXPECT_GE(sum->count(EventKind::kShardServed), sum->seeds / 4);
}

TEST(AutoSeeds, MixedSettingsConvergeWithoutASecondPrimary) {
  const auto sum = run_seeds(kAutoSeedsInCi, [](Seed seed) { return run_mixed_seed(seed); },
                             {{exemption::kSyncOff.name, {.seeds = 22}}});
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kProtectedWrite), sum->count(EventKind::kWrite) / 2);
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
  EXPECT_GE(sum->count(EventKind::kTurnedOff), sum->seeds / 8);
}

// The first three limits are twice those of AvailabilitySeeds, where only every other seed is synchronous.
TEST(AutoSeeds, AShardServesWhereRedisWould) {
  const auto sum = run_seeds(kAutoSeedsInCi, run_automatic_availability_seed,
                             {{exemption::kSyncAllMembersLost.name, {.seeds = 70, .writes = 16}},
                              {exemption::kSyncRecoveryTimeout.name, {.seeds = 8}},
                              {exemption::kAbsentFromRecovery.name, {.seeds = 30}},
                              {exemption::kSyncLongWait.name, {.seeds = 15}}});
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kShardServed), sum->count(EventKind::kShardChecked) * 3 / 4);
  EXPECT_GE(sum->count(EventKind::kRecovery), sum->seeds / 2);
}

TEST(AutoSeeds, EveryMigrationSettlesWithOneOwner) {
  const auto sum = run_seeds(kAutoSeedsInCi / 2, run_automatic_migration_seed);
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kMigrationDone), sum->seeds);
}

TEST(AutoShard, EachScenarioPasses) {
  for (const SyncScenario& scenario : auto_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

TEST(AutoShard, AReplicaLearnsAMissedFirstRecordFromTheVoters) {
  for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
    EXPECT_EQ(run_missed_first_record(seed), std::nullopt) << "seed " << seed;
}

TEST(AutoShard, AClusterWithoutReplicasDoesNotUseTheProtocol) {
  Sim sim{Seed{1}};
  sim.cluster({.replicas_each = 0, .sync_replication = SyncMode::kAuto});
  sim.run_for(seconds{5});
  for (const auto& host : sim.hosts()) {
    EXPECT_FALSE(host->node().sync.uses_sync_replication());
    EXPECT_EQ(host->node().views.sync_info().guarantee.state, insync::Guarantee::kNoReplica);
  }
}

}  // namespace

}  // namespace skein::sim
