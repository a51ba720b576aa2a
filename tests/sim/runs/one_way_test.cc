// Network failures in one direction: each shard keeps taking writes, or fails over within three node
// timeouts.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "seed_run.h"
#include "stage.h"

namespace skein::sim::one_way {

using Firewall = Network::Firewall;

ClusterShape shape_of(std::uint64_t seed) {
  // With twelve primaries, each pings only some of the others for its lease.
  const std::uint32_t primaries = seed % 16 == 8 ? 12 : 3 + static_cast<std::uint32_t>(seed % 3);
  return {.primaries = primaries,
          .replicas_each = 1,
          .node_timeout = timeout_of(seed),
          .marks_packets = seed % 5 != 0};
}

// Runs for six node timeouts, and returns the longest time in which some shard acknowledged no write.
nanoseconds longest_outage(Stage& stage) {
  Sim& sim = stage.sim;
  nanoseconds longest{0};
  const auto measure = [&] {
    for (std::uint32_t shard = 0; shard < stage.cluster.shape().primaries; ++shard) {
      const auto last = sim.data().last_acknowledgement(*sim.data().last_writer(stage.slot(shard)));
      longest = std::max(longest, sim.queue().now() - last.value_or(WorldTime{}));
    }
    return false;
  };
  sim.run_until(measure, 6 * stage.cluster.shape().node_timeout, milliseconds{20});
  return longest;
}

void block_all(Sim& sim, HostId victim, bool outbound, Firewall rule) {
  const MachineId own = sim.host(victim).machine();
  for (const auto& peer : sim.hosts())
    sim.network().block_connections(outbound ? own : peer->machine(), outbound ? peer->machine() : own, rule);
}

// Blocks each pair of nodes in a direction of its own, which includes cycles.
void block_every_pair(Sim& sim, Firewall rule) {
  for (const auto& a : sim.hosts()) {
    for (const auto& b : sim.hosts()) {
      if (a->id() >= b->id()) continue;
      const bool forward = sim.random().one_in(2);
      sim.network().block_connections((forward ? a : b)->machine(), (forward ? b : a)->machine(), rule);
    }
  }
}

TEST(OneWay, BlockedConnectionsStopNoShard) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    SCOPED_TRACE(seed);
    Stage stage(seed, shape_of(seed));
    Sim& sim = stage.sim;
    const milliseconds timeout = timeout_of(seed);
    const auto primaries = stage.cluster.primaries();
    const Firewall rule = sim.random().one_in(2) ? Firewall::kDrop : Firewall::kReject;
    const std::uint64_t pattern = seed % 7 % 3;
    pattern == 0 ? block_every_pair(sim, rule) : block_all(sim, HostId{0}, pattern == 1, rule);
    EXPECT_LT(longest_outage(stage), timeout);
    EXPECT_EQ(stage.cluster.primaries(), primaries);

    stage.end();
    EXPECT_EQ(sim.data().count_lost_writes(), 0U);
    const auto uses_own_links = [](const auto& host) {
      return host->node().views.count_inbound_only_peers() == 0;
    };
    EXPECT_TRUE(sim.run_until([&] { return std::ranges::all_of(sim.hosts(), uses_own_links); }, 2 * timeout));
  }
}

TEST(OneWay, APrimaryThatCannotSendOrCannotReceiveIsReplaced) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    SCOPED_TRACE(seed);
    Stage stage(seed, shape_of(seed));
    const bool outbound = stage.sim.random().one_in(2);
    for (const auto& peer : stage.sim.hosts())
      outbound ? stage.sim.cut_one_way(HostId{0}, peer->id()) : stage.sim.cut_one_way(peer->id(), HostId{0});
    EXPECT_LT(longest_outage(stage), 3 * timeout_of(seed));
    EXPECT_NE(stage.cluster.primary(Shard{0}), HostId{0});
    stage.end();
  }
}

TEST(OneWay, APrimaryThatCannotConnectStillRestartsVotesAndHandsOver) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    SCOPED_TRACE(seed);
    constexpr milliseconds kTimeout{2000};
    Stage stage(seed, {.node_timeout = kTimeout});
    Host& blocked = stage.sim.host(HostId{0});
    block_all(stage.sim, blocked.id(), true, seed % 2 == 0 ? Firewall::kDrop : Firewall::kReject);
    blocked.kill();
    blocked.start();
    EXPECT_LT(longest_outage(stage), 3 * kTimeout);
    // The election needs the vote of the blocked node.
    stage.sim.host(HostId{1}).kill();
    EXPECT_LT(longest_outage(stage), 3 * kTimeout);
    blocked.shut_down();
    EXPECT_TRUE(stage.await_writes_elsewhere(0, blocked, kTimeout / 2));
    stage.sim.run_for(seconds{1});
    stage.end();
  }
}

TEST(OneWay, AReplicaThatAcceptsConnectionsIsPreferred) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    Stage stage(seed, {.replicas_each = 2});
    block_all(stage.sim, HostId{3}, false, Firewall::kReject);
    stage.sim.run_for(seconds{3});
    stage.sim.host(HostId{0}).kill();
    EXPECT_TRUE(stage.await_writes_elsewhere(0, stage.sim.host(HostId{0}), seconds{6})) << "seed " << seed;
    EXPECT_EQ(stage.cluster.primary(Shard{0}), HostId{6}) << "seed " << seed;
  }
}

TEST(OneWay, NoRuleIsBrokenAmongOtherFaults) {
  run_seeds(2 * kRuns, [](Seed seed) { return run_seed(seed, true, Trouble::Mixture::kFirewalls); });
}

}  // namespace skein::sim::one_way
