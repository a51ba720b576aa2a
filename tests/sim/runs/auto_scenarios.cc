#include "runs/auto_scenarios.h"

#include <array>
#include <functional>
#include <initializer_list>

#include "runs/auto_run.h"

namespace skein::sim {

namespace automatic_shard {
namespace {

using namespace std::chrono_literals;
using insync::Guarantee;

// The hosts 0 to 2 are the primaries. The replicas of the first shard are the hosts 3 and 6.

void require(SyncStage& stage, bool holds, const char* violation) {
  if (!holds) stage.sim.journal().violation(violation);
}

void await_step(SyncStage& stage, const std::function<bool()>& condition, nanoseconds limit,
                nanoseconds step = 10ms) {
  require(stage, stage.sim.run_until(condition, limit, step), "the scenario has missed a step");
}

void require_service(SyncStage& stage, Host& host, nanoseconds limit) {
  require(stage, stage.await_write(host, limit), "the shard stays down");
}

void require_wait(SyncStage& stage, Host& host, nanoseconds span) {
  require(stage, !stage.await_write(host, span), "the shard did not wait");
}

const insync::Record& record_at(const Host& host) { return *host.node().sync.shard_record(); }

std::uint64_t count(SyncStage& stage, EventKind kind) { return stage.sim.journal().tally().count(kind); }

// Waits until rule A2 is followed, and the node reports this for its shard.
void await_report(SyncStage& stage, const Host& viewer, Guarantee state, const Host* cause = nullptr) {
  await_automatic_state(stage.sim);
  const insync::GuaranteeStatus expected{state,
                                         cause == nullptr ? std::nullopt : std::optional(cause->node_id())};
  const auto is_reported = [&] { return viewer.node().views.sync_info().guarantee == expected; };
  require(stage, stage.sim.run_until(is_reported, 5s), "the guarantee is not reported correctly");
}

void restart_as(SyncStage& stage, bool runs_redis, std::initializer_list<std::uint32_t> hosts) {
  for (const std::uint32_t number : hosts) {
    stage.host(number).kill();
    stage.host(number).set_redis(runs_redis);
  }
  for (const std::uint32_t number : hosts) stage.host(number).start();
}

void forbid_failover(Host& host) {
  host.configure([](NodeSettings& settings) { settings.replica_no_failover = true; });
}

void fail_over_to(SyncStage& stage, Host& replica) {
  await_step(stage, [&] { return replica.data().is_in_sync(); }, 10s);
  replica.fail_over("");
  require(stage, stage.sim.run_until([&] { return replica.followed().is_none(); }, 4s, 10ms),
          "the manual failover has failed");
}

// Rule A2.

void replica_is_writable(SyncStage& stage) {
  Host& writable = stage.host(6);
  writable.set_writable(true);
  await_report(stage, stage.replica, Guarantee::kWritableReplica, &writable);
  forbid_failover(writable);
  await_report(stage, stage.replica, Guarantee::kHolds);
  require(stage, !writable.node().views.sync_info().awaits_membership, "the replica is not ready");
  // It objects during its manual failover, because only an asynchronous shard can promote it.
  fail_over_to(stage, writable);
  writable.set_writable(false);
}

void replica_is_asynchronous(SyncStage& stage) {
  set_sync_mode(stage.host(6), SyncMode::kNo);
  await_report(stage, stage.primary, Guarantee::kAsynchronousReplica, &stage.host(6));
  stage.host(6).kill();
  require(stage, stage.sim.run_until([&] { return record_at(stage.primary).is_on; }, 10s),
          "a failed node still objects");
  set_sync_mode(stage.host(6), SyncMode::kAuto);
}

void redis_node_is_promoted(SyncStage& stage) {
  restart_as(stage, true, {4});
  await_report(stage, stage.host(1), Guarantee::kRedisNode, &stage.host(4));
  await_report(stage, stage.primary, Guarantee::kHolds);
  fail_over_to(stage, stage.host(4));
  await_report(stage, stage.primary, Guarantee::kRedisNode, &stage.host(4));
  restart_as(stage, false, {4});
}

void replica_moves_far_away(SyncStage& stage) {
  stage.replica.kill();
  stage.replica.move(address_of(100), stage.replica.settings().port);
  stage.sim.network().set_distance(stage.replica.machine(), 15ms);
  stage.replica.start();
  await_report(stage, stage.primary, Guarantee::kFarReplica, &stage.replica);
  stage.sim.network().set_distance(stage.replica.machine(), 0ms);
}

// The new primary has never had the congested node as its replica.
void network_is_congested(SyncStage& stage) {
  stage.sim.run_for(3s);
  stage.sim.network().weather(
      stage.primary.machine()) = {.least_delay = 20ms, .most_delay = 30ms, .has_outliers = false};
  stage.sim.run_for(5s);
  fail_over_to(stage, stage.replica);
  stage.sim.run_for(5s);
  require(stage, count(stage, EventKind::kTurnedOff) == 0, "congestion has turned the shard off");
  await_report(stage, stage.replica, Guarantee::kHolds);
}

void nodes_are_silent(SyncStage& stage) {
  stage.replica.pause();
  stage.host(1).pause();
  stage.sim.run_for(8s);
  require_service(stage, stage.primary, 2s);
  require(stage, record_at(stage.primary).is_on, "silence has turned the shard off");
}

void objection_ends_during_a_full_sync(SyncStage& stage) {
  Host& blank = stage.host(6);
  set_sync_mode(stage.replica, SyncMode::kNo);
  await_automatic_state(stage.sim);
  blank.kill();
  blank.lose_data();
  blank.set_replication({.load_time = 3s});
  blank.start();
  await_step(stage, [&] { return blank.is_loading(); }, 5s);
  set_sync_mode(stage.replica, SyncMode::kAuto);
  stage.sim.run_for(2s);
  require(stage, !record_at(stage.primary).is_on, "the shard has turned on during a full sync");
}

void last_replica_stalls_twice(SyncStage& stage) {
  for (const auto& host : stage.sim.hosts())
    stage.sim.network().weather(host->machine()).has_outliers = false;
  for (const bool must_wait : {false, true}) {
    stage.sim.run_for(2s);
    stage.write(stage.primary);
    stage.replica.pause();
    require(stage, stage.write(stage.primary, 560ms), "writes waited too long");
    stage.replica.resume();
    const bool has_rejoined =
        stage.sim.run_until([&] { return stage.members_at(stage.primary) == 2; }, 750ms);
    require(stage, has_rejoined != must_wait, "the replica has rejoined at the wrong time");
  }
}

// Rule A3.

// Afterwards the primary is the only member, and has acknowledged a write that its replica lacks.
void continue_alone(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  require_service(stage, stage.primary, 5s);
  stage.sim.run_for(200ms);
}

void only_member_is_lost(SyncStage& stage) {
  continue_alone(stage);
  stage.primary.lose_power();
  require_service(stage, stage.replica, 6s);
}

void only_member_loads_slowly(SyncStage& stage) {
  continue_alone(stage);
  stage.primary.kill();
  stage.sim.network().mend_all();
  stage.primary.set_load_time(20s);
  stage.primary.start();
  require_service(stage, stage.replica, 12s);
}

void outdated_replica_is_forced(SyncStage& stage) {
  continue_alone(stage);
  stage.primary.lose_power();
  require(stage, stage.replica.fail_over("force"), "FORCE was refused");
  require_service(stage, stage.replica, 1s);
}

void strict_member_is_lost(SyncStage& stage) {
  set_sync_mode(stage.primary, SyncMode::kYes);
  continue_alone(stage);
  stage.primary.kill();
  require_wait(stage, stage.replica, 20s);
  require(stage, !stage.replica.fail_over("force"), "FORCE was accepted");
  set_sync_mode(stage.primary, SyncMode::kAuto);
}

// The replica acts on a FAIL flag from before the primary has renewed its write lease.
void only_member_has_returned(SyncStage& stage) {
  continue_alone(stage);
  stage.sim.cut_off(stage.primary.id());
  const Topology& topology = stage.replica.node().topology();
  await_step(stage, [&] { return topology.node(topology.self().primary).has_failed(); }, 20s, 200us);
  stage.replica.pause();
  stage.sim.network().mend_all();
  stage.sim.cut(stage.primary.id(), stage.replica.id());
  require_service(stage, stage.primary, 20s);
  stage.sim.cut_off(stage.primary.id());
  stage.replica.resume();
  for (int write = 0; write < 40; ++write) {
    stage.write(stage.primary, 50ms);
    stage.sim.run_for(100ms);
  }
  require_service(stage, stage.replica, 20s);
}

// A host with most primaries and an outdated replica is cut off, and marks both members FAIL.
void two_members_are_cut_off(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.host(6));
  require_service(stage, stage.primary, 5s);
  stage.sim.run_for(200ms);
  stage.sim.cut_apart({HostId{1}, HostId{2}, HostId{6}});
  require_wait(stage, stage.host(6), 15s);
}

// The replica's record lists only the primary, but the voters know that another replica has joined since.
void replica_has_missed_a_member(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.host(6));
  continue_alone(stage);
  stage.sim.network().mend_all();
  stage.sim.cut_off(stage.replica.id());
  await_step(stage, [&] { return stage.members_at(stage.primary) == 2; }, 20s);
  require_service(stage, stage.primary, 1s);
  stage.host(6).pause();
  stage.primary.kill();
  stage.sim.network().mend_all();
  require_wait(stage, stage.replica, 10s);
  require(stage, count(stage, EventKind::kSeriesEnded) == 0, "an outdated record was ended");
}

// The replica will be chosen as the only member, in place of its restarted primary.
void restart_primary_unnoticed(SyncStage& stage) {
  stage.replica.pause();
  stage.primary.kill();
  stage.primary.start();
  stage.sim.run_for(500ms);
  stage.replica.resume();
}

void chosen_replica_is_lost(SyncStage& stage) {
  restart_primary_unnoticed(stage);
  const auto is_chosen = [&] { return record_at(stage.primary).primary().node == stage.replica.node_id(); };
  await_step(stage, is_chosen, 5s, 50us);
  stage.replica.lose_power();
  require_service(stage, stage.primary, 12s);
}

// The replica has won its election, but no other node learns that until the partition ends.
void elected_replica_is_cut_off(SyncStage& stage) {
  restart_primary_unnoticed(stage);
  await_step(stage, [&] { return stage.replica.followed().is_none(); }, 5s, 50us);
  stage.sim.cut_off(stage.replica.id());
  require_service(stage, stage.primary, 12s);
}

void acceptors_return_as_redis(SyncStage& stage) {
  stage.primary.kill();
  stage.replica.kill();
  restart_as(stage, true, {1, 2, 4, 5});
  stage.sim.heal();
  require_service(stage, stage.primary, 15s);
  restart_as(stage, false, {1, 2, 4, 5});
}

void member_returns_as_redis(SyncStage& stage) {
  for (const auto& host : stage.sim.hosts()) host->kill();
  restart_as(stage, true, {3});
  stage.sim.heal();
  require_service(stage, stage.primary, 10s);
  restart_as(stage, false, {3});
}

// An outdated asynchronous primary has had its replica's report, but must now ask it as a client would.
void reporting_replica_returns_as_redis(SyncStage& stage) {
  set_sync_mode(stage.primary, SyncMode::kNo);
  await_automatic_state(stage.sim);
  stage.sim.run_for(2s);
  stage.primary.save_snapshot();
  require_service(stage, stage.primary, 1s);
  stage.sim.run_for(500ms);
  stage.primary.kill();
  stage.primary.revert_to_snapshot();
  stage.primary.start();
  await_step(stage, [&] { return stage.primary.node().is_yielding(); }, 10s, 50us);
  restart_as(stage, true, {3});
  require_service(stage, stage.replica, 30s);
  set_sync_mode(stage.primary, SyncMode::kAuto);
  restart_as(stage, false, {3});
}

// The primary begins a series that no other node learns of, and returns after an ordinary election.
void series_begins_in_a_partition(SyncStage& stage) {
  set_sync_mode(stage.primary, SyncMode::kNo);
  await_automatic_state(stage.sim);
  stage.sim.run_for(2s);
  set_sync_mode(stage.primary, SyncMode::kAuto);
  await_step(stage, [&] { return record_at(stage.primary).is_on; }, 2s, 50us);
  stage.sim.cut_off(stage.primary.id());
  require_service(stage, stage.replica, 10s);
}

// Rule A4.

void restart_primary_with_old_data(SyncStage& stage) {
  stage.primary.save_snapshot();
  require_service(stage, stage.primary, 1s);
  stage.replica.pause();
  stage.primary.kill();
  stage.primary.revert_to_snapshot();
  stage.primary.start();
}

void member_stays_silent(SyncStage& stage) {
  restart_primary_with_old_data(stage);
  stage.replica.kill();
  require_wait(stage, stage.primary, 13s);
  require_service(stage, stage.primary, 5s);
  require(stage, stage.primary.node().views.sync_info().possible_losses == 1, "the loss is not reported");
}

void member_returns_before_a_write(SyncStage& stage) {
  restart_primary_with_old_data(stage);
  stage.sim.run_for(18s);
  require(stage, !record_at(stage.primary).is_on, "the scenario has missed a step");
  stage.replica.resume();
  require_service(stage, stage.replica, 10s);
}

void empty_primary_waits_only_once(SyncStage& stage) {
  require_service(stage, stage.primary, 1s);
  stage.replica.kill();
  stage.primary.kill();
  stage.primary.lose_data();
  stage.primary.start();
  require_wait(stage, stage.primary, 13s);
  require_service(stage, stage.primary, 5s);
}

void network_returns_late(SyncStage& stage) {
  restart_primary_with_old_data(stage);
  stage.sim.cut_off(stage.primary.id());
  stage.sim.run_for(20s);
  stage.sim.network().mend_all();
  stage.await_write(stage.primary, 10s);
}

void replica_restarts_alone(SyncStage& stage) {
  stage.primary.kill();
  stage.replica.kill();
  stage.replica.start();
  require_wait(stage, stage.replica, 30s);
  stage.replica.configure([](NodeSettings& settings) { settings.replica_validity_factor = 0; });
  require_service(stage, stage.replica, 20s);
}

// Rule A5.

void replace_both_other_primaries(SyncStage& stage) {
  stage.host(1).kill();
  stage.host(2).kill();
  for (const std::uint32_t replica : {4U, 5U}) {
    stage.sim.run_for(100ms);
    stage.host(replica).fail_over("takeover");
  }
}

void acceptors_are_replaced(SyncStage& stage) {
  replace_both_other_primaries(stage);
  stage.replica.kill();
  require_service(stage, stage.primary, 15s);
  require(stage, record_at(stage.primary).is_on && count(stage, EventKind::kPossibleLoss) == 0,
          "the shard has given up its guarantee");
}

// Rule A5 needs a serving primary, so this one uses rule A3.
void primary_restarts_without_acceptors(SyncStage& stage) {
  stage.primary.kill();
  replace_both_other_primaries(stage);
  stage.primary.start();
  require_service(stage, stage.primary, 17s);
}

// The primary is cut off shortly before it would replace its acceptors. Those return, and choose its replica.
void lost_acceptors_choose_a_successor(SyncStage& stage) {
  replace_both_other_primaries(stage);
  stage.sim.run_for(4s);
  stage.sim.cut_off(stage.primary.id());
  stage.host(1).start();
  stage.host(2).start();
  require_service(stage, stage.replica, 30s);
}

// Rule A6.

void restore_emptied_shard(SyncStage& stage, Host& target, bool stops_replica = true) {
  const Dataset backup = stage.primary.data().data().to_file();
  stage.primary.data().empty();
  stage.sim.run_for(1s);
  stage.primary.stop_cleanly();
  if (stops_replica) stage.replica.stop_cleanly();
  target.place_file(backup);
  stage.sim.heal();
  const auto is_restored = [&] {
    return stage.primary.data().total_keys() > 0 && stage.replica.data().total_keys() > 0;
  };
  require(stage, stage.sim.run_until(is_restored, 15s), "the placed file was not used");
}

void file_is_placed_on_the_primary(SyncStage& stage) { restore_emptied_shard(stage, stage.primary); }
void file_is_placed_on_the_replica(SyncStage& stage) { restore_emptied_shard(stage, stage.replica); }

void file_is_placed_beside_a_running_replica(SyncStage& stage) {
  forbid_failover(stage.replica);
  restore_emptied_shard(stage, stage.primary, false);
}

ClusterShape shard(std::uint32_t replicas, milliseconds node_timeout = 2s) {
  return {.replicas_each = replicas,
          .node_timeout = node_timeout,
          .sync_replication = SyncMode::kAuto,
          .has_all_slots = false};
}

std::span<const SyncScenario> list() {
  static const auto kScenarios = std::to_array<SyncScenario>({
      {"replica_is_writable", shard(2), replica_is_writable},
      {"replica_is_asynchronous", shard(2), replica_is_asynchronous},
      {"redis_node_is_promoted", shard(1), redis_node_is_promoted},
      {"replica_moves_far_away", shard(1), replica_moves_far_away},
      {"network_is_congested", shard(2), network_is_congested},
      {"nodes_are_silent", shard(1), nodes_are_silent},
      {"objection_ends_during_a_full_sync", shard(2), objection_ends_during_a_full_sync},
      {"last_replica_stalls_twice", shard(1, 5s), last_replica_stalls_twice},
      {"only_member_is_lost", shard(1), only_member_is_lost, exemption::kSyncEnded},
      {"only_member_loads_slowly", shard(1), only_member_loads_slowly, exemption::kSyncEnded},
      {"outdated_replica_is_forced", shard(1), outdated_replica_is_forced, exemption::kSyncEnded},
      {"strict_member_is_lost", shard(1), strict_member_is_lost},
      {"only_member_has_returned", shard(1, 5s), only_member_has_returned, exemption::kSyncEnded},
      {"two_members_are_cut_off", shard(2), two_members_are_cut_off},
      {"replica_has_missed_a_member", shard(2), replica_has_missed_a_member},
      {"chosen_replica_is_lost", shard(1), chosen_replica_is_lost},
      {"elected_replica_is_cut_off", shard(1), elected_replica_is_cut_off},
      {"acceptors_return_as_redis", shard(1), acceptors_return_as_redis},
      {"member_returns_as_redis", shard(1), member_returns_as_redis},
      {"one_of_two_members_returns_as_redis", shard(2), member_returns_as_redis},
      {"reporting_replica_returns_as_redis", shard(1), reporting_replica_returns_as_redis},
      {"series_begins_in_a_partition", shard(1), series_begins_in_a_partition},
      {"member_stays_silent", shard(1), member_stays_silent, exemption::kSyncLongWait},
      {"member_returns_before_a_write", shard(1), member_returns_before_a_write},
      {"empty_primary_waits_only_once", shard(1), empty_primary_waits_only_once, exemption::kSyncLongWait},
      {"network_returns_late", shard(1), network_returns_late},
      {"replica_restarts_alone", shard(1), replica_restarts_alone},
      {"acceptors_are_replaced", shard(1), acceptors_are_replaced},
      {"primary_restarts_without_acceptors", shard(1), primary_restarts_without_acceptors},
      {"lost_acceptors_choose_a_successor", shard(1, 5s), lost_acceptors_choose_a_successor},
      {"file_is_placed_on_the_primary", shard(1), file_is_placed_on_the_primary},
      {"file_is_placed_on_the_replica", shard(1), file_is_placed_on_the_replica},
      {"file_is_placed_beside_a_running_replica", shard(1), file_is_placed_beside_a_running_replica},
  });
  return kScenarios;
}

}  // namespace
}  // namespace automatic_shard

std::span<const SyncScenario> auto_scenarios() { return automatic_shard::list(); }

std::optional<std::string> run_missed_first_record(std::uint64_t seed) {
  Sim sim{Seed{seed}};
  const Cluster cluster = sim.cluster(automatic_shard::shard(1), [](Host& host) {
    if (host.id() == HostId{0}) set_sync_mode(host, SyncMode::kNo);
  });
  Host& primary = sim.host(HostId{0});
  sim.run_for(seconds{2});
  set_sync_mode(primary, SyncMode::kAuto);
  sim.run_until([&] { return primary.node().sync.shard_record() != nullptr; }, seconds{2}, microseconds{50});
  sim.cut_one_way(primary.id(), HostId{3});
  sim.run_for(milliseconds{300});
  if (sim.host(HostId{1}).node().sync.shard_record(primary.node_id()) == nullptr)
    sim.journal().violation("the scenario has missed a step");
  primary.lose_power();
  if (!sim.run_until([&] { return cluster.primary(Shard{0}) == HostId{3}; }, seconds{8}))
    sim.journal().violation("the shard stays down");
  sim.heal();
  if (sim.await(Agreement::kHealth, seconds{60})) await_in_sync(sim);
  return sim.take_violation();
}

}  // namespace skein::sim
