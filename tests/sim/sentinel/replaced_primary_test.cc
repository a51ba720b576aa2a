// Sentinels tell a primary that they replaced from a manually promoted replica, and an empty server from one
// with data.
#include <gtest/gtest.h>

#include <algorithm>

#include "failover_scenarios.h"
#include "world.h"

namespace skein::sim {
namespace {

void isolate(SentinelWorld& world, std::size_t server) {
  for (std::size_t other = 0; other < world.machines(); ++other) world.cut(server, other, true);
}

void expect_primary(SentinelWorld& world, std::size_t server) {
  EXPECT_EQ(world.run_until_agreed(seconds{120}), std::nullopt) << world.last_lines();
  EXPECT_EQ(world.primary(), server) << world.last_lines();
}

TEST(ReplacedPrimary, IsDemotedByRestartedSentinels) {
  SentinelWorld world(1, {.servers = 2});
  world.run_for(seconds{90});
  isolate(world, 0);
  world.run_for(seconds{20});
  ASSERT_EQ(world.primary(), 1U);
  // After its restart, the new primary reports no replication ID that the old one has.
  for (std::size_t machine = 1; machine < world.machines(); ++machine) {
    world.kill(machine);
    world.start(machine);
  }
  world.mend_all();
  expect_primary(world, 1);
}

TEST(ReplacedPrimary, IsProtectedIfItWasPromotedManuallyWhileTheSentinelsWereDown) {
  SentinelWorld world(1, {.servers = 2});
  world.run_for(seconds{30});
  isolate(world, 0);
  world.run_for(seconds{20});
  for (std::size_t machine = world.servers(); machine < world.machines(); ++machine) world.kill(machine);
  world.mend_all();
  world.decide(0, 1);
  world.run_for(seconds{10});
  world.kill(1);
  world.promote_by_hand(0);
  world.run_for(seconds{10});
  for (std::size_t machine = 1; machine < world.machines(); ++machine) world.start(machine);
  world.run_for(seconds{60});
  EXPECT_EQ(world.broken(), "");
  EXPECT_TRUE(world.server(0).is_primary());
}

TEST(ReplacedPrimary, IsRecognizedByTheLeaderThatHadJustPromotedIt) {
  SentinelWorld world(1, {.failover_timeout = seconds{60}});
  world.run_for(seconds{30});
  // The other replica cannot sync, so the first leader keeps waiting for it.
  world.cut(1, 2, true);
  world.kill(0);
  const auto leader = world.run_until_step(sentinel::FailoverStep::kReconfigureReplicas, seconds{30});
  ASSERT_TRUE(leader);
  world.run_for(seconds{6});  // The voters refuse other candidates for 5 s.
  const std::size_t first = world.primary();
  const std::size_t second = 3 - first;
  isolate(world, first);
  ASSERT_TRUE(world.run_until([&] { return world.primary() == second; }, seconds{50})) << world.last_lines();
  world.run_for(seconds{5});
  for (std::size_t machine = world.servers(); machine < world.machines(); ++machine) {
    if (machine != leader) world.kill(machine);
  }
  world.mend_all();
  expect_primary(world, second);
}

// Server 0 has the data and is down. Its successor has restarted empty, and the Sentinels have seen that.
void empty_the_successor(SentinelWorld& world) {
  world.run_for(seconds{30});
  world.kill(0);
  world.run_for(seconds{20});
  world.kill(1);
  world.server(1).has_clients = false;
  world.start(1, Server::Left::kNothing);
  world.run_for(seconds{3});
}

TEST(ReplacedPrimary, ReturnsToItsRoleIfItsSuccessorIsEmpty) {
  SentinelWorld world(1, {.servers = 2});
  empty_the_successor(world);
  world.start(0);
  expect_primary(world, 0);
}

TEST(ReplacedPrimary, IsDemotedOnceItsEmptySuccessorHasAcceptedWrites) {
  SentinelWorld world(1, {.servers = 2});
  empty_the_successor(world);
  world.server(1).has_clients = true;
  world.start(0);
  expect_primary(world, 1);
}

// The Sentinels restart together with the successor, so none of them sees it lose its data.
TEST(ReplacedPrimary, LosesToAReplicaThatHasTheDataOfItsEmptySuccessor) {
  for (std::uint64_t seed = 0; seed < 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SentinelWorld world(seed, {});
    for (std::size_t server = 0; server < world.servers(); ++server)
      world.server(server).has_aof = seed / 2 % 2 == 0;
    world.server(1).priority = 1;
    world.run_for(seconds{30});
    isolate(world, 0);
    world.run_for(seconds{40});
    ASSERT_EQ(world.primary(), 1U);
    for (const std::size_t machine : {1U, 3U, 4U, 5U}) world.kill(machine);
    if (seed % 2 == 0) {
      world.server(0).write();  // An AOF that ends with a write does not restore the replication ID.
      world.kill(0);
      world.start(0);
    }
    world.mend_all();
    world.run_for(seconds{10});
    world.server(1).has_clients = seed / 4 % 2 == 0;
    world.start(1, Server::Left::kNothing);
    for (const std::size_t sentinel : {3U, 4U, 5U}) world.start(sentinel);
    world.run_for(seconds{40});
    EXPECT_EQ(world.broken(), "");
    EXPECT_EQ(world.primary(), 2U) << world.last_lines();
    EXPECT_EQ(world.server(2).losses, 0U) << world.last_lines();
  }
}

// The Sentinels restart between two failovers, so no primary reports the first replication ID to them. Only
// the INFO of a replica has linked that ID to the later ones.
TEST(ReplacedPrimary, ReplacesAnEmptyPrimaryWhileItWaitsForItsFirstSync) {
  for (std::uint64_t seed = 0; seed < 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SentinelWorld world(seed, {});
    world.server(1).priority = 1;
    world.run_for(seconds{30});
    world.kill(0);
    world.run_for(seconds{20});
    for (const std::size_t machine : {1U, 3U, 4U, 5U}) world.kill(machine);
    for (const std::size_t sentinel : {3U, 4U, 5U}) world.start(sentinel);
    world.run_for(seconds{40});
    ASSERT_EQ(world.primary(), 2U) << world.last_lines();
    world.start(0);
    ASSERT_TRUE(world.run_until([&] { return !world.server(0).is_primary(); }, seconds{30}));
    world.run_for(seconds{2});
    world.kill(2);
    world.start(2, Server::Left::kNothing);
    world.run_for(seconds{40});
    EXPECT_EQ(world.broken(), "");
    EXPECT_EQ(world.primary(), 0U) << world.last_lines();
  }
}

// The replaced primary has lost the replication ID that the Sentinels have saved, so they cannot recognize
// it.
TEST(ReplacedPrimary, DoesNotHideTheLossOfItsSuccessorIfItRestartsEmptyToo) {
  for (std::uint64_t seed = 0; seed < 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SentinelWorld world(seed, {});
    world.server(1).priority = 1;
    world.run_for(seconds{30});
    world.kill(0);
    world.run_for(seconds{40});
    ASSERT_EQ(world.primary(), 1U);
    for (const std::size_t machine : {1U, 3U, 4U, 5U}) world.kill(machine);
    world.run_for(seconds{10});
    for (const std::size_t server : {0U, 1U}) {
      world.server(server).has_clients = false;
      world.start(server, Server::Left::kNothing);
    }
    for (const std::size_t sentinel : {3U, 4U, 5U}) world.start(sentinel);
    world.run_for(seconds{40});
    EXPECT_EQ(world.broken(), "");
    EXPECT_EQ(world.primary(), 2U) << world.last_lines();
    EXPECT_EQ(world.server(2).losses, 0U) << world.last_lines();
  }
}

// After a power failure, the replaced primary boots 70 s before its successor, which restarts empty.
// The Sentinels report two primaries, and then promote the third server. Returns the replaced primary.
std::size_t fail_over_with_two_primaries(SentinelWorld& world) {
  const std::size_t successor = (world.primary() + 1) % 3;
  const std::size_t third = (successor + 1) % 3;
  world.server(successor).priority = 1;
  world.run_for(seconds{30});
  const std::size_t replaced = fail_over_and_cut_power(world);
  world.start(replaced);
  world.server(replaced).write();
  world.run_for(seconds{70});
  world.start(successor, Server::Left::kNothing);
  world.server(successor).write();
  world.start(third);
  for (const std::size_t sentinel : {3U, 4U, 5U}) world.start(sentinel);
  world.run_for(seconds{40});
  world.kill(successor);
  EXPECT_TRUE(world.run_until([&] { return world.primary() == third; }, seconds{120})) << world.last_lines();
  world.start(successor);
  world.run_for(seconds{60});
  return replaced;
}

TEST(ReplacedPrimary, StaysProtectedWhenTheSuccessorThatLostDataIsReplaced) {
  SentinelWorld world(1, {});
  const std::size_t replaced = fail_over_with_two_primaries(world);
  EXPECT_EQ(world.broken(), "");
  EXPECT_TRUE(world.server(replaced).is_primary()) << world.last_lines();
  EXPECT_FALSE(world.losses().has_all_writes(world.primary(), replaced));
  EXPECT_EQ(std::ranges::count(world.findings(0), "kTwoPrimaries"), 1) << world.last_lines();
  world.decide(replaced, 2);
  expect_primary(world, 2);
}

TEST(EmptyPrimary, YieldsToAManualPromotionAfterLoadingAnEmptySnapshot) {
  SentinelWorld world(1, {.servers = 2});
  world.run_for(seconds{30});
  promote_after_site_loss(world);
  world.server(0).has_clients = false;
  world.start(0, Server::Left::kNothing);
  world.kill(0);
  for (const std::size_t lost : {0U, 2U, 3U}) world.start(lost);
  expect_primary(world, 1);
}

// The promoted replica shares no replication ID with the primary, so no hello messages pass through it.
TEST(EmptyPrimary, LeavesAManuallyPromotedReplicaConnected) {
  SentinelWorld world(1, {.servers = 2});
  world.run_for(seconds{30});
  for (const std::size_t lost : {0U, 2U, 3U, 4U}) world.kill(lost);
  world.promote_by_hand(1);
  world.run_for(seconds{90});
  world.start(0, Server::Left::kNothing);
  world.start(2);
  world.run_for(seconds{5});
  const auto is_disconnected = [&] { return !world.shard(2).replicas.at(0)->link->is_open(); };
  EXPECT_FALSE(world.run_until(is_disconnected, seconds{60}));
  EXPECT_TRUE(world.fail_over(0));
}

TEST(EmptyPrimary, DoesNotMakeItsEmptyReplicaEligibleUnderTheNextPrimary) {
  SentinelWorld world(1, {});
  world.kill(0);
  world.server(0).has_clients = false;
  world.start(0, Server::Left::kNothing);
  world.run_for(seconds{30});
  world.cut(1, 2, true);
  world.kill(0);
  world.run_for(seconds{14});
  const std::size_t with_data = world.primary();
  ASSERT_FALSE(world.server(with_data).is_empty());
  world.kill(with_data);
  world.run_for(seconds{10});
  EXPECT_EQ(world.broken(), "");
  EXPECT_EQ(world.primary(), with_data);
  world.start(with_data);
  world.mend_all();
  expect_primary(world, with_data);
}

TEST(EmptyPrimary, StopsCountingAsDownWhenItsReplicaLosesTheDataToo) {
  SentinelWorld world(1, {.servers = 2, .quorum = 3});
  world.run_for(seconds{30});
  world.kill(4);
  world.kill(0);
  world.start(0, Server::Left::kNothing);
  const auto is_down = [&] { return world.shard(2).primary->is_down; };
  ASSERT_TRUE(world.run_until(is_down, seconds{3}));
  world.kill(1);
  world.start(1, Server::Left::kNothing);
  EXPECT_TRUE(world.run_until([&] { return !is_down(); }, seconds{3})) << world.last_lines();
}

}  // namespace
}  // namespace skein::sim
