#include "runs/stall_scenarios.h"

#include <algorithm>

#include "runs/sick_run.h"

namespace skein::sim {

namespace stalled_member {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMegabyte = 1'000'000;

void require(SyncStage& stage, bool holds, const char* violation) {
  if (!holds) stage.sim.journal().violation(violation);
}

bool is_member(const SyncStage& stage, const Host& node) {
  return stage.primary.node().sync.shard_record()->find(node.node_id()) != nullptr;
}

// Removes the network's rare long delays, and lets the primary measure the round trips.
void calm_network(SyncStage& stage) {
  for (const auto& host : stage.sim.hosts())
    stage.sim.network().weather(host->machine()).has_outliers = false;
  stage.sim.run_for(1s);
  require(stage, stage.write(stage.primary), "the scenario has missed a step");
}

// The short limit then applies to the only replica.
void share_host(SyncStage& stage) {
  for (Host* node : {&stage.primary, &stage.replica})
    node->configure([](NodeSettings& settings) { settings.host_name = "shared"; });
  stage.sim.run_for(3s);
  calm_network(stage);
}

void require_commit_with_replica(SyncStage& stage, nanoseconds limit) {
  const std::uint64_t record = stage.primary.node().sync.shard_record()->id.number;
  require(stage, stage.write(stage.primary, limit), "the write was not acknowledged");
  require(stage, stage.primary.node().sync.shard_record()->id.number == record, "a needless removal");
}

void pause_for(SyncStage& stage, Host& node, nanoseconds span) {
  node.pause();
  stage.sim.queue().after(span, [&node] { node.resume(); });
}

void replica_freezes(SyncStage& stage) {
  calm_network(stage);
  stage.replica.pause();
  require(stage, stage.write(stage.primary, 560ms), "writes waited too long");
  const ClusterNode& primary = stage.primary.node();
  const SyncInfo info = primary.views.sync_info();
  require(stage,
          info.stalls == 1 && std::ranges::count(info.nodes, "stalled", &SyncInfo::Node::state) == 1 &&
              primary.views.doctor_text(stage.primary.now()).contains("SLOWLOG"),
          "the stall is not reported");
}

void replica_pauses_briefly(SyncStage& stage) {
  calm_network(stage);
  pause_for(stage, stage.replica, 350ms);
  require_commit_with_replica(stage, 1s);
}

// The primary's timer fires before it reads the acknowledgement.
void primary_stalls(SyncStage& stage) {
  share_host(stage);
  stage.replica.pause();
  stage.sim.queue().after(20ms, [&stage] { pause_for(stage, stage.primary, 1s); });
  stage.sim.queue().after(1100ms, [&stage] { stage.replica.resume(); });
  require_commit_with_replica(stage, 2s);
}

// The value takes 3 s, which is also beyond the lag limit.
void large_value_arrives(SyncStage& stage) {
  share_host(stage);
  stage.primary.data().replication().set_value_size(30 * kMegabyte);
  stage.replica.data().replication().limit_reads(kMegabyte);
  require_commit_with_replica(stage, 5s);
  stage.primary.data().replication().set_value_size(0);
}

// The replica has reported most of the value, and is then busy with it.
void large_value_is_applied(SyncStage& stage) {
  share_host(stage);
  stage.primary.data().replication().set_value_size(30 * kMegabyte);
  stage.replica.data().replication().limit_reads(9 * kMegabyte);
  stage.sim.queue().after(320ms, [&stage] { pause_for(stage, stage.replica, 650ms); });
  require_commit_with_replica(stage, 5s);
  stage.primary.data().replication().set_value_size(0);
}

// The replica makes progress all the time, but would need 10 s.
void replica_trickles(SyncStage& stage) {
  share_host(stage);
  stage.primary.data().replication().set_value_size(10'000);
  stage.replica.data().replication().limit_reads(100);
  const nanoseconds start = stage.sim.elapsed();
  require(stage, stage.write(stage.primary, 2400ms), "writes waited too long");
  require(stage, stage.sim.elapsed() - start > 1900ms, "a needless removal");
  stage.primary.data().replication().set_value_size(0);
  stage.replica.data().replication().limit_reads(kMegabyte);
}

void fsync_is_slow(SyncStage& stage) {
  share_host(stage);
  stage.replica.slow_disk(400ms, 401ms);
  require_commit_with_replica(stage, 2s);
}

// The write has taken 3 s on the primary, and takes 4 s on the replica.
void write_is_slow(SyncStage& stage) {
  share_host(stage);
  stage.primary.set_next_write_time(3s);
  pause_for(stage, stage.replica, 4s);
  stage.primary.data().write({});
  require_commit_with_replica(stage, 5s);
}

// The primary spends all its time on further writes while the replica is frozen.
void primary_stays_busy(SyncStage& stage) {
  share_host(stage);
  stage.replica.pause();
  stage.primary.data().write({});
  stage.sim.run_for(350ms);
  for (int write = 0; write < 20; ++write) {
    stage.primary.set_next_write_time(50ms);
    stage.primary.data().write({});
    stage.sim.run_for(50ms);
  }
  require(stage, !is_member(stage, stage.replica), "writes waited too long");
}

void link_gets_longer(SyncStage& stage) {
  share_host(stage);
  for (const milliseconds delay : {250ms, 550ms}) {
    stage.sim.network().weather(
        stage.replica.machine()) = {.least_delay = delay, .most_delay = delay + 1ms, .has_outliers = false};
    for (int write = 0; write < 12; ++write) require_commit_with_replica(stage, 2s);
  }
}

// For 10 s, the replica reads a little more slowly than the stream grows.
void writes_queue_up(SyncStage& stage) {
  share_host(stage);
  stage.replica.data().replication().limit_reads(700);
  nanoseconds largest{0};
  for (int write = 0; write < 2000; ++write) {
    stage.primary.data().replication().request_acks();
    stage.primary.data().look_again();
    stage.sim.run_for(5ms);
    if (write > 1000) largest = std::max(largest, stage.primary.data().commit_state().round_trip);
  }
  require(stage, largest > 0ms && largest < 50ms, "the round trip includes the queue");
}

// Each value takes 300 ms on the link to one replica, and no time on the other link.
void one_link_is_overloaded(SyncStage& stage) {
  calm_network(stage);
  stage.primary.data().replication().set_value_size(150'000);
  stage.replica.data().replication().limit_reads(50'000);
  for (int write = 0; write < 40; ++write) require_commit_with_replica(stage, 1s);
  stage.primary.data().replication().set_value_size(0);
}

// Each write takes 150 ms on the primary, and twice as long on one replica.
void one_replica_is_overloaded(SyncStage& stage) {
  calm_network(stage);
  for (int write = 0; write < 40; ++write) {
    stage.primary.set_next_write_time(150ms);
    pause_for(stage, stage.replica, 300ms);
    require_commit_with_replica(stage, 1s);
  }
}

// The writes are large, but do not explain the pauses. Each pause is too short to be a stall.
void replica_pauses_under_load(SyncStage& stage) {
  calm_network(stage);
  stage.primary.data().replication().set_value_size(100'000);
  for (int write = 0; write < 40 && is_member(stage, stage.replica); ++write) {
    pause_for(stage, stage.replica, 300ms);
    require(stage, stage.write(stage.primary, 1s), "the write was not acknowledged");
  }
  stage.primary.data().replication().set_value_size(0);
  require(stage, !is_member(stage, stage.replica), "the slow replica stayed");
}

void older_replica_pauses(SyncStage& stage) {
  stage.replica.data().replication().omit_progress_reports();
  calm_network(stage);
  pause_for(stage, stage.replica, 1500ms);
  require_commit_with_replica(stage, 2s);
  stage.replica.pause();
  require(stage, stage.write(stage.primary, 2400ms), "writes waited too long");
}

void needed_replica_pauses(SyncStage& stage) {
  calm_network(stage);
  pause_for(stage, stage.replica, 1500ms);
  stage.write(stage.primary, 1s);
  require(stage,
          stage.primary.node().views.sync_info().replicas_in_sync + 1 == stage.members_at(stage.primary),
          "a needless removal");
  require_commit_with_replica(stage, 1s);
  require(stage, is_member(stage, stage.replica), "a needless removal");
}

// This is what the primary sees when its own network fails.
void both_replicas_pause(SyncStage& stage) {
  calm_network(stage);
  for (const std::uint32_t replica : {3U, 6U}) pause_for(stage, stage.host(replica), 1500ms);
  require_commit_with_replica(stage, 2s);
}

void port_is_blocked_on_shared_host(SyncStage& stage) {
  share_host(stage);
  make_sick(stage.sim, stage.primary, SickFault::kClientPortDrops, 20s);
  stage.primary.data().write({});
  require(stage, stage.await_write(stage.replica, 12s), "the sick primary was not replaced");
}

void replica_stalls_repeatedly(SyncStage& stage) {
  calm_network(stage);
  nanoseconds last_wait{0};
  for (int round = 0; round < 3; ++round) {
    stage.replica.pause();
    require(stage, stage.write(stage.primary, 1100ms), "writes waited too long");
    stage.replica.resume();
    const nanoseconds removed_at = stage.sim.elapsed();
    stage.sim.run_until([&] { return is_member(stage, stage.replica); }, 20s, 10ms);
    const nanoseconds wait = stage.sim.elapsed() - removed_at;
    require(stage, wait > last_wait + 500ms, "the replica rejoined too soon");
    last_wait = wait;
  }
}

ClusterShape shard(std::uint32_t replicas, std::size_t min_sync_replicas = 0) {
  return {.replicas_each = replicas,
          .node_timeout = 5s,
          .min_sync_replicas = min_sync_replicas,
          .has_all_slots = false,
          .quorum = ClusterQuorum::kNodes,
          .replication = {.timeout = 20s}};
}

ClusterShape with_fsync(ClusterShape shape) {
  shape.persistence = Persistence::kAofAlways;
  return shape;
}

}  // namespace

}  // namespace stalled_member

std::span<const SyncScenario> stall_scenarios() {
  using namespace stalled_member;
  static const SyncScenario kScenarios[] = {
      {"replica_freezes", shard(2, 1), stalled_member::replica_freezes},
      {"replica_pauses_briefly", shard(2, 1), replica_pauses_briefly},
      {"primary_stalls", shard(1), primary_stalls},
      {"large_value_arrives", shard(1), large_value_arrives},
      {"large_value_is_applied", shard(1), large_value_is_applied},
      {"replica_trickles", shard(1), replica_trickles},
      {"fsync_is_slow", with_fsync(shard(1)), fsync_is_slow},
      {"write_is_slow", shard(1), write_is_slow},
      {"primary_stays_busy", shard(1), primary_stays_busy},
      {"link_gets_longer", shard(1), link_gets_longer},
      {"writes_queue_up", shard(1), writes_queue_up},
      {"one_link_is_overloaded", shard(2, 1), one_link_is_overloaded},
      {"one_replica_is_overloaded", shard(2, 1), one_replica_is_overloaded},
      {"replica_pauses_under_load", shard(2, 1), replica_pauses_under_load},
      {"older_replica_pauses", shard(2, 1), older_replica_pauses},
      {"last_remote_replica_pauses", shard(1), needed_replica_pauses},
      {"required_replica_pauses", shard(2, 2), needed_replica_pauses},
      {"both_replicas_pause", shard(2), both_replicas_pause},
      {"port_is_blocked_on_shared_host", shard(1), port_is_blocked_on_shared_host},
      {"replica_stalls_repeatedly", shard(2, 1), replica_stalls_repeatedly}};
  return kScenarios;
}

}  // namespace skein::sim
