#include "runs/sick_run.h"
#include "runs/sync_run.h"

namespace skein::sim {

namespace sick_host {

namespace {

using namespace std::chrono_literals;
using enum SickFault;

void require(SyncStage& stage, bool holds, const char* violation) {
  if (!holds) stage.sim.journal().violation(violation);
}

bool keeps_primary(SyncStage& stage) { return stage.cluster.primary(Shard{0}) == stage.primary.id(); }

bool serves(SyncStage& stage) {
  const HostId owner = stage.cluster.primary(Shard{0});
  return owner != kNobody && stage.await_write(stage.sim.host(owner), 1s);
}

bool reports(const Host& viewer, std::string_view text) {
  return viewer.node().views.doctor_text(viewer.now()).find(text) != std::string::npos;
}

void write_for(SyncStage& stage, nanoseconds span) {
  for (const nanoseconds end = stage.sim.elapsed() + span;
       stage.sim.elapsed() < end && !stage.sim.violation();) {
    stage.write(stage.primary, 2s);
    stage.sim.run_for(50ms);
  }
}

template <SickFault kFault>
void primary_is_sick(SyncStage& stage) {
  stage.sim.run_for(6s + make_sick(stage.sim, stage.primary, kFault, 20s));
  require(stage, serves(stage), "the sick primary was not replaced");
  for (const auto& host : stage.sim.hosts())
    require(stage, reports(*host, "kSickNode"), "the node is not named");
  stage.sim.run_for(20s);
  for (const auto& host : stage.sim.hosts())
    require(stage, !reports(*host, "kSickNode"), "it is still named");
}

// The full disk makes the node drop heartbeats, after which it cannot tell which ping a pong answers.
void primary_is_sick_twice(SyncStage& stage) {
  make_sick(stage.sim, stage.primary, kUnwritableDisk, 6s);
  stage.sim.run_for(6500ms);
  stage.primary.fail_over("");
  require(stage, stage.await_write(stage.primary, 2s), "the manual failover failed");
  primary_is_sick<kClientPortDrops>(stage);
}

void fault_is_brief(SyncStage& stage) {
  make_sick(stage.sim, stage.primary, kUnwritableDisk, 1500ms);
  stage.sim.run_for(5s);
  require(stage, keeps_primary(stage), "a needless failover");
}

void all_snapshots_fail(SyncStage& stage) {
  for (const auto& host : stage.sim.hosts()) make_sick(stage.sim, *host, kFailingSnapshots, 10s);
  require(stage, !stage.sim.run_until([&] { return !keeps_primary(stage); }, 12s), "a needless failover");
}

// The replica has had nothing to write since its disk stopped answering.
void both_disks_fail(SyncStage& stage) {
  stage.sim.run_for(2s);
  make_sick(stage.sim, stage.replica, kHungDisk, 6s);
  make_sick(stage.sim, stage.primary, kFailingSnapshots, 5s);
  stage.sim.run_for(4s);
  require(stage, !reports(stage.replica, "kSyncFailover"), "a needless proposal");
  stage.sim.run_for(4s);
  require(stage, keeps_primary(stage), "a needless failover");
}

void successor_would_lack_replicas(SyncStage& stage) {
  make_sick(stage.sim, stage.primary, kUnwritableDisk, 7s);
  stage.sim.run_for(8s);
  require(stage, keeps_primary(stage), "a needless failover");
}

void one_path_is_blocked(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  require(stage, stage.write(stage.primary, 2s), "the replica was not removed");
}

void blocked_node_would_fail_back(SyncStage& stage) {
  make_sick(stage.sim, stage.primary, kClientPortDrops, 80s);
  stage.sim.run_for(6s);
  require(stage, !stage.sim.run_until([&] { return keeps_primary(stage); }, 74s), "a sick node failed back");
  stage.sim.run_for(5s);
  require(stage, stage.primary.node().views.failback_state() != "syncing", "it is not ready to fail back");
}

void idle_voter_has_a_full_disk(SyncStage& stage) {
  stage.sim.run_for(3s);
  stage.replica.fill_disk(true);
  stage.sim.run_for(11s);
  require(stage, reports(stage.primary, "cannot vote"), "the disk is not reported");
}

// The node finds the fault when it saves the epoch of another shard's failover, and can then send no
// heartbeat.
void disk_fails_under_a_new_epoch(SyncStage& stage) {
  stage.sim.run_for(2s);
  make_sick(stage.sim, stage.host(4), kHungDisk, 14s);
  stage.replica.fail_over("");
  stage.sim.run_for(12s);
  for (const auto& host : stage.sim.hosts())
    require(stage, reports(*host, "kSickNode"), "the node is not named");
  stage.sim.run_for(6s);
  for (const auto& host : stage.sim.hosts())
    require(stage, !reports(*host, "kSickNode"), "it is still named");
}

bool starved_replica_leaves(SyncStage& stage) {
  make_sick(stage.sim, stage.replica, kStarvedCpu, 16s);
  write_for(stage, 15s);
  return stage.members_at(stage.primary) == 2;
}

void one_replica_is_slow(SyncStage& stage) {
  require(stage, starved_replica_leaves(stage), "the slow replica stayed");
  require(stage, reports(stage.host(2), "kSickNode"), "the node is not named");
  write_for(stage, 10s);
  require(stage, stage.members_at(stage.primary) == 3, "it did not return");
}

void slow_replica_is_needed(SyncStage& stage) {
  require(stage, !starved_replica_leaves(stage) && stage.write(stage.primary, 2s), "a needed replica left");
}

void replica_is_far_away(SyncStage& stage) {
  stage.sim.network().weather(
      stage.replica.machine()) = {.least_delay = 98ms, .most_delay = 99ms, .has_outliers = false};
  write_for(stage, 20s);
  require(stage, stage.members_at(stage.primary) == 3, "a needed replica left");
}

void new_primary_is_lost(SyncStage& stage) {
  make_sick(stage.sim, stage.replica, kClientPortDrops, 20s);
  stage.replica.fail_over("");
  stage.sim.run_until([&] { return !keeps_primary(stage); }, 5s, 10ms);
  stage.primary.pause();
  stage.sim.run_for(5s);
  stage.replica.lose_power();
  stage.primary.resume();
  require(stage, stage.sim.run_until([&] { return keeps_primary(stage); }, 15s),
          "the complete replica was dropped");
}

// The primary restarts with the nodes.conf that it had as a replica of a node that cannot be promoted.
void primary_is_reverted(SyncStage& stage) {
  const std::string as_replica = stage.replica.node().unsaved_state(stage.replica.now()).text();
  stage.replica.fail_over("");
  stage.sim.run_for(3s);
  stage.primary.configure([](NodeSettings& settings) { settings.replica_no_failover = true; });
  stage.replica.lose_power();
  stage.replica.revert_conf(as_replica);
  stage.replica.start();
  require(stage, stage.await_write(stage.host(2), 15s), "the replicas follow each other");
}

void primary_stalls_and_dies(SyncStage& stage) {
  write_for(stage, 2s);
  stage.primary.pause();
  stage.sim.run_for(4700ms);
  stage.primary.resume();
  write_for(stage, 3s);
  require(stage, keeps_primary(stage), "a needless failover");
  stage.primary.lose_power();
  require(stage, stage.await_write(stage.replica, 5600ms), "the failover is late");
}

// The replaced primary's last write reaches only the third node, which is slow to save nodes.conf.
template <bool kKnowsSuccessor>
void late_write_arrives(SyncStage& stage) {
  write_for(stage, 1s);
  Host& third = stage.host(2);
  third.slow_disk(30ms, 40ms);
  stage.sim.network().cut(stage.primary.machine(), stage.replica.machine());
  stage.cut_replication(stage.primary, stage.replica);
  const std::uint64_t full_syncs = stage.sim.journal().tally().count(EventKind::kFullCopy);
  stage.replica.fail_over("force");
  stage.sim.run_for(30ms);
  if (kKnowsSuccessor)
    stage.sim.run_until(
        [&] { return third.node().sync.shard_record()->primary().node == stage.replica.node_id(); }, 2s, 1ms);
  stage.primary.data().replication().request_acks();
  stage.sim.run_for(4s);
  require(stage, stage.sim.journal().tally().count(EventKind::kFullCopy) == full_syncs,
          "a needless full sync");
  require(stage, stage.await_write(stage.replica, 2s), "the shard is down");
}

// The primary needs the third node, which has given its promise to the candidate.
void candidate_dies_after_its_request(SyncStage& stage) {
  write_for(stage, 1s);
  stage.primary.slow_disk(30ms, 40ms);
  stage.host(2).slow_disk(30ms, 40ms);
  stage.replica.fail_over("force");
  stage.sim.run_for(30ms);
  stage.replica.kill();
  require(stage, stage.await_write(stage.primary, 3s), "the shard is down");
}

// The third node gives its promise, but the candidate does not get it, and the primary hears of neither.
void proposal_is_never_chosen(SyncStage& stage) {
  write_for(stage, 1s);
  Host& third = stage.host(2);
  const auto has_applied_all = [&] {
    return third.data().data().offset() == stage.primary.data().data().offset();
  };
  stage.sim.network().cut(stage.replica.machine(), stage.primary.machine());
  stage.sim.network().cut(third.machine(), stage.replica.machine());
  stage.replica.fail_over("force");
  stage.sim.run_for(100ms);
  stage.primary.data().replication().request_acks();
  stage.sim.run_for(200ms);
  require(stage, !has_applied_all(), "the stream was not paused");
  require(stage, stage.sim.run_until(has_applied_all, 1s), "the stream is still paused");
}

void most_acceptors_retire(SyncStage& stage) {
  stage.sim.run_for(2s);
  int stopped = 0;
  for (const auto& host : stage.sim.hosts()) {
    if (host.get() != &stage.primary &&
        stage.primary.node().sync.shard_record()->has_acceptor(host->node_id()) && ++stopped <= 3)
      host->shut_down();
  }
  stage.sim.run_for(1s);
  require(stage, std::ranges::count_if(stage.sim.hosts(), &Host::is_up) == 3, "the shutdown is slow");
  stage.sim.run_for(4s);
  require(stage, serves(stage), "the votes have left");
  stage.sim.heal();
  stage.sim.run_for(5s);
  require(stage, stage.primary.node().views.quorum_info().acceptors.size() == 5, "the votes did not return");
}

// If the other hosts are stopped next, any two of the three must be able to start.
void one_of_three_hosts_stops(SyncStage& stage) {
  stage.sim.run_for(2s);
  for (const std::uint32_t node : {2U, 5U}) stage.host(node).shut_down();
  stage.sim.run_for(2s);
  const insync::Record& record = *stage.primary.node().sync.shard_record();
  for (std::uint32_t lost = 0; lost < 3; ++lost) {
    const auto survives = [&](const NodeId& id) {
      return id != stage.host(lost).node_id() && id != stage.host(lost + 3).node_id();
    };
    require(stage, record.is_quorum(survives), "one host has most votes");
  }
  require(stage, !stage.host(2).is_up() && !stage.host(5).is_up(), "the shutdown is slow");
}

ClusterShape one_shard(std::size_t min_sync_replicas, std::uint32_t zones = 0, std::uint32_t replicas = 2) {
  return {.primaries = 1,
          .replicas_each = replicas,
          .zones = zones,
          .min_sync_replicas = min_sync_replicas,
          .has_all_slots = false,
          .quorum = ClusterQuorum::kNodes};
}

}  // namespace

}  // namespace sick_host

std::span<const SyncScenario> sick_scenarios() {
  using namespace sick_host;
  static const ClusterShape kSixNodes{.has_all_slots = false};
  static const ClusterShape kNeedsReplica{.min_sync_replicas = 1, .has_all_slots = false};
  static const SyncScenario kScenarios[] = {
      {"primary_disk_is_full", one_shard(1), primary_is_sick<kUnwritableDisk>},
      {"primary_port_is_blocked", kSixNodes, primary_is_sick<kClientPortRejects>},
      {"primary_runs_a_script", one_shard(0), primary_is_sick<kEndlessScript>},
      {"primary_is_sick_twice", one_shard(1), primary_is_sick_twice},
      {"fault_is_brief", one_shard(1), fault_is_brief},
      {"all_snapshots_fail", one_shard(0), all_snapshots_fail},
      {"both_disks_fail", kSixNodes, both_disks_fail},
      {"successor_would_lack_replicas", kNeedsReplica, successor_would_lack_replicas},
      {"one_path_is_blocked", kSixNodes, one_path_is_blocked},
      {"blocked_node_would_fail_back",
       {.zones = 3, .failback = FailbackMode::kYes, .has_all_slots = false},
       blocked_node_would_fail_back},
      {"idle_voter_has_a_full_disk", one_shard(1), idle_voter_has_a_full_disk},
      {"disk_fails_under_a_new_epoch", kSixNodes, disk_fails_under_a_new_epoch},
      {"one_replica_is_slow", one_shard(1), one_replica_is_slow},
      {"slow_replica_is_needed", one_shard(2), slow_replica_is_needed},
      {"slow_replica_is_the_only_remote_one", one_shard(1, 2), slow_replica_is_needed},
      {"replica_is_far_away", one_shard(1), replica_is_far_away},
      {"new_primary_is_lost",
       {.min_sync_replicas = 1, .has_all_slots = false, .quorum = ClusterQuorum::kNodes},
       new_primary_is_lost},
      {"primary_stalls_and_dies",
       {.node_timeout = 5s, .has_all_slots = false, .quorum = ClusterQuorum::kNodes},
       primary_stalls_and_dies},
      {"primary_is_reverted", one_shard(1), primary_is_reverted},
      {"late_write_follows_a_promise", one_shard(1), late_write_arrives<false>},
      {"late_write_follows_the_record", one_shard(1), late_write_arrives<true>},
      {"candidate_dies_after_its_request", one_shard(1), candidate_dies_after_its_request},
      {"proposal_is_never_chosen", one_shard(1), proposal_is_never_chosen},
      {"most_acceptors_retire", one_shard(1, 0, 5), most_acceptors_retire},
      {"one_of_three_hosts_stops", one_shard(1, 3, 5), one_of_three_hosts_stops}};
  return kScenarios;
}

}  // namespace skein::sim
