// Failovers during which the primary returns or the leader crashes.
#include <gtest/gtest.h>

#include <functional>
#include <optional>

#include "world.h"

namespace skein::sim {
namespace {

using sentinel::FailoverStep;

void cut_from_sentinels(SentinelWorld& world, std::size_t server, bool is_cut) {
  for (std::size_t machine = world.servers(); machine < world.machines(); ++machine)
    world.cut(server, machine, is_cut);
}

// Server 1 is the primary, 0 is a stale former primary, and 2 is ahead of 0 but has long been disconnected.
// The primary answers the leader once more during the election. Returns the leader just before it selects a
// replica, or nullopt if it does not consider the primary up then, which depends on the seed.
std::optional<std::size_t> elect_while_primary_is_back(SentinelWorld& world) {
  world.server(1).priority = 1;
  world.run_for(seconds{30});
  world.kill(0);
  world.run_for(seconds{20});
  world.cut(1, 2, true);
  world.run_for(seconds{60});
  cut_from_sentinels(world, 1, true);
  world.start(0);
  const auto leader = world.run_until_step(FailoverStep::kWaitStart, seconds{10});
  if (!leader) return std::nullopt;
  const sentinel::Shard& shard = world.shard(*leader);
  world.pause(*leader == 3 ? 4 : 3, milliseconds{1500});  // The election needs this vote.
  world.cut(1, *leader, false);
  if (!world.run_until([&] { return !shard.primary->is_down; }, seconds{1})) return std::nullopt;
  world.cut(1, *leader, true);
  world.run_until([&] { return shard.step == FailoverStep::kSelectReplica; }, seconds{2});
  return shard.step == FailoverStep::kSelectReplica && !shard.primary->is_down ? leader : std::nullopt;
}

void expect_best_replica_after(const std::function<void(SentinelWorld&, std::size_t leader)>& fault) {
  int elections = 0;
  for (std::uint64_t seed = 0; seed < 40 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SentinelWorld world(seed, {.quorum = 3});
    const auto leader = elect_while_primary_is_back(world);
    if (!leader) continue;
    ++elections;
    fault(world, *leader);
    world.run_for(seconds{60});
    EXPECT_EQ(world.broken(), "");
    EXPECT_EQ(world.primary(), 2U) << world.last_lines();
  }
  EXPECT_GE(elections, 5);
}

TEST(ReturningPrimary, DoesNotLetAStaleServerWinIfItCrashesAgain) {
  expect_best_replica_after([](SentinelWorld& world, std::size_t leader) {
    world.cut(1, leader, false);
    world.kill(1);
  });
}

// The stall is too short for TILT, but the primary counts as down again when it ends.
TEST(ReturningPrimary, DoesNotLetAStaleServerWinIfItIsDownAgainAtThePromotion) {
  expect_best_replica_after([](SentinelWorld& world, std::size_t leader) {
    world.run_until_step(FailoverStep::kSendPromotion, seconds{1});
    world.pause(leader, milliseconds{1900});
  });
}

// Runs `check` in worlds where server 1 has been promoted, but the leader has crashed before it could log
// +promoted-slave. `has_saved` says whether it has saved the promotion. All Sentinels are stopped, and the
// former primary has restarted and accepted a write.
void after_leader_crash(bool has_saved, const std::function<void(SentinelWorld&)>& check) {
  int crashes = 0;
  for (std::uint64_t seed = 0; seed < 200 && crashes < 3; ++seed) {
    SCOPED_TRACE(seed);
    SentinelWorld world(seed, {.servers = 2});
    world.run_for(seconds{20});
    world.kill(0);
    const auto leader = world.run_until_step(FailoverStep::kWaitPromotion, seconds{10});
    if (!leader) continue;
    world.let_crash(3);
    world.run_for(milliseconds{20});
    world.let_crash(0);
    if (world.runs(*leader) || world.failovers() > 0) continue;
    world.start(*leader);
    if ((world.shard(*leader).config_epoch.value > 0) != has_saved) continue;
    ++crashes;
    for (const std::size_t sentinel : {2U, 3U, 4U}) world.kill(sentinel);
    world.start(0);
    world.server(0).write();
    check(world);
  }
  EXPECT_EQ(crashes, 3);
}

TEST(CrashedLeader, HasReplacedThePrimaryIfItSavedThePromotion) {
  after_leader_crash(true, [](SentinelWorld& world) {
    for (const std::size_t sentinel : {2U, 3U, 4U}) world.start(sentinel);
    EXPECT_EQ(world.run_until_agreed(seconds{120}), std::nullopt) << world.last_lines();
    EXPECT_EQ(world.primary(), 1U);
  });
}

// The former primary is still the current one, so the checker must object to the loss of its write.
TEST(CrashedLeader, HasNotReplacedThePrimaryIfItSavedNothing) {
  after_leader_crash(false, [](SentinelWorld& world) {
    world.server(0).answer({"SLAVEOF", world.ip(1), "6379"}, 0);
    world.run_for(seconds{20});
    EXPECT_EQ(world.broken(), "lost writes: the primary 10.0.0.1 is overwritten");
  });
}

}  // namespace
}  // namespace skein::sim
