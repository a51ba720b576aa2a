// Clusters in which several primaries lose their data at once, or all machines their power: what one living
// member of a shard still has is not lost.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "seed_run.h"
#include "stage.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kLostDataSeeds = 20;  // Fewer seeds contain too few restarts without data.
#else
constexpr std::uint64_t kLostDataSeeds = 50;
#endif
constexpr KeyNumber kKeysAtRest = 10;
// Until all that was written is on the disks and with the replicas; see Host.
constexpr nanoseconds kUntilSaved = 3s;

ClusterShape draw_shape(Random& random) {
  constexpr milliseconds kTimeouts[] = {1s, 2s, 2s, 5s};
  ClusterShape shape{.primaries = static_cast<std::uint32_t>(1 + random.below(5)),
                     .replicas_each = static_cast<std::uint32_t>(1 + random.below(2)),
                     .node_timeout = kTimeouts[random.below(4)],
                     .gives_epochs = !random.one_in(4),
                     .marks_packets = !random.one_in(8)};
  // Replicas that may not take over give their data back, among those who know how.
  if (shape.marks_packets) shape.elections = !random.one_in(4);
  return shape;
}

void restart(Sim& sim, Host& host, bool without_data, nanoseconds delay) {
  if (without_data) host.lose_data();
  sim.queue().after(delay, [&host] { host.start(); });
}

// Primaries by chance, two at least where there are so many, are killed and come back with nothing.
void empty_primaries(Sim& sim, const Cluster& cluster, Random& random) {
  auto primaries = cluster.primaries();
  const auto timeout = cluster.shape().node_timeout;
  std::size_t count = std::min<std::size_t>(primaries.size(), 2);
  count += random.below(primaries.size() - count + 1);
  const nanoseconds longest = random.one_in(2) ? timeout / 2 : 4 * timeout;
  for (; count > 0; --count) {
    const auto chosen = static_cast<std::ptrdiff_t>(random.below(primaries.size()));
    Host& victim = sim.host(primaries[static_cast<std::size_t>(chosen)]);
    primaries.erase(primaries.begin() + chosen);
    victim.kill();
    restart(sim, victim, true, draw_between(random, 50ms, longest));
  }
}

// All machines lose their power, and some their disks, but never all of a shard.
void cut_power(Sim& sim, const Cluster& cluster, Random& random) {
  std::vector<std::vector<HostId>> shards;
  for (std::uint32_t shard = 0; shard < cluster.shape().primaries; ++shard) {
    shards.push_back(cluster.replicas(Shard{shard}));
    shards.back().push_back(cluster.primary(Shard{shard}));
  }
  for (const auto& host : sim.hosts()) host->lose_power();
  for (const auto& shard : shards) {
    const std::size_t keeps = random.below(shard.size());
    for (std::size_t i = 0; i < shard.size(); ++i) {
      const bool without_data = i != keeps && random.one_in(2);
      restart(sim, sim.host(shard[i]), without_data,
              draw_between(random, 50ms, cluster.shape().node_timeout));
    }
  }
}

TEST(LostData, WhatOneMemberHasIsNotLost) {
  nanoseconds slowest{0};
  run_seeds(kLostDataSeeds, [&](Seed seed) {
    Random random(seed.value * 2 + 1);
    Stage stage(seed.value, draw_shape(random));
    stage.sim.count_misses(!stage.cluster.shape().marks_packets);
    EXPECT_TRUE(stage.clients.put_to_rest(kKeysAtRest)) << "seed " << seed.value;
    for (int round = 0; round < 2; ++round) {
      stage.sim.run_for(kUntilSaved);
      random.one_in(3) ? cut_power(stage.sim, stage.cluster, random)
                       : empty_primaries(stage.sim, stage.cluster, random);
      const auto began = stage.sim.elapsed();
      stage.sim.await(Agreement::kHealth, 90s);
      slowest = std::max(slowest, stage.sim.elapsed() - began);
    }
    stage.end();
    return SeedRun{stage.cluster.shape().nodes(), stage.sim.elapsed(), stage.sim.journal().tally(),
                   stage.sim.violation()};
  });
  fmt::print("All nodes agree again after {:.1f} s at worst\n", in_seconds(slowest));
}

// The same amid other failures.
TEST(LostData, EveryLossHasADocumentedCause) {
  const auto sum =
      run_seeds(kLostDataSeeds, [](Seed seed) { return run_seed(seed, true, Trouble::Mixture::kLostData); });
  if (!sum) return;
  EXPECT_GE(sum->count(FaultKind::kEmptyPrimaries), sum->seeds / 2);
}

// One node of a manually created cluster keeps config epoch 0. After it has handed over and exited, it
// resembles a new node until it is marked FAIL.
TEST(LostData, AnEmptyPrimaryWaitsForAPredecessorWithEpochZero) {
  int handovers = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    Stage stage(seed, {.node_timeout = 5s, .gives_epochs = false});
    for (std::uint32_t shard = 0; shard < stage.cluster.shape().primaries; ++shard) {
      Host& predecessor = stage.sim.host(stage.cluster.primary(Shard{shard}));
      if (predecessor.node().topology().self().config_epoch != Epoch{}) continue;
      Host& successor = stage.sim.host(stage.cluster.replicas(Shard{shard}).front());
      ASSERT_TRUE(stage.clients.put_to_rest(kKeysAtRest));
      stage.sim.run_for(kUntilSaved);
      predecessor.shut_down();
      ASSERT_TRUE(stage.await_writes_elsewhere(shard, predecessor, 2s));
      stage.sim.run_for(200ms);
      successor.kill();
      restart(stage.sim, successor, true, 100ms);
      restart(stage.sim, predecessor, false, 4s);
      stage.sim.run_for(5s);
      stage.end();
      EXPECT_GE(successor.data().data().total_keys(), kKeysAtRest);
      EXPECT_EQ(stage.sim.violation(), std::nullopt) << "seed " << seed;
      ++handovers;
      break;
    }
  }
  EXPECT_GT(handovers, 0);
}

}  // namespace

}  // namespace skein::sim
