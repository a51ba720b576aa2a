#include "shutdown/shutdown_replicas.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein {
namespace {

using LastReplica = ShutdownReplicas::Replica;

LastReplica at_offset(std::int64_t offset, std::int64_t lag = 0) {
  return {.ip = "10.0.0.1",
          .port = 1,
          .state = "online",
          .offset = ReplOffset{offset},
          .lag_seconds = lag,
          .has_data_set = true};
}
LastReplica in_first_sync() {
  return {.ip = "10.0.0.2", .port = 2, .state = "wait_bgsave", .offset = ReplOffset{100}};
}
ShutdownReplicas of_primary(std::vector<LastReplica> replicas, bool has_keys = true) {
  return {std::move(replicas), ReplOffset{100}, has_keys};
}

TEST(ShutdownReplicas, AReplicaLacksDataBelowTheLastOffset) {
  EXPECT_TRUE(of_primary({at_offset(100), at_offset(99)}).any_lags());
  EXPECT_FALSE(of_primary({at_offset(100), at_offset(137)}).any_lags());
  EXPECT_FALSE(of_primary({}).any_lags());
}

TEST(ShutdownReplicas, WithoutADataSetItsOffsetMeansNothingUnlessThePrimaryIsEmpty) {
  EXPECT_TRUE(of_primary({in_first_sync()}).any_lags());
  EXPECT_FALSE(of_primary({in_first_sync()}, false).any_lags());
  EXPECT_FALSE(of_primary({}, false).has_everything(in_first_sync()));
  EXPECT_EQ(of_primary({in_first_sync(), at_offset(1)}).count_unsynced(), 1U);
}

TEST(ShutdownReplicas, OnlyOneThatWasHeardLatelyCanCatchUp) {
  EXPECT_TRUE(of_primary({at_offset(1, 2)}).any_can_catch_up());
  EXPECT_FALSE(of_primary({at_offset(100, 3), in_first_sync()}).any_can_catch_up());
}

TEST(ShutdownReplicas, ASentinelMayChooseWhenNoReplicaThatAnswersIsBehind) {
  EXPECT_TRUE(of_primary({at_offset(100)}).is_failover_safe());
  EXPECT_FALSE(of_primary({at_offset(100), at_offset(99)}).is_failover_safe());
  EXPECT_TRUE(of_primary({at_offset(100), at_offset(99, 3)}).is_failover_safe());
  EXPECT_FALSE(of_primary({at_offset(99, 3)}).is_failover_safe());
}

TEST(ShutdownReplicas, EachThatLacksDataGetsALine) {
  EXPECT_THAT(
      of_primary({at_offset(100), at_offset(60, 1), in_first_sync()}).warnings(),
      testing::ElementsAre(
          "Lagging replica 10.0.0.1:1 reported offset 40 behind master, lag=1, state=online.",
          "Replica 10.0.0.2:2 has not completed its full sync, state=wait_bgsave: do not promote it."));
}

}  // namespace
}  // namespace skein
