#include "runs/sync_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

ClusterShape with_sync_replication(ClusterShape shape) {
  if (!shape.is_synchronous()) shape.sync_replication = SyncMode::kYes;
  return shape;
}

// The replica is cut off from the primary's stream, and is then promoted.
void lagging_member_is_promoted(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  stage.write(stage.primary);
  stage.primary.lose_power();
  stage.await_write(stage.replica, 10s);
}

// A connection has two writes outstanding, and the replica gets only the first.
void pipeline_is_partly_committed(SyncStage& stage) {
  DataNode& primary = stage.primary.data();
  primary.write({});
  stage.sim.run_until([&] { return stage.replica.data().stamp().offset == primary.stamp().offset; }, 1s, 1us);
  stage.sim.network().cut(primary.machine(), stage.replica.data().machine());
  primary.write({});
  stage.sim.run_for(100ms);
  stage.primary.lose_power();
  stage.await_write(stage.replica, 10s);
}

// A partitioned primary takes a new epoch and turns synchronous replication on. Its replica is elected in the
// same epoch, and begins a series of its own.
void series_begins_in_unheard_epoch(SyncStage& stage) {
  const auto turn = [&](bool is_on) {
    for (Host* host : {&stage.primary, &stage.replica})
      host->configure([&](NodeSettings& settings) { settings.sync_replication = yes_or_no(is_on); });
  };
  stage.cut_replication(stage.primary, stage.replica);
  turn(false);
  stage.sim.run_for(1s);
  stage.sim.cut_off(stage.primary.id());
  stage.primary.bump_epoch();
  turn(true);
  stage.await_write(stage.replica, 30s);
  stage.sim.run_for(1s);
  stage.write(stage.replica);
}

// A key moves to a primary whose replica is cut off from its stream, and that replica is then promoted.
void moved_key_is_not_replicated(SyncStage& stage) {
  Host& target = stage.host(1);
  stage.sim.open_slot(Slot{0}, stage.primary.id(), target.id());
  stage.sim.run_for(200ms);
  stage.cut_replication(target, stage.host(4));
  const auto is_answered = std::make_shared<bool>(false);
  stage.primary.data().migrate(Slot{0}, KeyNumber{}, {target.ip(), target.settings().port, 0, 0},
                               [is_answered](bool /*has_moved*/) { *is_answered = true; });
  stage.sim.run_until([&] { return *is_answered; }, 700ms, 1ms);
  target.lose_power();
  stage.sim.run_for(10s);
  stage.primary.set_slot(Slot{0}, "stable", {});
  stage.host(4).set_slot(Slot{0}, "stable", {});
}

// The new primary has a write that the other member lacks.
void inherited_write_is_read(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.host(6));
  stage.cut_replication(stage.replica, stage.host(6));
  stage.write(stage.primary);
  stage.primary.kill();
  for (int i = 0; i < 10; ++i) stage.request(stage.replica, true, 50ms);
  stage.replica.kill();
  stage.await_write(stage.host(6), 10s);
}

// A write can never be committed. It is read before and after the primary finds that it has too few replicas,
// and then its client times out.
void uncommitted_write_is_read(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  stage.write(stage.primary);
  stage.request(stage.primary, true, 3s);
  stage.request(stage.primary, true, 100ms);
  stage.sim.run_for(2s);
}

// The primary holds its lease, but cannot get the removal of its replica accepted.
void removal_is_not_chosen(SyncStage& stage) {
  stage.sim.cut_off(stage.primary.id());
  stage.write(stage.primary, 10s);
}

// The primary has continued alone, so the replica lacks acknowledged writes.
void continue_alone(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  stage.write(stage.primary, 5s);
}

void replica_returns_slowly(SyncStage& stage) {
  continue_alone(stage);
  stage.sim.run_for(3s);
  stage.sim.network().mend_all();
  stage.primary.slow_disk(100ms, 100ms);
  // The stream stops again while the record that adds the replica is being saved.
  stage.sim.run_until([&] { return stage.primary.is_saving(); }, 20s, 1ms);
  stage.cut_replication(stage.primary, stage.replica);
  stage.write(stage.primary);
  stage.sim.run_for(2s);
}

void only_member_dies(SyncStage& stage) {
  continue_alone(stage);
  stage.primary.kill();
  stage.sim.run_for(20s);
}

void removed_replica_remains(SyncStage& stage) {
  continue_alone(stage);
  stage.host(6).pause();
  stage.primary.kill();
  stage.sim.run_for(10s);
}

void primary_restarts_with_old_data(SyncStage& stage) {
  stage.primary.save_snapshot();
  stage.write(stage.primary);
  // The replica can reach the primary's data port, but cannot be promoted for a while.
  stage.host(1).pause();
  stage.host(2).pause();
  stage.primary.kill();
  stage.primary.revert_to_snapshot();
  stage.primary.start();
  stage.sim.run_for(3s);
}

// The old primary has the same config epoch as its successor, and asks the voters to confirm it while the
// successor is down. The successor has imported a slot, so it would stay a primary after losing the others.
void replaced_primary_asks_to_stay(SyncStage& stage) {
  stage.write(stage.primary);
  stage.host(2).bump_epoch();
  stage.sim.run_for(2s);
  stage.sim.cut_off(stage.primary.id());
  stage.primary.bump_epoch();
  stage.sim.run_for(50ms);
  stage.primary.lose_power();
  stage.await_write(stage.replica, 20s);
  stage.sim.network().mend_all();
  const Slot imported = stage.cluster.slots(Shard{1}).second;
  stage.sim.open_slot(imported, HostId{1}, stage.replica.id());
  stage.sim.give_slot(imported, HostId{1}, stage.replica.id());
  stage.sim.run_for(1s);
  stage.replica.kill();
  stage.host(1).bump_epoch();
  stage.host(2).bump_epoch();
  stage.sim.run_for(1s);
  stage.primary.start();
  stage.sim.run_for(20s);
}

void intact_member_is_silent(SyncStage& stage) {
  stage.replica.pause();
  stage.primary.kill();
  stage.primary.lose_data();
  stage.primary.start();
  stage.sim.run_for(30s);
}

// A member acknowledges writes that are then discarded in a failover. The old primary is promoted again and
// reuses their offsets.
void offsets_are_reused(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  for (int i = 0; i < 5; ++i) stage.write(stage.primary, 10ms);
  stage.replica.fail_over("force");
  stage.sim.run_for(300ms);
  stage.sim.network().mend_all();
  stage.sim.run_for(5s);
  stage.cut_replication(stage.primary, stage.host(6));
  stage.primary.fail_over("");
  stage.await_write(stage.primary, 5s);
}

// The old primary restarts from a file that ends in uncommitted writes, at a higher offset than the shard's.
void abandoned_file_is_loaded(SyncStage& stage) {
  stage.cut_replication(stage.primary, stage.replica);
  for (int i = 0; i < 5; ++i) stage.write(stage.primary, 10ms);
  const Dataset backup = stage.primary.data().data().to_file();
  stage.replica.fail_over("force");
  stage.await_write(stage.replica, 5s);
  stage.sim.network().mend_all();
  await_in_sync(stage.sim);
  stage.primary.kill();
  stage.replica.kill();
  stage.primary.restore_backup(backup);
}

// The primary removes its replica with the help of one acceptor, and is cut off before it can announce that.
// The replica then tries to take over.
void remove_unannounced(SyncStage& stage) {
  stage.sim.cut(stage.primary.id(), stage.replica.id());
  stage.sim.cut(stage.primary.id(), HostId{2});
  stage.write(stage.primary);
  stage.sim.run_until([&] { return stage.members_at(stage.primary) == 1; }, 4s, 50us);
  stage.sim.cut_off(stage.primary.id());
}

void removal_is_unannounced(SyncStage& stage) {
  remove_unannounced(stage);
  stage.replica.fail_over("force");
  stage.sim.run_for(3s);
}

void acceptor_loses_power(SyncStage& stage) {
  stage.host(1).slow_disk(50ms, 50ms);
  remove_unannounced(stage);
  stage.host(1).lose_power();
  stage.host(1).start();
  stage.replica.fail_over("force");
  stage.sim.run_for(4s);
}

// Each side of the partition has two of four acceptors.
void cluster_splits_in_half(SyncStage& stage) {
  stage.sim.cut_apart({stage.primary.id(), HostId{1}});
  stage.write(stage.primary, 5s);
  stage.sim.run_for(4s);
  stage.replica.fail_over("force");
  stage.sim.run_for(3s);
}

}  // namespace

SyncStage::SyncStage(std::uint64_t seed, const ClusterShape& shape, Witness::Depth depth)
    : sim(Seed{seed}, depth),
      cluster(sim.cluster(with_sync_replication(shape))),
      primary(host(0)),
      replica(host(shape.primaries)) {
  if (await_in_sync(sim) && !await_write(primary, 5s)) sim.journal().violation("the first write has failed");
}

std::optional<WriteReply> SyncStage::request(Host& to, bool is_read, nanoseconds limit) {
  const auto answer = std::make_shared<std::optional<WriteReply>>();
  to.take_request({.reply = [answer](const WriteReply& reply) { *answer = reply; }, .is_read = is_read});
  const nanoseconds end = sim.elapsed() + limit;
  sim.run_until([&] { return answer->has_value(); }, limit, 5ms);
  // A refused client waits a moment before it retries.
  if (*answer && (*answer)->answer != WriteAnswer::kAcknowledged)
    sim.run_for(std::clamp<nanoseconds>(end - sim.elapsed(), 0ms, 40ms));
  return *answer;
}

bool SyncStage::write(Host& to, nanoseconds limit) {
  const auto reply = request(to, false, limit);
  return reply && reply->answer == WriteAnswer::kAcknowledged;
}

bool SyncStage::await_write(Host& to, nanoseconds limit) {
  for (const nanoseconds end = sim.elapsed() + limit; sim.elapsed() < end && !sim.violation();) {
    if (write(to, std::min<nanoseconds>(end - sim.elapsed(), 3s))) return true;
  }
  return false;
}

void SyncStage::cut_replication(Host& a, Host& b) {
  sim.network().cut(a.data().machine(), b.data().machine());
  sim.network().cut(b.data().machine(), a.data().machine());
}

void SyncStage::finish() {
  sim.heal();
  sim.run_for(1s);
  if (!sim.await(Agreement::kHealth, 60s) || !await_in_sync(sim)) return;
  if (!await_write(sim.host(cluster.primary(Shard{0})), 30s))
    sim.journal().violation("the shard does not serve");
  sim.await_data(30s);
}

std::optional<std::string> SyncScenario::run(std::uint64_t seed) const {
  SyncStage stage(seed, shape);
  script(stage);
  stage.finish();
  const Tally& tally = stage.sim.journal().tally();
  const std::uint64_t allowed = tally.exemptions.contains(loss) ? tally.exemptions.at(loss) : 0;
  if (tally.count(EventKind::kLostWrite) > allowed) stage.sim.journal().violation("a write is lost");
  if (!loss.empty() && allowed == 0) stage.sim.journal().violation("the expected loss has not happened");
  return stage.sim.take_violation();
}

std::span<const SyncScenario> sync_scenarios() {
  static const SyncScenario kScenarios[] = {
      {"lagging_member_is_promoted", {}, lagging_member_is_promoted},
      {"series_begins_in_unheard_epoch", {}, series_begins_in_unheard_epoch},
      {"pipeline_is_partly_committed", {}, pipeline_is_partly_committed},
      {"moved_key_is_not_replicated", {}, moved_key_is_not_replicated},
      {"inherited_write_is_read", {.replicas_each = 2}, inherited_write_is_read},
      {"uncommitted_write_is_read", {.min_sync_replicas = 1}, uncommitted_write_is_read},
      {"removal_is_not_chosen", {.node_timeout = 15s}, removal_is_not_chosen},
      {"replica_returns_slowly", {}, replica_returns_slowly},
      {"only_member_dies", {}, only_member_dies},
      {"removed_replica_remains", {.replicas_each = 2}, removed_replica_remains},
      {"primary_restarts_with_old_data", {}, primary_restarts_with_old_data},
      {"replaced_primary_asks_to_stay", {}, replaced_primary_asks_to_stay},
      {"intact_member_is_silent", {}, intact_member_is_silent},
      {"offsets_are_reused", {.replicas_each = 2}, offsets_are_reused},
      {"abandoned_file_is_loaded", {}, abandoned_file_is_loaded},
      {"removal_is_unannounced", {.node_timeout = 15s}, removal_is_unannounced},
      {"acceptor_loses_power", {.node_timeout = 15s}, acceptor_loses_power},
      {"cluster_splits_in_half", {.primaries = 4}, cluster_splits_in_half}};
  return kScenarios;
}

}  // namespace skein::sim
