#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runs/recovery_scenarios.h"

namespace skein::sim {

TEST(SyncRecovery, NoScenarioLosesAWrite) {
  for (const SyncScenario& scenario : recovery_scenarios())
    EXPECT_EQ(scenario.run(1).value_or(""), "") << scenario.name;
}

TEST(SyncRecovery, TheTimeoutEndsTheWaitForAMemberThatIsAlive) {
  SyncStage stage(1, {});
  Host& primary = stage.primary;
  stage.replica.pause();
  primary.kill();
  primary.lose_data();
  primary.start();
  EXPECT_FALSE(stage.await_write(primary, seconds{20}));
  EXPECT_EQ(primary.node().views.recovery_state(), "waiting-for-member");
  EXPECT_THAT(primary.node().views.doctor_text(primary.now()), testing::HasSubstr("sync-recovery-timeout"));

  set_recovery_timeout(stage.sim, seconds{5});
  EXPECT_TRUE(stage.await_write(primary, seconds{5}));
  EXPECT_THAT(primary.node().views.doctor_text(primary.now()), testing::HasSubstr("kSyncRecoveryTimeout"));
  stage.finish();
}

TEST(SyncRecovery, EitherNodeRestartsAShardThatWasStoppedDuringAHandover) {
  for (const int delay_ms : {0, 5, 10, 20, 40, 80, 500}) {
    for (const bool primary_returns : {true, false}) {
      SyncStage stage(1, {});
      stage.write(stage.primary);
      stage.sim.run_for(stage.primary.settings().node_timeout);
      stage.primary.shut_down();
      stage.sim.run_for(milliseconds{delay_ms});
      stage.replica.shut_down();
      stage.sim.run_until([&] { return !stage.primary.is_up() && !stage.replica.is_up(); }, seconds{12});
      Host& survivor = primary_returns ? stage.primary : stage.replica;
      survivor.start();
      EXPECT_TRUE(stage.await_write(survivor, seconds{30})) << delay_ms << " ms, " << survivor.name();
      stage.finish();
    }
  }
}

TEST(SyncRecovery, TheFirstCommandRemovesAStoppedPredecessor) {
  SyncStage stage(1, {.node_timeout = seconds{15}});
  stage.write(stage.primary);
  stage.sim.run_for(seconds{15});
  stage.primary.shut_down();
  stage.sim.run_for(milliseconds{500});
  EXPECT_EQ(stage.replica.node().sync.shard_record()->members.size(), 2U);
  EXPECT_TRUE(stage.await_write(stage.replica, milliseconds{200}));
  stage.finish();
}

}  // namespace skein::sim
