// Failback under writers: primaries end up spread across zones, and no acknowledged write is lost.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "stage.h"

namespace skein::sim::failback {

using Spread = std::vector<int>;

// Nodes 0, 1 and 2 are the primaries, in zones 0, 1 and 2. Each replica is one zone after its primary.
struct Zones : Stage {
  Zones(std::uint64_t seed, FailbackMode mode, std::uint32_t primaries = 3, std::uint32_t replicas = 1,
        milliseconds timeout = seconds{2})
      : Stage(seed, {.primaries = primaries,
                     .replicas_each = replicas,
                     .node_timeout = timeout,
                     .zones = 3,
                     .failback = mode}) {}

  [[nodiscard]] Spread spread() const {
    Spread counts(3);
    for (const HostId primary : cluster.primaries())
      ++counts[std::stoul(sim.host(primary).settings().availability_zone)];
    return counts;
  }
  bool await_spread(const Spread& wanted, nanoseconds limit) {
    return sim.run_until([&] { return spread() == wanted; }, limit);
  }
  // Shuts the node down as the server does: it hands over, and finishes writing nodes.conf.
  void stop(std::uint32_t number) {
    Host& host = sim.host(HostId{number});
    host.operate([](ClusterNode& node, Now now) {
      node.shutdown.begin_handover(now);
      return Result<void>{};
    });
    EXPECT_TRUE(sim.run_until([&] { return !host.node().topology().self().is_voter() && !host.is_saving(); },
                              seconds{2}, kStep));
    host.kill();
  }
  void restart(std::uint32_t number, nanoseconds downtime = milliseconds{300}) {
    stop(number);
    sim.run_for(downtime);
    sim.host(HostId{number}).start();
    sim.run_for(milliseconds{1500});
  }
  [[nodiscard]] std::string_view state(std::uint32_t number) const {
    return sim.host(HostId{number}).node().views.failback_state();
  }
};

TEST(Failback, RestartsInAnyOrderLeaveThePrimariesSpread) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    SCOPED_TRACE(seed);
    const std::uint32_t each = seed % 4 == 0 ? 2 : 1;
    Zones zones(seed, FailbackMode::kRestart, 3 * each, seed % 3 == 0 ? 2 : 1);
    for (int restarts = 0; restarts < 8; ++restarts)
      zones.restart(static_cast<std::uint32_t>(zones.sim.random().below(zones.sim.hosts().size())));
    EXPECT_TRUE(zones.await_spread(Spread(3, static_cast<int>(each)), seconds{30}));
    zones.end();
    EXPECT_EQ(zones.sim.data().count_lost_writes(), 0U);
  }
}

TEST(Failback, TakesTwoStepsWhereNoSingleMoveHelps) {
  Zones zones(1, FailbackMode::kRestart);
  zones.restart(1);
  zones.restart(0);
  ASSERT_EQ(zones.spread(), (Spread{0, 1, 2}));
  EXPECT_TRUE(zones.await_spread({1, 1, 1}, seconds{10}));
}

TEST(Failback, ByDefaultANodeThatWasMarkedFailStaysAReplica) {
  for (std::uint64_t seed = 1; seed <= (kRuns + 1) / 2; ++seed) {
    Zones zones(seed, FailbackMode::kRestart);
    zones.restart(0, seconds{4});
    // The node must remember that across another restart.
    zones.restart(0);
    EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{8})) << "seed " << seed;
    EXPECT_EQ(zones.state(0), "none");
  }
}

TEST(Failback, SpreadsPrimariesAcrossHostsWhenTheZonesAreEven) {
  Zones zones(1, FailbackMode::kYes);
  for (const auto& host : zones.sim.hosts()) {
    host->configure([&](NodeSettings& settings) {
      settings.host_name = "aabcbc"[host->id().value];
      settings.availability_zone = settings.host_name == "a" ? "0" : "1";
    });
  }
  EXPECT_TRUE(zones.await_spread({1, 2, 0}, seconds{70}));
  EXPECT_EQ(zones.cluster.primary(Shard{0}), HostId{3});
  EXPECT_FALSE(zones.await_spread({2, 1, 0}, seconds{70}));
}

TEST(Failback, NoMovesNoRole) {
  Zones zones(1, FailbackMode::kNo);
  zones.restart(0);
  EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{70}));
}

TEST(Failback, YesWaitsForAStableMinuteAndThenStops) {
  Zones zones(1, FailbackMode::kYes);
  zones.restart(0, seconds{4});
  EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{30}));
  // Another node's failure starts the minute again.
  zones.restart(4, seconds{4});
  EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{55}));
  EXPECT_TRUE(zones.await_spread({1, 1, 1}, seconds{10}));
  const Epoch epoch = zones.sim.host(HostId{0}).node().current_epoch();
  zones.sim.run_for(seconds{130});
  EXPECT_EQ(zones.sim.host(HostId{0}).node().current_epoch(), epoch);
  EXPECT_EQ(zones.state(3), "balanced");
}

TEST(Failback, AnOperatorsFailoverCancelsIt) {
  Zones zones(1, FailbackMode::kRestart, 3, 2);
  zones.restart(0);
  const HostId other = zones.cluster.primary(Shard{0}) == HostId{3} ? HostId{6} : HostId{3};
  ASSERT_TRUE(zones.sim.host(other).fail_over(""));
  EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{15}));
  EXPECT_EQ(zones.cluster.primary(Shard{0}), other);
}

TEST(Failback, WaitsForReplicationAndForOpenSlots) {
  Zones zones(1, FailbackMode::kRestart);
  Sim& sim = zones.sim;
  zones.stop(0);
  sim.network().cut(sim.host(HostId{0}).data().machine(), sim.host(HostId{3}).data().machine());
  sim.host(HostId{0}).start();
  EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{6}));
  EXPECT_EQ(zones.state(0), "syncing");

  const Slot slot = zones.cluster.slots(Shard{1}).second;
  ASSERT_TRUE(sim.open_slot(slot, HostId{1}, HostId{2}));
  sim.network().mend_all();
  EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{15}));
  EXPECT_EQ(zones.state(0), "waiting");
  ASSERT_TRUE(sim.give_slot(slot, HostId{1}, HostId{2}));
  EXPECT_TRUE(zones.await_spread({1, 1, 1}, seconds{10}));
}

TEST(Failback, AFailedAttemptIsRetriedAfterAMinute) {
  Zones zones(1, FailbackMode::kRestart, 3, 1, seconds{15});
  Sim& sim = zones.sim;
  // With this node timeout it takes a while until the primary has heard its replica's offset.
  sim.run_for(seconds{10});
  zones.restart(0);
  // The candidate cannot save its epoch, so it asks for no votes.
  sim.host(HostId{0}).fill_disk(true);
  ASSERT_TRUE(sim.run_until([&] { return zones.state(0) == "backoff"; }, seconds{15}));
  sim.host(HostId{0}).fill_disk(false);
  EXPECT_FALSE(zones.await_spread({1, 1, 1}, seconds{55}));
  EXPECT_GT(sim.host(HostId{3}).node().write_lease_end(), sim.host(HostId{3}).now().mono);
  EXPECT_TRUE(zones.await_spread({1, 1, 1}, seconds{15}));
}

}  // namespace skein::sim::failback
