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
