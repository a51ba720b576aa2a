#include "runs/seal_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

void expect_service(SyncStage& stage, Host& host) {
  if (!stage.await_write(host, 30s)) stage.sim.journal().violation(host.name() + " does not serve");
}

void seal_each_write(SyncStage& stage) {
  for (Host* host : {&stage.primary, &stage.replica}) host->seal().set_fsync_always(true);
  stage.sim.run_for(200ms);
  expect_service(stage, stage.primary);
}

void cut_shard_power(SyncStage& stage) {
  stage.primary.lose_power();
  stage.replica.lose_power();
}

// The checks fail if the primary serves, because only the replica has the last write.
void restart_alone_from_snapshot(SyncStage& stage) {
  stage.primary.save_snapshot();
  expect_service(stage, stage.primary);
  stage.primary.kill();
  stage.replica.kill();
  stage.primary.revert_to_snapshot();
  stage.primary.start();
  stage.await_write(stage.primary, 15s);
}

void sealed_primary_returns_alone(SyncStage& stage) {
  seal_each_write(stage);
  stage.primary.slow_disk(20ms, 20ms);
  expect_service(stage, stage.primary);
  cut_shard_power(stage);
  stage.primary.start();
  expect_service(stage, stage.primary);
}

void sealed_replica_returns_alone(SyncStage& stage) {
  seal_each_write(stage);
  cut_shard_power(stage);
  stage.replica.start();
  expect_service(stage, stage.replica);
}

void primary_returns_with_an_uncommitted_write(SyncStage& stage) {
  seal_each_write(stage);
  stage.replica.lose_power();
  stage.write(stage.primary, 100ms);
  stage.primary.kill();
  stage.replica.start();
  expect_service(stage, stage.replica);
  stage.primary.start();
  await_in_sync(stage.sim);
  if (stage.sim.journal().tally().count(EventKind::kKeptCopy) > 0)
    stage.sim.journal().violation("an uncommitted write counts as a last copy");
}

// The power fails while a write is on its way to the disk, which must not put the seal ahead of the AOF.
void power_fails_during_fsync(SyncStage& stage) {
  seal_each_write(stage);
  stage.primary.slow_disk(200ms, 200ms);
  stage.primary.save_snapshot();
  stage.write(stage.primary, 100ms);
  // In the worst case, the disk keeps the unsynced bytes of the seal file and loses those of the AOF.
  stage.replica.lose_power();
  stage.primary.kill();
  stage.primary.revert_to_snapshot();
  stage.primary.start();
  expect_service(stage, stage.primary);
}

void older_file_is_put_back(SyncStage& stage) {
  seal_each_write(stage);
  restart_alone_from_snapshot(stage);
}

void fsync_always_is_turned_off(SyncStage& stage) {
  seal_each_write(stage);
  stage.primary.slow_disk(50ms, 50ms);
  stage.primary.seal().set_fsync_always(false);
  restart_alone_from_snapshot(stage);
}

// The AOF is behind the acknowledged writes at that moment.
void fsync_always_is_turned_on(SyncStage& stage) {
  stage.sim.run_for(1100ms);
  expect_service(stage, stage.primary);
  seal_each_write(stage);
}

void failover_changes_the_generation(SyncStage& stage) {
  seal_each_write(stage);
  stage.replica.fail_over("");
  expect_service(stage, stage.replica);
  await_in_sync(stage.sim);
  stage.sim.run_for(200ms);
  cut_shard_power(stage);
  stage.primary.start();
  expect_service(stage, stage.primary);
}

void seal_cannot_be_written(SyncStage& stage) {
  seal_each_write(stage);
  stage.primary.seal().set_fault(SealStore::Fault::kWritesFail);
  for (int i = 0; i < 3; ++i) expect_service(stage, stage.primary);
  stage.primary.seal().set_fault(SealStore::Fault::kNone);
  stage.sim.run_for(2s);
  sealed_primary_returns_alone(stage);
}

// Each node in turn takes a new incarnation. After that, the shard must stay stable without seals.
void seal_cannot_be_erased(SyncStage& stage) {
  seal_each_write(stage);
  stage.replica.seal().set_fault(SealStore::Fault::kErasuresFailToo);
  stage.replica.slow_disk(20ms, 20ms);
  expect_service(stage, stage.primary);
  await_in_sync(stage.sim);
  stage.primary.seal().set_fault(SealStore::Fault::kErasuresFailToo);
  stage.write(stage.primary);
  expect_service(stage, stage.replica);
  await_in_sync(stage.sim);
  const auto members = stage.replica.node().sync.shard_record()->members;
  stage.sim.run_for(20s);
  if (members != stage.replica.node().sync.shard_record()->members)
    stage.sim.journal().violation("the members keep changing");
}

void seal_write_hangs(SyncStage& stage) {
  seal_each_write(stage);
  stage.primary.slow_disk(20s, 20s);
  stage.write(stage.primary, 3s);
  if (stage.primary.node().views.doctor_text(stage.primary.now()).find("kSyncSeal") == std::string::npos)
    stage.sim.journal().violation("DOCTOR does not report the stalled seal");
  stage.replica.fail_over("");
  if (!stage.await_write(stage.replica, 3s)) stage.sim.journal().violation("the manual failover has failed");
}

// The replica is removed because its seal hangs, but has the newest data in memory. If it won the recovery,
// the record would list it again, and its outdated seal would pass an old file as complete.
void former_member_cannot_erase_its_seal(SyncStage& stage) {
  seal_each_write(stage);
  const Dataset old_file = stage.primary.data().data().to_file();
  const auto restart_from_old_file = [&](Host& host) {
    host.kill();
    host.restore_backup(old_file);
    host.seal().set_fault(SealStore::Fault::kNone);
    host.start();
  };
  stage.replica.seal().set_fault(SealStore::Fault::kHangsUntilRestart);
  expect_service(stage, stage.primary);
  stage.sim.run_for(200ms);
  stage.host(6).pause();
  restart_from_old_file(stage.primary);
  stage.sim.run_until(
      [&] { return stage.primary.node().sync.shard_record()->primary().node == stage.replica.node_id(); }, 5s,
      200us);
  restart_from_old_file(stage.replica);
  stage.sim.run_for(5s);
}

// A simulated primary hands over only to a replica whose heartbeats have reported data.
void prepare_handovers(SyncStage& stage) {
  Clients clients(stage.sim, 1, busy_slots(stage.cluster));
  if (!clients.write_to_each_slot()) stage.sim.journal().violation("a shard does not serve");
  stage.sim.run_for(stage.primary.settings().node_timeout);
}

// The replica exits first, while its primary is trying to hand over to it.
void stop_shard(SyncStage& stage) {
  prepare_handovers(stage);
  stage.primary.shut_down();
  stage.replica.stop_cleanly();
  stage.sim.run_until([&] { return !stage.primary.is_up(); }, 11s);
}

void stopped_replica_returns_alone(SyncStage& stage) {
  stop_shard(stage);
  stage.replica.start();
  expect_service(stage, stage.replica);
}

void restarts_again_during_recovery(SyncStage& stage) {
  stop_shard(stage);
  stage.primary.seal().set_fsync_always(true);
  for (const auto stop : {&Host::stop_cleanly, &Host::lose_power}) {
    stage.primary.start();
    stage.sim.run_for(300ms);
    (stage.primary.*stop)();
  }
  stage.primary.start();
  expect_service(stage, stage.primary);
}

// An operator restores the seal of an earlier clean stop, although the node has acknowledged more writes
// since.
void older_seal_is_put_back(SyncStage& stage) {
  stop_shard(stage);
  stage.primary.start();
  stage.replica.start();
  expect_service(stage, stage.primary);
  await_in_sync(stage.sim);
  stage.sim.run_for(1100ms);  // The replica rewrites its AOF after a full sync.
  stage.primary.seal().put_back_loaded_file();
  restart_alone_from_snapshot(stage);
}

// The first shard's primary is busy while both of its other acceptors hand over and stop.
void handovers_outrun_an_acceptor(SyncStage& stage) {
  prepare_handovers(stage);
  stage.primary.pause();
  stage.host(1).shut_down();
  stage.host(2).shut_down();
  stage.sim.run_for(2s);
  stage.primary.resume();
  stage.sim.run_for(2s);
  if (stage.host(1).is_up() || stage.host(2).is_up())
    stage.sim.journal().violation("a former primary has not exited");
  stage.replica.kill();
  expect_service(stage, stage.primary);
}

}  // namespace

std::span<const SyncScenario> seal_scenarios() {
  static const SyncScenario kScenarios[] = {
      {"sealed_primary_returns_alone", {}, sealed_primary_returns_alone},
      {"sealed_replica_returns_alone", {}, sealed_replica_returns_alone},
      {"primary_returns_with_an_uncommitted_write", {}, primary_returns_with_an_uncommitted_write},
      {"power_fails_during_fsync", {}, power_fails_during_fsync},
      {"older_file_is_put_back", {}, older_file_is_put_back},
      {"fsync_always_is_turned_off", {}, fsync_always_is_turned_off},
      {"fsync_always_is_turned_on", {}, fsync_always_is_turned_on},
      {"failover_changes_the_generation", {}, failover_changes_the_generation},
      {"seal_cannot_be_written", {}, seal_cannot_be_written},
      {"seal_cannot_be_erased", {}, seal_cannot_be_erased},
      {"seal_write_hangs", {}, seal_write_hangs},
      {"former_member_cannot_erase_its_seal", {.replicas_each = 2}, former_member_cannot_erase_its_seal},
      {"stopped_replica_returns_alone", {}, stopped_replica_returns_alone},
      {"restarts_again_during_recovery", {}, restarts_again_during_recovery},
      {"older_seal_is_put_back", {}, older_seal_is_put_back},
      {"handovers_outrun_an_acceptor", {.node_timeout = 15s}, handovers_outrun_an_acceptor}};
  return kScenarios;
}

void plan_seal_events(Sim& sim, std::uint64_t seed, nanoseconds span) {
  Random random(seed);
  if (!random.one_in(3)) return;
  for (const auto& host : sim.hosts()) {
    SealStore* const store = &host->seal();
    const auto for_a_while = [&](const auto& set) {
      const nanoseconds from = draw_between(random, 0s, span);
      sim.queue().after(from, [set] { set(true); });
      sim.queue().after(draw_between(random, from, span), [set] { set(false); });
    };
    store->set_fsync_always(!random.one_in(8));
    if (random.one_in(4)) for_a_while([store](bool is_on) { store->set_fsync_always(!is_on); });
    for (const auto fault : {SealStore::Fault::kWritesFail, SealStore::Fault::kErasuresFailToo}) {
      if (random.one_in(12))
        for_a_while(
            [store, fault](bool is_on) { store->set_fault(is_on ? fault : SealStore::Fault::kNone); });
    }
  }
}

}  // namespace skein::sim
