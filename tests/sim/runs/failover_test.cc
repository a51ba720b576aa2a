// How long failovers take, and what clients may believe meanwhile: bounds in virtual time,
// each over a row of seeds. The worst of them is printed.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <span>
#include <string>

#include "stage.h"
#include "twice_told.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// Who is to fail, how, and when.
enum class Failure { kKill, kPowerLoss, kPause, kCut };

const char* name_of(Failure how) {
  switch (how) {
    case Failure::kKill: return "a kill";
    case Failure::kPowerLoss: return "a power loss";
    case Failure::kPause: return "a pause";
    case Failure::kCut: return "a cut";
  }
  return "";
}

void strike(Sim& sim, Host& victim, Failure how) {
  switch (how) {
    case Failure::kKill: return victim.kill();
    case Failure::kPowerLoss: return victim.lose_power();
    case Failure::kPause: return victim.pause();
    case Failure::kCut: return sim.cut_off(victim.id());
  }
}

// A killed process is missed at once, as its connections break. Of one that is paused, cut off
// or without power the last ping may just have been answered: the next one leaves a third of
// the node timeout later.
nanoseconds notice_of(Failure how, milliseconds timeout) {
  return how == Failure::kKill ? timeout : timeout + timeout / 3;
}

TEST(FailoverBounds, OnePrimaryIsReplacedInTime) {
  for (const Failure how : {Failure::kKill, Failure::kPowerLoss, Failure::kPause, Failure::kCut}) {
    nanoseconds worst{-1h};
    for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
      const auto timeout = timeout_of(seed);
      Stage stage(seed, {.primaries = 3 + static_cast<std::uint32_t>(seed % 3),
                         .replicas_each = 1 + static_cast<std::uint32_t>(seed / 4 % 2),
                         .node_timeout = timeout});
      Host& victim = stage.sim.host(stage.cluster.primary(Shard{0}));
      // The wall clock jumps at the same time, here or everywhere.
      for (const auto& host : stage.sim.hosts()) {
        if (seed % 3 == 1 || (seed % 3 == 2 && host->id().value == seed % 5)) {
          host->jump_wall_clock(seed % 2 == 0 ? 1h : -1h);
        }
      }
      const auto began = stage.sim.elapsed();
      strike(stage.sim, victim, how);
      const auto limit = notice_of(how, timeout) + 800ms;
      EXPECT_TRUE(stage.await_writes_elsewhere(0, victim, limit)) << name_of(how) << ", seed " << seed;
      worst = std::max<nanoseconds>(worst, stage.sim.elapsed() - began - timeout);
    }
    fmt::print("after {} of a primary its slots are written to {:.3f} s after the node timeout at worst\n",
               name_of(how), in_seconds(worst));
  }
}

TEST(FailoverBounds, SeveralPrimariesAreReplacedInTime) {
  nanoseconds worst{-1h};
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    const auto timeout = timeout_of(seed);
    const auto primaries = 5 + static_cast<std::uint32_t>(seed % 5);
    Stage stage(seed, {.primaries = primaries,
                       .replicas_each = 1 + static_cast<std::uint32_t>(seed % 2),
                       .node_timeout = timeout});
    const std::uint32_t failing = 2 + static_cast<std::uint32_t>(seed % ((primaries - 1) / 2 - 1));
    std::vector<Host*> victims;
    for (std::uint32_t shard = 0; shard < failing; ++shard) {
      victims.push_back(&stage.sim.host(stage.cluster.primary(Shard{shard})));
    }
    const auto began = stage.sim.elapsed();
    for (Host* victim : victims) strike(stage.sim, *victim, static_cast<Failure>(seed / 4 % 3));
    const auto limit = 2 * timeout + 2500ms;
    for (std::uint32_t shard = 0; shard < failing; ++shard) {
      const auto left = limit - (stage.sim.elapsed() - began);
      EXPECT_TRUE(stage.await_writes_elsewhere(shard, *victims[shard], left))
          << "seed " << seed << " shard " << shard;
    }
    worst = std::max<nanoseconds>(worst, stage.sim.elapsed() - began - 2 * timeout);
  }
  fmt::print("after several fail at once all are replaced {:+.3f} s from twice the node timeout at worst\n",
             in_seconds(worst));
}

TEST(FailoverBounds, APrimaryWithAMinorityFallsSilent) {
  nanoseconds worst{-1h};
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    const auto timeout = timeout_of(seed);
    Stage stage(seed, {.primaries = 3 + 2 * static_cast<std::uint32_t>(seed % 2), .node_timeout = timeout});
    Host& victim = stage.sim.host(stage.cluster.primary(Shard{0}));
    std::vector<HostId> minority{victim.id()};
    if (seed % 3 == 0) minority.push_back(stage.cluster.replicas(Shard{0}).front());
    if (seed % 3 == 1) minority.push_back(stage.cluster.replicas(Shard{1}).front());
    const auto began = stage.sim.queue().now();
    stage.sim.cut_apart(minority);
    stage.sim.run_for(4 * timeout + 3s);
    const auto last = stage.sim.data().last_acknowledgement(victim);
    ASSERT_TRUE(last.has_value());
    EXPECT_LE(*last - began, timeout + 250ms) << "seed " << seed;
    worst = std::max<nanoseconds>(worst, *last - began - timeout);
    stage.end();
  }
  fmt::print(
      "a primary with a minority acknowledges its last write {:+.3f} s from the node timeout at worst\n",
      in_seconds(worst));
}

TEST(FailoverBounds, TheVoteOfOneThatWasReplacedElectsNobody) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed)
    EXPECT_FALSE(elects_with_the_vote_of_the_replaced(seed)) << "seed " << seed;
}

TEST(FailoverBounds, AfterAPowerCutNobodyWritesBesideAnHeirThatIsNotHeardYet) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed)
    EXPECT_FALSE(writes_beside_an_unheard_heir(seed)) << "seed " << seed;
}

TEST(FailoverBounds, AnEmptyPrimaryDoesNotTireOfHoldingBack) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed)
    EXPECT_FALSE(serves_empty_beside_its_data(seed)) << "seed " << seed;
}

TEST(FailoverBounds, APausedPrimaryThatWakesAcknowledgesNothing) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    const auto timeout = timeout_of(seed);
    Stage stage(seed, {.primaries = 3, .node_timeout = timeout});
    Host& victim = stage.sim.host(stage.cluster.primary(Shard{0}));
    const auto began = stage.sim.queue().now();
    victim.pause();
    const auto limit = notice_of(Failure::kPause, timeout) + 800ms;
    EXPECT_TRUE(stage.await_writes_elsewhere(0, victim, limit)) << "seed " << seed;
    stage.sim.run_for(draw_between(stage.sim.random(), 0s, timeout));
    victim.resume();
    stage.sim.run_for(2s);
    EXPECT_LE(*stage.sim.data().last_acknowledgement(victim), began) << "seed " << seed;
    stage.end();
    // What it had acknowledged had left for its replica before.
    EXPECT_EQ(stage.sim.data().count_lost_writes(), 0u) << "seed " << seed;
  }
}

TEST(FailoverBounds, AFailoverByAnOperatorLosesNothing) {
  nanoseconds worst{0};
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    Stage stage(seed, {.primaries = 3, .replicas_each = 2, .node_timeout = timeout_of(seed)});
    Host& before = stage.sim.host(stage.cluster.primary(Shard{0}));
    Host& chosen = stage.sim.host(stage.cluster.replicas(Shard{0})[seed % 2]);
    const auto began = stage.sim.elapsed();
    EXPECT_TRUE(chosen.fail_over("")) << "seed " << seed;
    EXPECT_TRUE(stage.await_writes_elsewhere(0, before, 2s)) << "seed " << seed;
    EXPECT_EQ(stage.cluster.primary(Shard{0}), chosen.id()) << "seed " << seed;
    worst = std::max(worst, stage.sim.elapsed() - began);
    stage.end();
    EXPECT_EQ(stage.sim.data().count_lost_writes(), 0u) << "seed " << seed;
  }
  fmt::print("a failover by an operator takes {:.3f} s at worst\n", in_seconds(worst));
}

TEST(FailoverBounds, TheMostAdvancedReplicaWins) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    const auto timeout = timeout_of(seed);
    Stage stage(seed, {.primaries = 3, .replicas_each = 2, .node_timeout = timeout});
    Host& victim = stage.sim.host(stage.cluster.primary(Shard{0}));
    const auto replicas = stage.cluster.replicas(Shard{0});
    const HostId ahead = replicas[seed % 2];
    const Host& behind = stage.sim.host(replicas[1 - seed % 2]);
    // Which links are hit is up to chance: often enough, all of them.
    for (int i = 0; i < 30; ++i) stage.sim.network().stall_links(behind.data().machine(), 60s);
    stage.sim.run_for(2s);
    EXPECT_LT(behind.data().data().offset(), victim.data().data().offset());
    strike(stage.sim, victim, seed % 3 == 0 ? Failure::kKill : Failure::kPowerLoss);
    EXPECT_TRUE(stage.await_writes_elsewhere(0, victim, 2 * timeout + 2500ms)) << "seed " << seed;
    EXPECT_EQ(stage.cluster.primary(Shard{0}), ahead) << "seed " << seed;
    stage.end();
  }
}

TEST(FailoverBounds, AStopHandsOverFirst) {
  nanoseconds worst{0};
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    Stage stage(seed, {.primaries = 3,
                       .replicas_each = 1 + static_cast<std::uint32_t>(seed % 2),
                       .node_timeout = timeout_of(seed)});
    Host& victim = stage.sim.host(stage.cluster.primary(Shard{0}));
    stage.sim.run_for(stage.cluster.shape().node_timeout);  // until it knows that its replica has data
    const auto began = stage.sim.elapsed();
    victim.shut_down();
    EXPECT_TRUE(stage.await_writes_elsewhere(0, victim, 1s)) << "seed " << seed;
    worst = std::max(worst, stage.sim.elapsed() - began);
    EXPECT_TRUE(stage.sim.run_until([&] { return !victim.is_up(); }, 2s)) << "seed " << seed;
    stage.sim.run_for(2s);
    stage.end();
    EXPECT_EQ(stage.sim.data().count_lost_writes(), 0u) << "seed " << seed;
  }
  fmt::print("a stop has handed over after {:.3f} s at worst\n", in_seconds(worst));
}

TEST(FailoverBounds, APrimaryThatStartsEmptyIsReplaced) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    const auto timeout = timeout_of(seed);
    Stage stage(seed, {.primaries = 3,
                       .replicas_each = 1 + static_cast<std::uint32_t>(seed % 2),
                       .node_timeout = timeout});
    EXPECT_TRUE(stage.clients.put_to_rest(10));
    Host& victim = stage.sim.host(stage.cluster.primary(Shard{0}));
    stage.sim.run_for(500ms);
    victim.kill();
    victim.lose_data();
    stage.sim.run_for(draw_between(stage.sim.random(), 50ms, 500ms));
    victim.start();
    EXPECT_TRUE(stage.await_writes_elsewhere(0, victim, timeout > 3s ? 1500ms : 2 * timeout + 3s))
        << "seed " << seed;
    stage.end();  // what was at rest is there
  }
}

TEST(FailoverBounds, AClusterThatStartsEmptyServesInTime) {
  nanoseconds worst{-1h};
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    const milliseconds timeout = std::max(timeout_of(seed), milliseconds{2000});
    Stage stage(seed, {.primaries = 3, .replicas_each = 1, .node_timeout = timeout});
    for (const auto& host : stage.sim.hosts()) {
      host->kill();
      host->lose_data();
    }
    for (const auto& host : stage.sim.hosts()) {
      host->start();
      stage.sim.run_for(draw_between(stage.sim.random(), 0ms, 100ms));
    }
    const auto began = stage.sim.elapsed();
    const auto serve = [&] {
      return std::all_of(stage.sim.hosts().begin(), stage.sim.hosts().end(), [](const auto& host) {
        return host->node().state() == ClusterState::kOk && !host->node().recovery.is_holding_back();
      });
    };
    EXPECT_TRUE(stage.sim.run_until(serve, 2 * timeout, kStep)) << "seed " << seed;
    worst = std::max<nanoseconds>(worst, stage.sim.elapsed() - began - 2 * timeout);
    stage.end();
  }
  fmt::print("a cluster without any data serves {:+.3f} s from twice the node timeout at worst\n",
             in_seconds(worst));
}

}  // namespace

}  // namespace skein::sim
