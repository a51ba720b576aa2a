#include "runs/handover_scenarios.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;
using State = MigrationJob::State;

// With five shards, the source's replica can be elected without the target's vote.
const ClusterShape kHandoverShape{.primaries = 5, .node_timeout = 10s};

// Moves the slot that SyncStage writes to from the first shard to the second.
struct Migration {
  explicit Migration(SyncStage& on) : stage(on) {
    sim.data().migrations().use(kHandoverShape.primaries, [](const Host& /*host*/) {});
    sim.data().on_operated(Slot{0});
    MigrationRequest request{{}, target.node_id()};
    request.slots.set(Slot{0});
    source.operate([&](ClusterNode& node, Now now) {
      return node.migrator().start_exports({&request, 1}, now);
    });
  }

  // The step is shorter than any network delay, so no other node has seen the change when this returns.
  void await(const std::function<bool()>& condition) const {
    if (!sim.run_until(condition, 2s, 50us)) sim.journal().violation("the scenario has missed a step");
  }
  void await(const Host& host, MigrationPhase phase) const {
    await([&] { return host.node().migrator().marks().phase == phase; });
  }
  void await(const Host& host, State state) const {
    await([&] {
      const MigrationJob* const job = host.node().migrator().current_job();
      return job != nullptr && job->state == state;
    });
  }
  void await_promotion(const Host& host) const {
    if (!sim.run_until([&] { return host.node().topology().self().is_primary(); }, 40s, 5ms))
      sim.journal().violation("the scenario's replica was not promoted");
  }

  // The target claims the slot and acknowledges a write. No other shard hears of it, unless it is `informed`.
  void claim_in_isolation(const Host* informed) const {
    await(target, MigrationPhase::kTaken);
    sim.cut_apart({target.id(), target_replica.id()});
    if (informed != nullptr) {
      sim.network().mend(target.machine(), informed->machine());
      sim.network().mend(informed->machine(), target.machine());
      stage.cut_replication(source, source_replica);
    }
    sim.run_for(200ms);
    stage.write(target);
  }

  // The source's replica takes over, in a higher epoch than the target's.
  void replace_source() const {
    for (const std::uint32_t voter : {2U, 3U, 4U}) {
      stage.host(voter).bump_epoch();
      sim.run_for(100ms);
    }
    source.kill();
    sim.network().break_links(source_replica.data().machine());
    await_promotion(source_replica);
  }

  SyncStage& stage;
  Sim& sim = stage.sim;
  Host& source = stage.primary;
  Host& source_replica = stage.replica;
  Host& target = stage.host(1);
  Host& target_replica = stage.host(1 + kHandoverShape.primaries);
};

void write_follows_the_pause(SyncStage& stage) {
  const Migration move(stage);
  move.await(move.source, State::kPaused);
  stage.cut_replication(move.source, move.target);
  stage.write(move.source);
}

void source_replica_misses_the_grant(SyncStage& stage) {
  const Migration move(stage);
  move.await(move.source, State::kPaused);
  stage.cut_replication(move.source, move.source_replica);
  stage.cut_replication(move.target, move.target_replica);
  stage.sim.run_for(100ms);
  move.replace_source();
  stage.await_write(move.source_replica, 500ms);
}

void target_replica_misses_the_last_write(SyncStage& stage) {
  const Migration move(stage);
  move.await(move.target, State::kPauseRequested);
  stage.sim.network().cut(move.target.data().machine(), move.source.data().machine());
  stage.cut_replication(move.target, move.target_replica);
  stage.write(move.source);
  stage.sim.network().mend(move.target.data().machine(), move.source.data().machine());
  stage.sim.run_for(600ms);
  move.target.lose_power();
  move.await_promotion(move.target_replica);
}

void grant_is_late(SyncStage& stage) {
  const Migration move(stage);
  move.await(move.source, MigrationPhase::kGranted);
  stage.cut_replication(move.source, move.target);
  stage.await_write(move.source, 2s);
}

void claim_is_late(SyncStage& stage) {
  const Migration move(stage);
  move.await(move.target, MigrationPhase::kTaken);
  stage.cut_replication(move.target, move.target_replica);
  stage.write(move.source, 1500ms);
}

void target_dies_before_the_grant(SyncStage& stage) {
  const Migration move(stage);
  move.await(move.source, State::kSettling);
  move.target.kill();
  stage.sim.run_for(2s);
}

void source_replica_misses_the_release(SyncStage& stage) {
  const Migration move(stage);
  move.await(move.target, MigrationPhase::kTaken);
  stage.sim.cut(move.source.id(), move.source_replica.id());
  move.claim_in_isolation(&move.source);
  move.replace_source();
}

void source_fails_over_unaware(SyncStage& stage) {
  const Migration move(stage);
  move.claim_in_isolation(nullptr);
  move.replace_source();
  // The target hears the new primary's claim before that primary hears anything from the target.
  stage.sim.network().mend(move.source_replica.machine(), move.target.machine());
  stage.sim.run_for(4s);
}

// The new source's claim is held on its own connection, while the target's connection settles the job.
void old_claim_arrives_last(SyncStage& stage) {
  const Migration move(stage);
  Network& network = stage.sim.network();
  const MachineId source = move.source_replica.machine();
  const MachineId target = move.target.machine();
  move.claim_in_isolation(nullptr);
  move.replace_source();
  network.block_connections(source, target, Network::Firewall::kDrop);
  network.mend(target, source);
  move.await(move.source_replica, MigrationPhase::kReleased);
  // This discards the replies that still had the claim.
  network.block_connections(target, source, Network::Firewall::kReject);
  stage.sim.run_for(300ms);
  network.allow_connections(target, source);
  network.mend(source, target);
  move.await(move.target, MigrationPhase::kNone);
  network.allow_connections(source, target);
  stage.sim.run_for(4s);
}

}  // namespace

std::span<const SyncScenario> handover_scenarios() {
  static const SyncScenario kScenarios[] = {
      {"write_follows_the_pause", kHandoverShape, write_follows_the_pause},
      {"source_replica_misses_the_grant", kHandoverShape, source_replica_misses_the_grant},
      {"target_replica_misses_the_last_write", kHandoverShape, target_replica_misses_the_last_write},
      {"grant_is_late", kHandoverShape, grant_is_late},
      {"claim_is_late", kHandoverShape, claim_is_late},
      {"target_dies_before_the_grant", kHandoverShape, target_dies_before_the_grant},
      {"source_replica_misses_the_release", kHandoverShape, source_replica_misses_the_release},
      {"source_fails_over_unaware", kHandoverShape, source_fails_over_unaware},
      {"source_fails_over_unaware", kHandoverShape, source_fails_over_unaware},
      {"old_claim_arrives_last", kHandoverShape, old_claim_arrives_last}};
  return kScenarios;
}

}  // namespace skein::sim
