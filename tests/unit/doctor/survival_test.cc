#include <skein/doctor/survival.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein {
namespace {

constexpr Safeguards kAutomaticCluster{.kind = Safeguards::Kind::kCluster, .is_automatic = true};

TEST(Survival, AnAutomaticClusterKeepsItsWritesOnlyWhileAReplicaIsInSync) {
  Safeguards node = kAutomaticCluster;
  node.needs_replica = true;  // min-sync-replicas has no effect with `auto`.
  EXPECT_THAT(describe_loss(node, {}),
              testing::ContainsRegex(
                  "as long as each primary has a replica in sync.*sync-replication yes and"));
}

TEST(Survival, AWritableReplicaPreventsThePromiseOnlyWithAuto) {
  Safeguards node = kAutomaticCluster;
  node.prevents_sync = true;
  EXPECT_THAT(describe_loss(node, {}), testing::HasSubstr("can lose the latest writes, because a replica"));
  node.is_automatic = false;
  node.is_synchronous = true;
  EXPECT_THAT(describe_loss(node, {}), testing::HasSubstr("with every acknowledged write"));
}

TEST(Survival, TheReasonForALossReplacesTheAdviceToChangeTheMode) {
  EXPECT_THAT(describe_loss(kAutomaticCluster, {.outcome = HostLoss::kLosesWrites, .reason = "it is so"}),
              testing::EndsWith("but can lose the latest writes, because it is so"));
}

}  // namespace
}  // namespace skein
