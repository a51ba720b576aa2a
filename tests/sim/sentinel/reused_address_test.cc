// Sentinels leave an unrelated server at a former member's address alone, and still reconfigure members.
#include <gtest/gtest.h>

#include <algorithm>

#include "world.h"

namespace skein::sim {
namespace {

// Servers 0 to 2 form the shard. Server 3 is stopped, and joins as a new replica when a test starts it.
class ReusedAddress : public testing::TestWithParam<int> {
 protected:
  ReusedAddress() {
    world_.kill(3);
    world_.run_for(seconds{30});
  }

  // Stops a server, and removes `replicaof` from its configuration.
  void stop(std::size_t server) {
    world_.kill(server);
    world_.server(server).set_saved_primary("");
    world_.run_for(seconds{60});
  }
  void start_with_other_data(std::size_t server) {
    world_.start(server, Server::Left::kNothing);
    world_.server(server).write();
  }
  void restart_sentinels() {
    for (std::size_t machine = world_.servers(); machine < world_.machines(); ++machine) {
      world_.kill(machine);
      world_.start(machine);
    }
  }
  void expect_left_alone(std::size_t server) {
    world_.server(server).on_published = [](const std::string& hello) { ADD_FAILURE() << hello; };
    world_.run_for(seconds{60});
    EXPECT_TRUE(world_.server(server).is_primary()) << world_.last_lines();
    EXPECT_NE(world_.primary(), server);
    EXPECT_EQ(std::ranges::count(world_.findings(0), "kUnrelatedServer"), 1);
    world_.server(server).on_published = [](const std::string&) {};
  }
  void expect_one_shard() {
    EXPECT_EQ(world_.run_until_agreed(seconds{60}), std::nullopt) << world_.last_lines();
    EXPECT_EQ(std::ranges::count(world_.findings(0), "kUnrelatedServer"), 0);
  }

  SentinelWorld world_{static_cast<std::uint64_t>(GetParam()), {.servers = 4}};
};

TEST_P(ReusedAddress, AnUnrelatedPrimarySurvivesFailoversAndRestartsOfSentinels) {
  stop(1);
  start_with_other_data(1);
  expect_left_alone(1);
  restart_sentinels();
  expect_left_alone(1);
  world_.kill(0);
  expect_left_alone(1);
  EXPECT_EQ(world_.primary(), 2U);
  world_.kill(2);
  expect_left_alone(1);
}

TEST_P(ReusedAddress, AnUnrelatedReplicaKeepsItsPrimaryAndIsNotPromoted) {
  stop(1);
  start_with_other_data(1);
  world_.server(1).answer({"SLAVEOF", "10.9.9.9", "6379"}, 0);
  world_.server(1).priority = 1;
  world_.run_for(seconds{60});
  stop(0);
  EXPECT_EQ(world_.primary(), 2U);
  EXPECT_EQ(world_.server(1).primary_ip(), "10.9.9.9");
}

TEST_P(ReusedAddress, AReplicaOfAnotherMemberStaysAMemberWhenItIsPromoted) {
  stop(2);
  world_.kill(1);  // After a long absence, the server would be too old for a promotion.
  world_.server(1).set_saved_primary("");
  start_with_other_data(1);
  world_.server(1).answer({"SLAVEOF", "10.0.0.3", "6379"}, 0);  // server 2
  world_.kill(0);
  world_.run_for(seconds{60});
  EXPECT_EQ(world_.primary(), 1U) << world_.last_lines();
  EXPECT_EQ(std::ranges::count(world_.findings(0), "kUnrelatedServer"), 0);
}

TEST_P(ReusedAddress, ASecondAddressOfAReplicaDoesNotLockTheFormerPrimaryOut) {
  stop(0);
  world_.announce(1, true);
  world_.announce(2, true);
  world_.run_for(seconds{30});
  // A primary that restarts from an AOF has a new replication ID.
  start_with_other_data(0);
  world_.run_for(seconds{60});
  EXPECT_FALSE(world_.server(0).is_primary()) << world_.last_lines();
}

TEST_P(ReusedAddress, NothingIsDecidedWhileTheServerLoads) {
  stop(1);
  start_with_other_data(1);
  world_.server(1).set_loading(true);
  world_.run_for(seconds{60});
  world_.server(1).set_loading(false);
  expect_left_alone(1);
}

TEST_P(ReusedAddress, TheAddressOfAPrimaryThatMovedIsProtected) {
  stop(0);
  world_.server(3).set_saved_primary(world_.primary_shown());
  world_.start(3);
  world_.run_for(seconds{30});
  restart_sentinels();
  start_with_other_data(0);
  expect_left_alone(0);
}

TEST_P(ReusedAddress, ReplicaofMakesTheServerAMember) {
  stop(1);
  start_with_other_data(1);
  expect_left_alone(1);
  world_.decide(1, 0);
  expect_one_shard();
  stop(2);
  stop(0);
  EXPECT_EQ(world_.primary(), 1U);
}

TEST_P(ReusedAddress, ReplicasThatRestartAsPrimariesAreReconfigured) {
  stop(1);
  stop(2);
  world_.start(3);
  world_.run_for(seconds{30});
  world_.start(1, Server::Left::kAll);
  world_.start(2, Server::Left::kNothing);
  expect_one_shard();
}

TEST_P(ReusedAddress, AFormerPrimaryWithoutItsReplicationIdIsReconfigured) {
  stop(0);
  start_with_other_data(0);
  expect_one_shard();
  EXPECT_NE(world_.primary(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ReusedAddress, testing::Range(1, 4));

}  // namespace
}  // namespace skein::sim
