#include "runs/lease_scenarios.h"

#include <algorithm>

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// The other nodes' connections to the group are refused, so they fail over at once.
void reject_group(SyncStage& stage, const std::vector<Host*>& group) {
  Network& network = stage.sim.network();
  for (Host* inside : group) {
    for (const auto& outside : stage.sim.hosts()) {
      if (std::ranges::find(group, outside.get()) != group.end()) continue;
      network.block_connections(inside->machine(), outside->machine(), Network::Firewall::kReject);
      network.block_connections(outside->machine(), inside->machine(), Network::Firewall::kReject);
      stage.cut_replication(*inside, *outside);
    }
    network.break_links(inside->machine());
  }
}

// Reads at the old primary and writes at its replica, without waiting for the replies.
void race_with_successor(SyncStage& stage, nanoseconds span) {
  for (const nanoseconds end = stage.sim.elapsed() + span;
       stage.sim.elapsed() < end && !stage.sim.violation();) {
    stage.primary.take_request({.is_read = true});
    stage.replica.take_request({});
    stage.sim.run_for(4ms);
  }
}

// Returns just after the primary has renewed its lease.
void await_fresh_lease(SyncStage& stage) {
  race_with_successor(stage, 500ms);
  const MonoTime end = stage.primary.node().read_lease().end;
  stage.sim.run_until([&] { return stage.primary.node().read_lease().end > end; }, 1s, 1ms);
}

void expect_successor(SyncStage& stage) {
  if (!stage.await_write(stage.replica, 5s)) stage.sim.journal().violation("the replica has not taken over");
}

// The replica's clock is almost 10 % faster than the primary's.
void leaseholder_is_replaced(SyncStage& stage) {
  stage.primary.set_clock_rate(kSlowestClock);
  stage.replica.set_clock_rate(kFastestClock);
  await_fresh_lease(stage);
  reject_group(stage, {&stage.primary});
  race_with_successor(stage, 600ms);
  expect_successor(stage);
}

void one_member_keeps_granting(SyncStage& stage) {
  await_fresh_lease(stage);
  reject_group(stage, {&stage.primary, &stage.host(6)});
  race_with_successor(stage, 1s);
  expect_successor(stage);
}

// The primary hears nothing more after it has told the replica to take over.
void handover_outcome_is_lost(SyncStage& stage) {
  await_fresh_lease(stage);
  stage.replica.fail_over("");
  stage.sim.run_until([&] { return stage.replica.is_saving() || stage.host(1).is_saving(); }, 3s, 100us);
  reject_group(stage, {&stage.primary});
  race_with_successor(stage, 600ms);
  expect_successor(stage);
}

// When the primary resumes, it finds a grant from before the failover, and then a new read.
void paused_primary_is_replaced(SyncStage& stage) {
  stage.sim.run_for(3s);
  stage.primary.take_request({.is_read = true});
  stage.sim.run_until([&] { return stage.primary.node().sync_info().read_lease == "waiting"; }, 100ms, 20us);
  stage.primary.pause();
  stage.sim.run_for(20ms);
  reject_group(stage, {&stage.primary});
  expect_successor(stage);
  stage.request(stage.primary, true, 20ms);
  stage.primary.resume();
  stage.sim.run_for(300ms);
}

}  // namespace

std::span<const SyncScenario> lease_scenarios() {
  static const SyncScenario kScenarios[] = {{"leaseholder_is_replaced", {}, leaseholder_is_replaced},
                                            {"one_member_keeps_granting",
                                             {.replicas_each = 2},
                                             one_member_keeps_granting},
                                            {"handover_outcome_is_lost", {}, handover_outcome_is_lost},
                                            {"paused_primary_is_replaced", {}, paused_primary_is_replaced}};
  return kScenarios;
}

}  // namespace skein::sim
