#include "runs/lease_scenarios.h"

#include <algorithm>
#include <functional>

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
  const MonoTime end = stage.primary.node().sync.read_lease().end;
  stage.sim.run_until([&] { return stage.primary.node().sync.read_lease().end > end; }, 1s, 1ms);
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
  stage.sim.run_until([&] { return stage.primary.node().views.sync_info().read_lease == "waiting"; }, 100ms,
                      20us);
  stage.primary.pause();
  stage.sim.run_for(20ms);
  reject_group(stage, {&stage.primary});
  expect_successor(stage);
  stage.request(stage.primary, true, 20ms);
  stage.primary.resume();
  stage.sim.run_for(300ms);
}

// The replica takes over early in the primary's lease. `pass_on` then tries to give the slot to `next`, which
// has promised nothing, and is repeated until it returns true.
void race_with_second_successor(SyncStage& stage, Host& next, const std::function<bool()>& pass_on) {
  use_fast_network(stage);
  for (const auto& host : stage.sim.hosts()) host->slow_disk(50us, 100us);
  await_fresh_lease(stage);
  reject_group(stage, {&stage.primary});
  stage.replica.fail_over("force");
  bool has_begun = false;
  for (int i = 0; i < 100; ++i) {
    has_begun = has_begun || pass_on();
    stage.primary.take_request({.is_read = true});
    next.take_request({});
    stage.sim.run_for(4ms);
  }
  if (!has_begun) stage.sim.run_until(pass_on, 2s);
  if (!stage.await_write(next, 5s)) stage.sim.journal().violation("the second successor does not serve");
}

void successor_is_replaced_at_once(SyncStage& stage) {
  Host& non_member = stage.host(6);
  stage.cut_replication(stage.primary, non_member);
  stage.write(stage.primary, 5s);
  race_with_second_successor(stage, non_member, [&] { return non_member.fail_over("force"); });
}

void successor_migrates_at_once(SyncStage& stage) {
  stage.sim.data().migrations().use(stage.cluster.shape().primaries, [](const Host& /*host*/) {});
  stage.sim.data().on_operated(Slot{0});
  Host& target = stage.host(1);
  MigrationRequest request{{}, target.node_id()};
  request.slots.set(Slot{0});
  race_with_second_successor(stage, target, [&] {
    return stage.members_at(stage.replica) == 1 && stage.replica.node().topology().self().is_primary() &&
           stage.replica.operate(
               [&](ClusterNode& node, Now now) { return node.migrator().start_exports({&request, 1}, now); });
  });
}

void whole_shard_restarts(SyncStage& stage) {
  stage.primary.kill();
  stage.replica.kill();
  stage.sim.heal();
  const ClusterNode& node = stage.primary.node();
  stage.sim.run_until([&] { return node.sync.shard_record()->primary() == node.sync.sync_identity(); }, 10s,
                      1ms);
  stage.sim.run_for(210ms);
  if (node.sync.read_lease().end != MonoTime{} || stage.members_at(stage.primary) != 1)
    stage.sim.journal().violation("the winner of the recovery did not wait for a whole lease");
  stage.sim.run_for(15ms);
  if (node.views.sync_info().read_lease == "waiting")
    stage.sim.journal().violation("the winner waits too long");
}

// The primary cannot reach its member, so its reads depend on the acceptors.
void successor_is_accepted_slowly(SyncStage& stage) {
  use_fast_network(stage);
  stage.sim.run_for(20s);
  stage.sim.cut(stage.primary.id(), stage.replica.id());
  // Each of the two Paxos phases takes a save of five steps.
  for (const std::uint32_t acceptor : {1U, 2U}) stage.host(acceptor).slow_disk(100ms, 100ms);
  stage.replica.fail_over("force");
  stage.sim.run_for(300ms);
  const auto reply = stage.request(stage.primary, true, 100ms);
  if (!reply || reply->answer != WriteAnswer::kAcknowledged)
    stage.sim.journal().violation("a mere promise has stopped reads");
  stage.sim.run_for(300ms);
  if (stage.request(stage.primary, true, 200ms))
    stage.sim.journal().violation("the acceptors still confirm a record whose successor they have accepted");
}

// Redis grants no lease, and the primary cannot reach the acceptors to confirm its role or to remove the
// member.
void member_returns_as_redis(SyncStage& stage) {
  const auto restart_replica = [&](bool as_skein) {
    stage.replica.kill();
    stage.replica.configure([&](NodeSettings& settings) { settings.mark_packets = as_skein; });
    stage.replica.start();
  };
  const auto serves_reads = [&] {
    const auto reply = stage.request(stage.primary, true, 500ms);
    return reply && reply->answer == WriteAnswer::kAcknowledged;
  };
  stage.sim.run_for(20s);
  for (const std::uint32_t acceptor : {1U, 2U}) stage.sim.cut(stage.primary.id(), stage.host(acceptor).id());
  restart_replica(false);
  stage.sim.run_for(3s);
  if (serves_reads()) stage.sim.journal().violation("the primary serves reads without a lease");
  stage.sim.heal();
  if (!stage.await_write(stage.primary, 30s) || !serves_reads())
    stage.sim.journal().violation("the primary does not serve without the Redis member");
  restart_replica(true);
}

}  // namespace

void use_fast_network(SyncStage& stage) {
  for (const auto& host : stage.sim.hosts()) stage.sim.network().weather(host->machine()).most_delay = 200us;
}

std::span<const SyncScenario> lease_scenarios() {
  static const SyncScenario kScenarios[] = {
      {"leaseholder_is_replaced", {}, leaseholder_is_replaced},
      {"one_member_keeps_granting", {.replicas_each = 2}, one_member_keeps_granting},
      {"handover_outcome_is_lost", {}, handover_outcome_is_lost},
      {"paused_primary_is_replaced", {}, paused_primary_is_replaced},
      {"successor_is_replaced_at_once", {.replicas_each = 2}, successor_is_replaced_at_once},
      {"successor_migrates_at_once", {}, successor_migrates_at_once},
      {"member_returns_as_redis", {.node_timeout = 15s}, member_returns_as_redis},
      {"whole_shard_restarts", {}, whole_shard_restarts},
      {"successor_is_accepted_slowly", {.node_timeout = 15s}, successor_is_accepted_slowly}};
  return kScenarios;
}

}  // namespace skein::sim
