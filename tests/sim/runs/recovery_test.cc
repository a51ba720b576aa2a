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
  EXPECT_EQ(primary.node().recovery_state(), "waiting-for-member");
  EXPECT_THAT(primary.node().doctor_text(primary.now()), testing::HasSubstr("sync-recovery-timeout"));

  set_recovery_timeout(stage.sim, seconds{5});
  EXPECT_TRUE(stage.await_write(primary, seconds{5}));
  EXPECT_THAT(primary.node().doctor_text(primary.now()), testing::HasSubstr("kSyncRecoveryTimeout"));
  stage.finish();
}

}  // namespace skein::sim
