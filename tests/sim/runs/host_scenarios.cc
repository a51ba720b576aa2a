#include "runs/host_scenarios.h"

namespace skein::sim {

namespace faulty_host {
namespace {

using namespace std::chrono_literals;

void require(SyncStage& stage, bool holds, const char* violation) {
  if (!holds) stage.sim.journal().violation(violation);
}

bool await_members(SyncStage& stage, std::size_t count, nanoseconds limit) {
  return stage.sim.run_until([&] { return stage.members_at(stage.primary) == count; }, limit, 1ms);
}

// The primary hears no other node for a while, and then hears the acceptors before its replica.
template <int kMillis>
void acceptors_return_after(SyncStage& stage) {
  for (const std::uint32_t silent : {1U, 2U, 3U}) stage.host(silent).pause();
  stage.write(stage.primary, milliseconds{kMillis});
  for (const std::uint32_t acceptor : {1U, 2U}) stage.host(acceptor).resume();
  require(stage, !await_members(stage, 1, 1s), "the replica got no time to catch up");
  stage.replica.resume();
  require(stage, !await_members(stage, 1, 2s), "the replica was removed after it had caught up");
  require(stage, stage.write(stage.primary, 500ms), "writes did not resume");
}

void host_flaps_and_is_lost(SyncStage& stage) {
  for (int flap = 0; flap < 4; ++flap) {
    await_members(stage, 2, 20s);
    stage.sim.run_for(2s);
    stage.sim.cut_off(stage.primary.id());
    stage.write(stage.primary, 3100ms);
    stage.sim.network().mend_all();
    stage.await_write(stage.primary, 10s);
  }
  // TCP retransmits on the replication link after up to 3.2 s.
  stage.sim.run_for(3500ms);
  stage.primary.lose_power();
  require(stage, stage.await_write(stage.replica, 45s), "the replica was not promoted");
}

// Freezes the replica until it is removed, three times. Returns whether it rejoins at once after the last
// time.
bool slow_replica_rejoins_at_once(SyncStage& stage) {
  const std::size_t all = stage.members_at(stage.primary);
  for (int round = 0; round < 3; ++round) {
    require(stage, await_members(stage, all, 20s), "the replica did not rejoin");
    stage.sim.run_for(1s);
    stage.replica.pause();
    require(stage, stage.await_write(stage.primary, 10s), "the replica was not removed");
    stage.replica.resume();
  }
  return await_members(stage, all, 1s);
}

void only_replica_is_slow(SyncStage& stage) {
  require(stage, slow_replica_rejoins_at_once(stage), "the only replica had to wait");
}

void second_replica_is_slow(SyncStage& stage) {
  require(stage, !slow_replica_rejoins_at_once(stage), "a slow replica rejoined without a backoff");
}

void address_vanishes(SyncStage& stage) {
  stage.primary.kill();
  stage.sim.network().remove_address(stage.primary.machine());
  require(stage, stage.await_write(stage.replica, 2s), "the failover took over 2 s");
}

// The primary's connections are reset, and the new ones take most of a second to open.
void reconnects_are_slow(SyncStage& stage) {
  Network& network = stage.sim.network();
  const Epoch epoch = stage.replica.node().current_epoch();
  network.weather(stage.primary.machine()) = {.least_delay = 400ms, .most_delay = 401ms};
  network.break_links(stage.primary.machine());
  stage.sim.run_for(300ms);
  network.weather(stage.primary.machine()) = {};
  stage.sim.run_for(3s);
  require(stage, stage.replica.node().current_epoch() == epoch, "a running primary was replaced");
}

void crash_and_restart(SyncStage& stage, nanoseconds downtime) {
  stage.primary.kill();
  stage.sim.run_for(downtime);
  stage.primary.start();
  stage.sim.run_for(3s);
  require(stage, stage.cluster.primary(Shard{0}) == stage.replica.id(), "the primary was not replaced");
}

bool fails_back_within(SyncStage& stage, nanoseconds limit) {
  return stage.sim.run_until([&] { return stage.cluster.primary(Shard{0}) == stage.primary.id(); }, limit);
}

void primary_crashes_twice(SyncStage& stage) {
  crash_and_restart(stage, 100ms);
  stage.primary.kill();
  stage.primary.start();
  require(stage, !fails_back_within(stage, 55s), "the failback came early");
  require(stage, fails_back_within(stage, 15s), "there was no failback");
  stage.sim.run_for(2s);
  // These are the nodes in the replica's zone.
  stage.replica.lose_power();
  stage.host(1).lose_power();
  stage.sim.run_for(15s);
  require(stage, stage.await_write(stage.primary, 5s), "the cluster did not survive the loss of a host");
}

void primary_is_marked_fail(SyncStage& stage) {
  crash_and_restart(stage, 10s);
  require(stage, !fails_back_within(stage, 70s), "a node that was marked FAIL failed back");
}

// The restarted primary keeps its role, until an operator moves it.
void operator_moves_restarted_primary(SyncStage& stage) {
  stage.primary.kill();
  stage.replica.kill();
  stage.sim.heal();
  require(stage, stage.await_write(stage.primary, 10s) && await_in_sync(stage.sim),
          "the shard did not recover");
  stage.replica.fail_over("");
  require(stage, stage.await_write(stage.replica, 5s), "the manual failover failed");
  require(stage, !fails_back_within(stage, 70s), "a manual failover was undone");
}

}  // namespace
}  // namespace faulty_host

std::span<const SyncScenario> host_scenarios() {
  using namespace faulty_host;
  static const ClusterShape kLongTimeout{.node_timeout = seconds{15}};
  static const ClusterShape kThreeHosts{.node_timeout = seconds{5}, .zones = 3};
  static const SyncScenario kScenarios[] = {
      {"acceptors_return_first", kLongTimeout, acceptors_return_after<3000>},
      {"acceptors_return_near_the_limit", kLongTimeout, acceptors_return_after<1900>},
      {"host_flaps_and_is_lost", kLongTimeout, host_flaps_and_is_lost},
      {"only_replica_is_slow", kLongTimeout, only_replica_is_slow},
      {"second_replica_is_slow", {.replicas_each = 2, .node_timeout = seconds{15}}, second_replica_is_slow},
      {"address_vanishes", kLongTimeout, address_vanishes},
      {"reconnects_are_slow", kLongTimeout, reconnects_are_slow},
      {"primary_crashes_twice", kThreeHosts, primary_crashes_twice},
      {"primary_is_marked_fail", kThreeHosts, primary_is_marked_fail},
      {"operator_moves_restarted_primary", kThreeHosts, operator_moves_restarted_primary}};
  return kScenarios;
}

}  // namespace skein::sim
