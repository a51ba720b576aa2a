#include <array>
#include <ranges>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/write_rules.h"
#include "runs/handover_scenarios.h"
#include "runs/migration_run.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kMigrationSeedsInCi = 10;
#else
constexpr std::uint64_t kMigrationSeedsInCi = 50;
#endif

TEST(MigrationSeeds, EveryJobSettlesWithOneOwnerAndNoLoss) {
  const auto sum = run_seeds(kMigrationSeedsInCi, [](Seed seed) { return run_migration_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kMigrationDone), sum->seeds);
  EXPECT_GE(sum->count(EventKind::kMigrationFailed), sum->seeds / 2);
  EXPECT_GE(sum->count(EventKind::kMigrationInherited), sum->seeds / 10);
}

TEST(Handover, NoScenarioLosesAWrite) {
  for (const SyncScenario& scenario : handover_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(4); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

// The replica cannot be promoted and misses the job, so the data that it gives back has the migrated key.
TEST(Handover, ASourceThatRestoresOlderDataDeletesTheMigratedKeys) {
  constexpr Slot kSlot{0};
  constexpr Slot kEarlierSlot{1};
  constexpr Slot kKeptSlot{2};
  for (const auto [is_synchronous, had_job] :
       std::views::cartesian_product(std::array{false, true}, std::array{false, true})) {
    SCOPED_TRACE(testing::Message() << "synchronous " << is_synchronous << ", earlier job " << had_job);
    Sim sim(Seed{1});
    const Cluster cluster = sim.cluster({.sync_replication = yes_or_no(is_synchronous)});
    Host& source = sim.host(cluster.primary(Shard{0}));
    Host& replica = sim.host(cluster.replicas(Shard{0}).front());
    const Host& target = sim.host(cluster.primary(Shard{1}));
    replica.configure([](NodeSettings& settings) { settings.replica_no_failover = true; });
    sim.data().migrations().use(3, [](const Host& /*host*/) {});
    sim.data().on_operated(kSlot);
    sim.data().on_operated(kEarlierSlot);
    sim.run_for(3s);
    const auto migrate = [&](Slot slot) {
      MigrationRequest request{{}, target.node_id()};
      request.slots.set(slot);
      return source.operate([&](ClusterNode& node, Now now) {
        return node.migrator().start_exports({&request, 1}, now);
      }) && sim.run_until([&] { return !source.migrator().is_busy(); }, 20s);
    };
    ASSERT_TRUE(!had_job || migrate(kEarlierSlot));
    for (const Slot slot : {kKeptSlot, kSlot})
      source.take_request({.slot = slot, .key = 0, .reply = [](const WriteReply& /*reply*/) {}});
    const auto has_key = [&](Host& host) { return !host.data().data().keys(kSlot).empty(); };
    ASSERT_TRUE(sim.run_until([&] { return has_key(replica); }, 1s));
    sim.cut_off(replica.id());
    sim.run_for(10s);

    ASSERT_TRUE(migrate(kSlot));
    ASSERT_TRUE(sim.run_until([&] { return !has_key(source); }, 1s));

    source.kill();
    sim.network().break_links(replica.machine());
    source.lose_data();
    sim.heal();  // This also starts the source.
    const auto is_restoring = [&] { return source.data().facts().is_replicating; };
    ASSERT_TRUE(sim.run_until(is_restoring, 20s, 50us));
    ASSERT_TRUE(sim.run_until([&] { return !is_restoring(); }, 20s));
    EXPECT_TRUE(sim.run_until([&] { return !has_key(source) && !has_key(replica); }, 20s));
  }
}

// With asynchronous replication, a target takes a slot and is partitioned before its claim has left. It
// acknowledges a write, and is replaced by a replica that has the mark `taken` but does not own the slot yet.
class UnheardClaim : public testing::Test {
 protected:
  static constexpr std::uint32_t kShards = 4;
  static constexpr Slot kSlot{0};
  static constexpr KeyNumber kImportedKey = 0;
  static constexpr KeyNumber kNewKey = 1;

  void SetUp() override {
    sim_.data().migrations().use(kShards, [](const Host& /*host*/) {});
    sim_.data().on_operated(kSlot);
    sim_.run_for(3s);
    source_write_ = write(source_, kImportedKey);
    ASSERT_NE(source_write_, 0U);
    MigrationRequest request{{}, target_.node_id()};
    request.slots.set(kSlot);
    ASSERT_TRUE(source_.operate(
        [&](ClusterNode& node, Now now) { return node.migrator().start_exports({&request, 1}, now); }));
    ASSERT_TRUE(sim_.run_until([&] { return target_.node().topology().owner(kSlot) == kSelf; }, 2s, 50us));
    sim_.cut_off(target_.id());
    target_write_ = write(target_, kNewKey);
    ASSERT_NE(target_write_, 0U);
  }

  // Returns the value that the host has acknowledged, or 0.
  KeyValue write(Host& host, KeyNumber key) {
    const auto value = std::make_shared<KeyValue>(0);
    host.take_request(
        {.slot = kSlot, .key = key, .reply = [value](const WriteReply& reply) { *value = reply.value; }});
    sim_.run_for(200ms);
    return *value;
  }

  void replace_target_and_heal() {
    const Topology& topology = replica_.node().topology();
    ASSERT_TRUE(sim_.run_until([&] { return topology.self().is_primary(); }, 20s, 50us));
    ASSERT_EQ(replica_.node().migrator().marks().phase, MigrationPhase::kTaken);
    ASSERT_NE(topology.owner(kSlot), kSelf);
    sim_.run_for(2s);
    sim_.heal();
    if (sim_.await(Agreement::kHealth, 60s)) sim_.await_data(30s);
  }

  Sim sim_{Seed{1}};
  Cluster cluster_ = sim_.cluster({.primaries = kShards});
  Host& source_ = sim_.host(HostId{0});
  Host& target_ = sim_.host(HostId{1});
  Host& replica_ = sim_.host(HostId{1 + kShards});
  KeyValue source_write_ = 0;
  KeyValue target_write_ = 0;
};

TEST_F(UnheardClaim, OnlyTheUnreplicatedWriteOfTheTargetIsLost) {
  ASSERT_NO_FATAL_FAILURE(replace_target_and_heal());
  const WriteRules& writes = sim_.data().writes();
  EXPECT_THAT(writes.lost_writes(), testing::ElementsAre(target_write_));
  EXPECT_EQ(writes.ledger().at(target_write_).exemption.name, exemption::kNotReplicated.name);
}

TEST_F(UnheardClaim, TheLossOfAnImportedKeyIsReported) {
  // This plants a bug: the replica has confirmed the mark without having all imported keys.
  const_cast<Dataset&>(replica_.data().data()).put({.value = 0, .key = kImportedKey, .slot = kSlot});
  ASSERT_NO_FATAL_FAILURE(replace_target_and_heal());
  EXPECT_FALSE(sim_.data().writes().may_be_lost(source_write_));
  EXPECT_THAT(sim_.take_violation().value_or(""),
              testing::HasSubstr("1 acknowledged writes are lost without a documented cause, from key 0"));
}

}  // namespace

}  // namespace skein::sim
