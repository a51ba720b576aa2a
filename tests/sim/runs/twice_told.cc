#include "twice_told.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "slot_moves.h"
#include "stage.h"

namespace skein::sim {

using namespace std::chrono_literals;

bool elects_with_the_vote_of_the_replaced(std::uint64_t seed) {
  const auto timeout = timeout_of(seed);
  Stage stage(seed, {.primaries = 3, .node_timeout = timeout});
  const auto apart = [&](std::vector<std::uint32_t> ones, std::vector<std::uint32_t> others) {
    for (const auto one : ones) {
      for (const auto other : others) stage.sim.cut(HostId{one}, HostId{other});
    }
  };
  apart({2, 3}, {0, 1, 4, 5});
  EXPECT_TRUE(stage.await_writes_elsewhere(2, stage.sim.host(HostId{2}), 2 * timeout + 2500ms))
      << "seed " << seed;
  // Until its vote is good again.
  stage.sim.run_for(timeout + 1s);
  apart({0, 5}, {1, 4});
  stage.sim.run_for(timeout + 500ms);
  for (const std::uint32_t host : {1u, 4u}) {
    stage.sim.network().mend(stage.sim.host(HostId{3}).machine(), stage.sim.host(HostId{host}).machine());
    stage.sim.network().mend(stage.sim.host(HostId{host}).machine(), stage.sim.host(HostId{3}).machine());
  }
  stage.sim.run_for(2 * timeout + 3s);
  if (stage.sim.host(HostId{3}).node().topology().self().is_primary()) {
    static_cast<void>(stage.sim.take_violation());  // what comes of it is not the question
    return true;
  }
  stage.end();
  return false;
}

bool writes_beside_an_unheard_heir(std::uint64_t seed) {
  const auto timeout = timeout_of(seed);
  Stage stage(seed, {.primaries = 3, .node_timeout = timeout});
  Host& heir = stage.sim.host(HostId{3});
  stage.sim.host(HostId{0}).kill();
  stage.sim.host(HostId{1}).after_next_vote([&stage] {
    for (const std::uint32_t other : {0u, 1u, 2u, 4u, 5u}) stage.sim.cut_one_way(HostId{3}, HostId{other});
  });
  const auto has_won = [&] { return heir.node().topology().self().is_primary(); };
  EXPECT_TRUE(stage.sim.run_until(has_won, 2 * timeout + 2500ms, kStep)) << "seed " << seed;
  stage.sim.run_for(100ms);  // its claim is saved
  for (const auto& host : stage.sim.hosts()) host->lose_power();
  for (const std::uint32_t other : {0u, 1u, 2u, 4u, 5u}) {
    stage.sim.network().mend(heir.machine(), stage.sim.host(HostId{other}).machine());
    stage.sim.host(HostId{other}).start();
  }
  stage.sim.run_for(2700ms);  // Host 0 first waits 2 s to compare its data with that of host 3.
  if (stage.sim.violation()) return stage.sim.take_violation().has_value();
  heir.start();
  stage.end();
  return false;
}

bool serves_empty_beside_its_data(std::uint64_t seed) {
  constexpr milliseconds kTimeout = 1s;
  Stage stage(seed, {.primaries = 3, .node_timeout = kTimeout});
  EXPECT_TRUE(stage.clients.put_to_rest(20)) << "seed " << seed;
  stage.sim.run_for(3s);
  for (const std::uint32_t voter : {1u, 2u}) stage.sim.cut(HostId{3}, HostId{voter});
  Host& primary = stage.sim.host(HostId{0});
  primary.kill();
  stage.sim.run_for(200ms);
  primary.lose_data();
  primary.start();
  stage.sim.run_for(30 * kTimeout);
  return stage.sim.take_violation() || !primary.node().recovery.is_holding_back();
}

namespace {

// The primary of shard 0, and others by chance but none of its replicas.
std::vector<HostId> draw_side(Stage& stage) {
  const ClusterShape& shape = stage.cluster.shape();
  const auto heirs = stage.cluster.replicas(Shard{0});
  std::vector<HostId> side{HostId{0}};
  for (std::uint32_t host = 1; host < shape.nodes(); ++host) {
    if (std::find(heirs.begin(), heirs.end(), HostId{host}) != heirs.end()) continue;
    if (stage.sim.random().one_in(host < shape.primaries ? 2 : 4)) side.push_back(HostId{host});
  }
  return side;
}

}  // namespace

SeedRun split_amid_an_election(std::uint64_t seed, bool fails_test) {
  constexpr milliseconds kTimeout = 1s;
  Stage stage(seed, {.primaries = static_cast<std::uint32_t>(3 + seed % 3),
                     .replicas_each = static_cast<std::uint32_t>(1 + seed % 2),
                     .node_timeout = kTimeout});
  Sim& sim = stage.sim;
  sim.count_misses();
  Random& random = sim.random();
  const std::vector<HostId> side = draw_side(stage);
  const HostId first = stage.cluster.replicas(Shard{0}).front();
  const Epoch before = sim.host(first).node().current_epoch();
  const auto any = [&](auto&& is_so) {
    return std::any_of(sim.hosts().begin(), sim.hosts().end(),
                       [&](const auto& host) { return is_so(*host); });
  };
  sim.cut_off(HostId{0});
  // Until a vote is given, or a replica has won; its claim waits for its disk then.
  const bool until_won = !random.one_in(4);
  const auto is_time = [&](const Host& host) {
    const ClusterNode& node = host.node();
    return (until_won ? node.topology().self().config_epoch : node.last_vote_epoch()) > before;
  };
  EXPECT_TRUE(sim.run_until([&] { return any(is_time); }, 10 * kTimeout, 200us)) << "seed " << seed;
  sim.run_for(draw_between(random, 0ms, 6ms));
  sim.network().mend_all();
  sim.cut_apart(side);
  sim.run_for(draw_between(random, 0s, 6 * kTimeout));
  for (const HostId host : side) {
    if (!random.one_in(3)) continue;
    sim.host(host).lose_power();
    if (random.one_in(3)) sim.host(host).lose_data();
    sim.host(host).start();
  }
  sim.run_for(8 * kTimeout);
  if (!sim.violation()) stage.end();
  return summarize_run(sim, fails_test);
}

namespace {

void strike_end(Sim& sim, Host& end, EndFault fault) {
  switch (fault) {
    case EndFault::kKill: return end.kill();
    case EndFault::kPause: return end.pause();
    case EndFault::kStop: return end.shut_down();
    case EndFault::kFailover: break;
  }
  for (const auto& host : sim.hosts()) {
    if (!host->is_running()) continue;
    const Topology& topology = host->node().topology();
    const NodeIndex primary = topology.self().primary;
    if (!primary.is_none() && topology.node(primary).id == end.node().id())
      static_cast<void>(host->fail_over(""));
  }
}

}  // namespace

Tally move_slots_in_trouble(std::uint64_t seed, std::span<const EndFault> faults, bool fails_test) {
  Stage stage(seed, {.primaries = 3, .replicas_each = 1, .node_timeout = 1s});
  if (std::ranges::count(faults, EndFault::kKill) > 0) stage.sim.count_misses();
  SlotMoves moves(stage.sim, seed + 2);
  Random& random = stage.sim.random();
  std::vector<Slot> slots;
  for (std::uint32_t shard = 0; shard < 3; ++shard) {
    for (std::uint16_t i = 1; i <= 3; ++i) {
      slots.push_back(Slot{static_cast<std::uint16_t>(stage.slot(shard).value + i)});
    }
  }
  Clients resting(stage.sim, seed + 3, slots);
  EXPECT_TRUE(resting.put_to_rest(20)) << "seed " << seed;
  Clients moving(stage.sim, seed + 4, slots);
  moving.start(6, 10ms, 50ms);
  stage.sim.run_for(1s);
  for (int round = 0; round < 3; ++round) {
    const auto shard = static_cast<std::uint32_t>(random.below(3));
    const Slot slot = slots[shard * 3 + static_cast<std::size_t>(round)];
    const HostId from = stage.sim.find_owner(slot);
    const HostId to =
        stage.sim.find_owner(stage.slot((shard + 1 + static_cast<std::uint32_t>(random.below(2))) % 3));
    if (from == to || from == kNobody || to == kNobody) continue;
    moves.begin(slot, from, to);
    stage.sim.run_for(draw_between(random, 0ms, 600ms));
    for (const HostId end : {from, to}) {
      Host& victim = stage.sim.host(end);
      if (random.one_in(3) || !victim.is_running()) continue;
      strike_end(stage.sim, victim, faults[random.below(faults.size())]);
    }
    stage.sim.run_for(draw_between(random, 500ms, 4s));
    stage.sim.heal();
    stage.sim.run_for(draw_between(random, 500ms, 6s));
  }
  stage.sim.heal();
  stage.clients.stop();
  moving.stop();
  stage.sim.run_for(2s);  // the repair begins with the owner: a write on its way would hide what has moved
  for (int attempt = 0; attempt < 10; ++attempt) {
    stage.sim.run_until([&] { return moves.under_way() == 0; }, 10s);
    stage.sim.run_until([&] { return !find_disagreement(stage.sim.hosts(), Agreement::kHealth); }, 5s);
    if (moves.fix()) break;
  }
  EXPECT_TRUE(stage.sim.await(Agreement::kHealth, 60s)) << "seed " << seed;
  stage.sim.await_data(20s);
  if (!fails_test) static_cast<void>(stage.sim.take_violation());
  return stage.sim.journal().tally();
}

}  // namespace skein::sim
