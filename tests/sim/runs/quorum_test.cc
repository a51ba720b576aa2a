// `cluster-quorum nodes` under random faults, and the scenarios that its documentation promises.
#include <gtest/gtest.h>

#include "runs/availability_run.h"
#include "runs/migration_run.h"
#include "runs/quorum_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

std::vector<Exemption> scale_limits(double factor, std::vector<Exemption> exemptions) {
  for (Exemption& one : exemptions) one.limit = {one.limit.seeds * factor, one.limit.writes * factor};
  return exemptions;
}

// Three times as many seeds move slots key by key as in SyncSeeds.
TEST(QuorumSeeds, NoProtectedWriteIsLostAndEveryShardRecovers) {
  const auto sum = run_seeds(
      40, [](Seed seed) { return run_sync_seed(seed, true, ClusterQuorum::kNodes); },
      scale_limits(3, {exemption::kSyncResharding, exemption::kStaleInResharding}));
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kProtectedWrite), sum->count(EventKind::kWrite) * 8 / 10);
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
}

TEST(QuorumSeeds, EveryMigrationSettles) {
  const auto sum =
      run_seeds(20, [](Seed seed) { return run_migration_seed(seed, true, ClusterQuorum::kNodes); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kMigrationDone), sum->seeds);
  EXPECT_GE(sum->count(EventKind::kMigrationFailed), sum->seeds / 4);
}

// The limits on the synchronous exemptions come from AvailabilitySeeds, where only every other seed can use
// them.
TEST(QuorumSeeds, EveryShardSurvivesAHostOrTwoNodes) {
  const auto sum = run_seeds(
      30, [](Seed seed) { return run_availability_seed(seed, true, ClusterQuorum::kNodes); },
      scale_limits(2, {exemption::kSyncAllMembersLost, exemption::kSyncRecoveryTimeout,
                       exemption::kSyncTakeover, exemption::kDownWithoutMember, exemption::kDownWithoutProof,
                       exemption::kDownForLateRecord}));
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kShardServed), sum->count(EventKind::kShardChecked) * 3 / 4);
}

TEST(NodeQuorum, EachScenarioPasses) {
  for (const SyncScenario& scenario : quorum_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

// Each host of a six-node cluster holds such a pair, wherever the primaries are.
TEST(NodeQuorum, SixNodesSurviveAnyTwoCrashesThatLeaveEachShardACopy) {
  for (std::uint32_t a = 0; a < 6; ++a) {
    for (std::uint32_t b = 0; b < a; ++b) {
      if (a % 3 == b % 3) continue;
      SyncStage stage((a * 6) + b, {.zones = 3, .has_all_slots = false, .quorum = ClusterQuorum::kNodes});
      stage.host(a).lose_power();
      stage.host(b).lose_power();
      stage.sim.run_for(5s);
      EXPECT_TRUE(Clients(stage.sim, 1, busy_slots(stage.cluster)).write_to_each_slot()) << a << " and " << b;
      stage.finish();
    }
  }
}

TEST(NodeQuorum, ForgettingMostAcceptorsAtOnceKeepsAQuorum) {
  SyncStage stage(1, {.primaries = 1, .replicas_each = 4, .quorum = ClusterQuorum::kNodes});
  for (const std::uint32_t gone : {2U, 3U, 4U})
    stage.primary.operate([&](ClusterNode& node, Now now) {
      return node.commands.forget(stage.host(gone).node_id().view(), now);
    });
  stage.sim.run_for(4s);
  EXPECT_EQ(stage.primary.node().topology().node_count(), 2U);
  EXPECT_EQ(stage.primary.node().views.quorum_info().acceptors.size(), 2U);
  EXPECT_TRUE(stage.write(stage.primary));
}

}  // namespace

}  // namespace skein::sim
