#include "runs/recovery_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// The primary hands over and exits with every write. Its successor, now the only member, crashes and restarts
// from an old snapshot.
void leave_newest_file_on_non_member(SyncStage& stage) {
  stage.replica.save_snapshot();
  stage.write(stage.primary);
  stage.primary.shut_down();
  stage.sim.run_until([&] { return !stage.primary.is_up(); }, 11s);
  stage.sim.run_for(2500ms);
  stage.replica.kill();
  stage.replica.revert_to_snapshot();
}

void non_member_starts_late(SyncStage& stage) {
  leave_newest_file_on_non_member(stage);
  stage.replica.start();
  stage.sim.run_for(4s);
}

void non_member_loads_slowly(SyncStage& stage) {
  leave_newest_file_on_non_member(stage);
  stage.primary.set_load_time(20s);
  stage.primary.start();
  stage.replica.start();
  stage.sim.run_for(20s);
}

// The only member restarts from an old snapshot while its replica is still fsyncing a newer full sync.
void full_sync_ends_after_restart(SyncStage& stage) {
  stage.primary.save_snapshot();
  stage.replica.kill();
  stage.replica.lose_data();
  stage.await_write(stage.primary, 10s);
  stage.replica.set_replication({.fsync_time = 5s});
  stage.replica.start();
  stage.sim.run_for(3s);
  stage.primary.kill();
  stage.primary.revert_to_snapshot();
  stage.primary.start();
  stage.sim.run_for(10s);
}

// Only a replica outside the in-sync set is left, so sync-recovery-timeout does not apply.
void no_member_restarts(SyncStage& stage) {
  set_recovery_timeout(stage.sim, 2s);
  stage.cut_replication(stage.primary, stage.replica);
  stage.write(stage.primary, 5s);
  stage.host(6).kill();
  stage.primary.kill();
  stage.sim.run_for(10s);
}

}  // namespace

void set_recovery_timeout(Sim& sim, milliseconds timeout) {
  for (const auto& host : sim.hosts())
    host->configure([timeout](NodeSettings& settings) { settings.sync_recovery_timeout = timeout; });
}

std::span<const SyncScenario> recovery_scenarios() {
  static const SyncScenario kScenarios[] = {
      {"non_member_starts_late", {.node_timeout = 15s}, non_member_starts_late},
      {"non_member_loads_slowly", {}, non_member_loads_slowly},
      {"full_sync_ends_after_restart", {}, full_sync_ends_after_restart},
      {"no_member_restarts", {.replicas_each = 2}, no_member_restarts}};
  return kScenarios;
}

}  // namespace skein::sim
