// The read lease prevents stale reads, and delays clients no longer than its documentation says.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runs/lease_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

std::optional<WriteAnswer> read_at_primary(SyncStage& stage, nanoseconds limit) {
  const auto reply = stage.request(stage.primary, true, limit);
  return reply ? std::optional(reply->answer) : std::nullopt;
}

std::string_view lease_state(const Host& host) { return host.node().views.sync_info().read_lease; }

TEST(ReadLease, NoScenarioHasAStaleRead) {
  for (const SyncScenario& scenario : lease_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

TEST(ReadLease, IsRenewedOnlyWhileClientsUseIt) {
  SyncStage stage(1, {.node_timeout = 15s});
  use_fast_network(stage);
  stage.sim.run_for(3s);
  EXPECT_EQ(lease_state(stage.primary), "idle");
  EXPECT_LT(stage.primary.node().sync.read_lease().end, stage.primary.now().mono);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(read_at_primary(stage, 50ms), WriteAnswer::kAcknowledged);
    stage.sim.run_for(1s);
    EXPECT_GT(stage.primary.node().sync.read_lease().end, stage.primary.now().mono);
  }
  stage.replica.kill();
  stage.sim.run_for(1s);
  EXPECT_EQ(lease_state(stage.primary), "not-needed");
}

TEST(ReadLease, ReadsContinueWhileAMemberOrTheAcceptorsAreSilent) {
  for (const std::vector<std::uint32_t>& silent : {std::vector{3U, 1U}, std::vector{1U, 2U}}) {
    SyncStage stage(2, {.node_timeout = 15s, .min_sync_replicas = 1});
    use_fast_network(stage);
    for (const std::uint32_t number : silent) stage.host(number).pause();
    for (int i = 0; i < 30; ++i) {
      EXPECT_EQ(read_at_primary(stage, 50ms), WriteAnswer::kAcknowledged);
      stage.sim.run_for(100ms);
    }
    EXPECT_EQ(stage.members_at(stage.primary), 2U);
  }
}

TEST(ReadLease, ReadsContinueWhenARoundTripOutlastsTheLease) {
  SyncStage stage(3, {.node_timeout = 60s, .min_sync_replicas = 1});
  for (const auto& host : stage.sim.hosts()) {
    auto& weather = stage.sim.network().weather(host->machine());
    if (host.get() != &stage.primary) weather.least_delay = weather.most_delay = 300ms;
  }
  stage.sim.run_for(1s);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(read_at_primary(stage, 4s), WriteAnswer::kAcknowledged);
  EXPECT_LT(stage.primary.node().sync.read_lease().end, stage.primary.now().mono);
}

TEST(ReadLease, AWaitIsReportedAndEndsWithAnErrorOrAnAnswer) {
  SyncStage stage(4, {.node_timeout = 5s});
  for (const std::uint32_t silent : {1U, 2U, 3U}) stage.host(silent).pause();
  stage.sim.run_for(300ms);
  EXPECT_EQ(read_at_primary(stage, 2s), std::nullopt);
  EXPECT_EQ(lease_state(stage.primary), "waiting");
  const auto doctor = [&] { return stage.primary.node().views.doctor_text(stage.primary.now()); };
  EXPECT_THAT(doctor(), testing::HasSubstr("have not confirmed its role: " + stage.replica.ip()));
  stage.sim.run_for(4s);
  EXPECT_EQ(lease_state(stage.primary), "refusing");
  stage.finish();
  EXPECT_FALSE(stage.primary.node().sync.read_lease().refuses);
  EXPECT_THAT(doctor(), testing::Not(testing::HasSubstr("have not confirmed")));
}

TEST(ReadLease, AManualFailoverRefusesNoReadAndDoesNotWaitForTheLease) {
  SyncStage stage(5, {});
  use_fast_network(stage);
  stage.sim.run_for(3s);
  ASSERT_EQ(read_at_primary(stage, 100ms), WriteAnswer::kAcknowledged);
  const nanoseconds granted = stage.sim.elapsed();
  ASSERT_TRUE(stage.replica.fail_over(""));
  std::optional<WriteAnswer> answer = WriteAnswer::kAcknowledged;
  for (int i = 0; i < 200 && answer == WriteAnswer::kAcknowledged; ++i) answer = read_at_primary(stage, 1s);
  EXPECT_EQ(answer, WriteAnswer::kMoved);
  ASSERT_LT(stage.sim.elapsed() - granted, 200ms);
  EXPECT_EQ(lease_state(stage.replica), "idle");
  stage.finish();
}

}  // namespace

}  // namespace skein::sim
