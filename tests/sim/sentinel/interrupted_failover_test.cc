// Failovers during which the leader crashes.
#include <gtest/gtest.h>

#include <functional>
#include <optional>

#include "world.h"

namespace skein::sim {
namespace {

using sentinel::FailoverStep;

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
