// Synchronous replication under random faults, and the scenarios that its documentation promises.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runs/slot_moves.h"
#include "runs/sync_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kSyncSeedsInCi = 80;

// Returns the text and the fix of the DOCTOR findings with this name.
std::string finding_at(const Host& host, std::string_view name) {
  std::string text;
  for (const auto& finding : host.node().views.doctor_report(host.now()).findings) {
    if (finding.name() == name) text += finding.text + " " + finding.cure;
  }
  return text;
}

void finish_without_loss(SyncStage& stage) {
  stage.finish();
  EXPECT_EQ(stage.sim.journal().tally().count(EventKind::kLostWrite), 0U);
}

TEST(SyncSeeds, NoProtectedWriteIsLostAndEveryShardRecovers) {
  const auto sum = run_seeds(kSyncSeedsInCi, [](Seed seed) { return run_sync_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kProtectedWrite), sum->count(EventKind::kWrite) * 8 / 10);
  EXPECT_GE(sum->count(EventKind::kRead), 100 * sum->seeds);
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
  EXPECT_GE(sum->count(EventKind::kFullCopy), 4 * sum->seeds);
  EXPECT_GE(sum->count(EventKind::kRecovery), sum->seeds / 10);
}

TEST(SyncReplication, NoScenarioLosesAWrite) {
  for (const SyncScenario& scenario : sync_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(4); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

TEST(SyncChecks, AKeyLosesItsProtectionByMovingToAnAsynchronousShard) {
  SyncStage stage(1, {});
  const auto set_sync_replication = [&](bool is_on) {
    for (const std::uint32_t number : {1U, 4U})
      stage.host(number).configure(
          [is_on](NodeSettings& settings) { settings.sync_replication = yes_or_no(is_on); });
  };
  set_sync_replication(false);
  stage.sim.run_for(1s);
  std::ranges::find(sync_scenarios(), std::string_view("moved_key_is_not_replicated"), &SyncScenario::name)
      ->script(stage);
  stage.sim.heal();
  set_sync_replication(true);
  stage.finish();
  EXPECT_EQ(stage.sim.take_violation(), std::nullopt);
  EXPECT_GT(stage.sim.journal().tally().count(EventKind::kLostWrite), 0U);
}

// The primary removes its only replica, acknowledges one write alone and loses its data. Returns the
// exemptions that have applied.
std::map<Exemption, std::uint64_t> lose_the_only_member(bool is_replica_faulty) {
  SyncStage stage(1, {.zones = 3});
  is_replica_faulty ? stage.replica.kill() : stage.cut_replication(stage.primary, stage.replica);
  EXPECT_TRUE(stage.write(stage.primary, 10s));
  EXPECT_EQ(stage.members_at(stage.primary), 1U);
  stage.primary.kill();
  stage.primary.lose_data();
  stage.finish();
  return stage.sim.journal().tally().exemptions;
}

TEST(SyncChecks, OneFaultyHostIsExcusedOnlyByTheTwoCopyWindow) {
  EXPECT_THAT(lose_the_only_member(false), testing::ElementsAre(testing::Pair(exemption::kTwoCopyWindow, 1)));
  EXPECT_THAT(lose_the_only_member(true),
              testing::ElementsAre(testing::Pair(exemption::kSyncAllMembersLost, 1)));
}

// A slot's former owner has an outdated key again, as after a restart from an old snapshot. A client creates
// that key at the owner while `repair` is moving the outdated one there. Returns the violation, if any.
std::optional<std::string> write_during_repair(const std::function<void(SyncStage&, KeyNumber)>& repair) {
  constexpr KeyNumber kKey = 7;
  SyncStage stage(1, {});
  Host& former_owner = stage.host(1);
  stage.sim.data().on_operated(Slot{0});
  const KeyValue outdated = stage.sim.data().writes().on_write(former_owner, Slot{0}, kKey);
  former_owner.data().replication().write(Change{outdated, kKey, Slot{0}});
  stage.sim.queue().after(1us, [&] { stage.primary.data().write({.key = kKey, .reply = {}}); });
  repair(stage, kKey);
  stage.finish();
  return stage.sim.take_violation();
}

TEST(SyncChecks, TheRepairOfASlotKeepsAKeyThatAClientHasJustCreated) {
  const auto fix = [](SyncStage& stage, KeyNumber /*key*/) {
    SlotMoves moves(stage.sim, 1);
    EXPECT_FALSE(moves.fix());
    EXPECT_TRUE(moves.fix());
  };
  EXPECT_EQ(write_during_repair(fix), std::nullopt);
  const auto replace = [](SyncStage& stage, KeyNumber key) {
    stage.host(1).data().migrate(Slot{0}, key, {stage.primary.ip(), stage.primary.settings().port, 0, 0},
                                 [](bool /*has_moved*/) {});
  };
  EXPECT_THAT(write_during_repair(replace),
              testing::Optional(testing::HasSubstr("a protected write is lost")));
}

TEST(SyncReplication, EachKilledPrimaryIsReplacedWithinHalfASecond) {
  SyncStage stage(1, {.node_timeout = 15s});
  for (const std::uint32_t victim : {1U, 2U}) {
    stage.host(victim).kill();
    stage.sim.run_for(500ms);
    EXPECT_EQ(stage.cluster.primary(Shard{victim}), HostId{victim + 3});
  }
  stage.primary.kill();
  EXPECT_TRUE(stage.await_write(stage.replica, 500ms));
  finish_without_loss(stage);
}

// A replica hears another shard's new slot owner before it hears that shard's new record.
TEST(SyncReplication, ANewPrimaryDoesNotListAReplacedPrimaryAsAcceptor) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    SyncStage stage(seed, {.node_timeout = 15s});
    stage.host(1).kill();
    ASSERT_TRUE(stage.sim.run_until([&] { return stage.cluster.primary(Shard{1}) == HostId{4}; }, 1s, 1ms));
    stage.sim.run_for(40ms);
    stage.primary.kill();
    const ClusterNode& winner = stage.replica.node();
    ASSERT_TRUE(stage.sim.run_until([&] { return winner.sync.shard_record()->primary().node == winner.id(); },
                                    1s, 100us));
    EXPECT_TRUE(winner.sync.shard_record()->has_acceptor(stage.host(4).node_id())) << "seed " << seed;
    finish_without_loss(stage);
  }
}

TEST(SyncReplication, AKilledReplicaDelaysWritersBrieflyAndTheLastSilentOneForSeconds) {
  SyncStage stage(2, {.replicas_each = 2, .node_timeout = 15s});
  stage.replica.kill();
  EXPECT_TRUE(stage.write(stage.primary, 500ms));
  stage.host(6).pause();
  EXPECT_FALSE(stage.write(stage.primary, 1500ms));
  EXPECT_TRUE(stage.write(stage.primary, 1000ms));
  EXPECT_THAT(finding_at(stage.primary, "kSyncReplicaOut"), testing::HasSubstr(stage.replica.ip()));
  finish_without_loss(stage);
}

TEST(SyncReplication, TheClusterStaysWritableAfterLosingAnyHost) {
  for (std::uint32_t zone = 0; zone < 3; ++zone) {
    SyncStage stage(zone, {.zones = 3});
    for (const auto& host : stage.sim.hosts()) {
      if (host->settings().availability_zone == std::to_string(zone)) host->lose_power();
    }
    stage.sim.run_for(5s);
    EXPECT_TRUE(Clients(stage.sim, 1, busy_slots(stage.cluster)).write_to_each_slot());
    finish_without_loss(stage);
  }
}

TEST(SyncReplication, AReplicaThatAloneIsRejectedStartsNoFailover) {
  SyncStage stage(3, {});
  const Epoch epoch = stage.replica.node().current_epoch();
  stage.sim.network().block_connections(stage.replica.machine(), stage.primary.machine(),
                                        Network::Firewall::kReject);
  stage.sim.network().block_connections(stage.primary.machine(), stage.replica.machine(),
                                        Network::Firewall::kReject);
  stage.sim.run_for(10s);
  EXPECT_TRUE(stage.await_write(stage.primary, 2s));
  EXPECT_EQ(stage.replica.node().current_epoch(), epoch);
  finish_without_loss(stage);
}

TEST(SyncReplication, APrimaryThatCanOnlySendIsReplaced) {
  SyncStage stage(11, {.node_timeout = 15s});
  for (const auto& host : stage.sim.hosts()) stage.sim.cut_one_way(host->id(), stage.primary.id());
  EXPECT_FALSE(stage.write(stage.primary, 4s));
  EXPECT_TRUE(stage.await_write(stage.replica, 45s));
  finish_without_loss(stage);
}

TEST(SyncReplication, AnAcceptorWithAFullDiskKeepsServing) {
  SyncStage stage(12, {});
  stage.primary.fill_disk(true);
  stage.host(4).kill();
  stage.sim.run_for(10s);
  EXPECT_EQ(stage.members_at(stage.host(1)), 1U);
  EXPECT_TRUE(stage.write(stage.primary));
  finish_without_loss(stage);
}

TEST(SyncReplication, AWinnerWithTooFewReplicasServesOnceTheMinimumIsLowered) {
  SyncStage stage(13, {.node_timeout = 15s, .min_sync_replicas = 1});
  stage.primary.pause();
  ASSERT_TRUE(stage.replica.fail_over("force"));
  EXPECT_FALSE(stage.await_write(stage.replica, 4s));
  EXPECT_EQ(stage.members_at(stage.replica), 2U);
  stage.replica.configure([](NodeSettings& settings) { settings.min_sync_replicas = 0; });
  EXPECT_TRUE(stage.await_write(stage.replica, 4s));
  EXPECT_EQ(stage.request(stage.replica, true, 100ms).value_or(WriteReply{}).answer,
            WriteAnswer::kAcknowledged);
  finish_without_loss(stage);
}

TEST(SyncReplication, TooFewReplicasRefuseWritesButStayEligible) {
  SyncStage stage(4, {.min_sync_replicas = 1});
  stage.cut_replication(stage.primary, stage.replica);
  EXPECT_FALSE(stage.write(stage.primary, 3s));
  EXPECT_EQ(stage.request(stage.primary, false, 100ms).value_or(WriteReply{WriteAnswer::kAsk}).answer,
            WriteAnswer::kRefused);
  EXPECT_NE(finding_at(stage.primary, "kSyncTooFewReplicas"), "");
  stage.primary.kill();
  stage.sim.run_for(1s);
  EXPECT_NE(finding_at(stage.replica, "kSyncTooFewReplicas"), "");
  EXPECT_EQ(stage.request(stage.replica, true, 100ms).value_or(WriteReply{WriteAnswer::kAsk}).answer,
            WriteAnswer::kRefused);
  EXPECT_FALSE(stage.write(stage.replica));
  finish_without_loss(stage);
}

TEST(SyncReplication, DoctorNamesTheOnlyMemberAndOnlyTakeoverOverridesIt) {
  SyncStage stage(5, {});
  stage.cut_replication(stage.primary, stage.replica);
  ASSERT_TRUE(stage.write(stage.primary, 3s));
  stage.primary.kill();
  EXPECT_FALSE(stage.await_write(stage.replica, 10s));
  for (const Host* viewer : {&stage.replica, &stage.host(1)}) {
    EXPECT_THAT(finding_at(*viewer, "kSyncNoPrimary"),
                testing::AllOf(testing::HasSubstr("Bring back " + stage.primary.ip()),
                               testing::HasSubstr("TAKEOVER")));
  }
  EXPECT_THAT(finding_at(stage.host(1), "kFailedPrimary"),
              testing::AllOf(testing::HasSubstr("FAILOVER TAKEOVER"),
                             testing::Not(testing::HasSubstr("FORCE"))));
  EXPECT_FALSE(stage.replica.fail_over("force"));
  EXPECT_TRUE(stage.replica.fail_over("takeover"));
  EXPECT_TRUE(stage.await_write(stage.replica, 5s));
  stage.finish();
  EXPECT_EQ(stage.sim.journal().tally().count(EventKind::kLostWrite), 1U);
}

TEST(SyncReplication, ARestartedPrimaryWaitsForItsMemberUntilAnOperatorGivesItUp) {
  for (const bool forgets : {false, true}) {
    SyncStage stage(6, {});
    EXPECT_FALSE(stage.primary.fail_over("takeover"));
    stage.replica.lose_power();
    stage.primary.kill();
    stage.primary.start();
    EXPECT_FALSE(stage.await_write(stage.primary, 30s));
    EXPECT_THAT(finding_at(stage.primary, "kSyncNoPrimary"),
                testing::HasSubstr("Bring back " + stage.replica.ip()));
    const auto forget = [&](ClusterNode& node, Now now) {
      return node.commands.forget(stage.replica.node_id().view(), now);
    };
    EXPECT_TRUE(forgets ? stage.primary.operate(forget) : stage.primary.fail_over("takeover"));
    EXPECT_TRUE(stage.await_write(stage.primary, 5s));
  }
}

TEST(SyncReplication, ARestartOfTheWholeClusterMovesNoRole) {
  SyncStage stage(7, {.replicas_each = 2, .node_timeout = 15s});
  const std::vector<HostId> primaries = stage.cluster.primaries();
  for (const auto& host : stage.sim.hosts()) host->kill();
  stage.sim.heal();
  EXPECT_TRUE(stage.await_write(stage.primary, 3s));
  finish_without_loss(stage);
  EXPECT_EQ(stage.cluster.primaries(), primaries);
}

TEST(SyncReplication, AnEmptyPrimaryCopiesFromAReplicaThatMayNotFailOver) {
  SyncStage stage(8, {.elections = false});
  stage.primary.kill();
  stage.primary.lose_data();
  stage.primary.start();
  EXPECT_TRUE(stage.await_write(stage.primary, 5s));
  finish_without_loss(stage);
}

TEST(SyncReplication, ARemovedReplicaSuppliesWhatTheOnlyMemberHasLost) {
  SyncStage stage(9, {});
  stage.replica.kill();
  stage.sim.run_for(1s);
  ASSERT_EQ(stage.members_at(stage.primary), 1U);
  stage.primary.kill();
  stage.primary.lose_data();
  stage.primary.start();
  EXPECT_FALSE(stage.await_write(stage.primary, 8s));
  finish_without_loss(stage);
}

TEST(SyncReplication, APrimaryWithoutAQuorumReportsItAndResumes) {
  SyncStage stage(10, {.node_timeout = 15s});
  for (const std::uint32_t silent : {1U, 2U, 3U}) stage.host(silent).pause();
  EXPECT_FALSE(stage.write(stage.primary, 4s));
  EXPECT_NE(finding_at(stage.primary, "kSyncNoQuorum"), "");
  stage.host(1).resume();
  // The replica gets one more lag limit, but the quorum is back.
  stage.sim.run_for(500ms);
  EXPECT_EQ(finding_at(stage.primary, "kSyncNoQuorum"), "");
  EXPECT_TRUE(stage.write(stage.primary, 2s));
  finish_without_loss(stage);
}

}  // namespace

}  // namespace skein::sim
