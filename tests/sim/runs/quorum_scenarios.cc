#include "runs/quorum_scenarios.h"

#include <algorithm>
#include <functional>

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

void demand(SyncStage& stage, bool holds, const char* violation) {
  if (!holds) stage.sim.journal().violation(violation);
}

// The step is shorter than any network delay, so no other node has seen the change when this returns.
void step_until(SyncStage& stage, const std::function<bool()>& condition) {
  demand(stage, stage.sim.run_until(condition, 3s, 50us), "the scenario has missed a step");
}

// The write is not retried, but the simulated network delays one packet in a thousand by up to 200 ms.
void demand_service(SyncStage& stage, nanoseconds after) {
  stage.sim.run_for(after);
  const HostId owner = stage.cluster.primary(Shard{0});
  demand(stage, owner != kNobody && stage.write(stage.sim.host(owner), 500ms), "the shard is down");
}

bool owns_first_slot(const Host& host) { return host.node().topology().owner(Slot{0}) == kSelf; }

void set_quorum(Host& host, ClusterQuorum quorum) {
  host.configure([quorum](NodeSettings& settings) { settings.quorum = quorum; });
}

void export_first_slot(SyncStage& stage) {
  stage.sim.data().migrations().use(stage.cluster.shape().primaries, [](const Host& /*host*/) {});
  stage.sim.data().on_operated(Slot{0});
  MigrationRequest request{{}, stage.host(1).node_id()};
  request.slots.set(Slot{0});
  stage.primary.operate(
      [&](ClusterNode& node, Now now) { return node.migrator().start_exports({&request, 1}, now); });
}

void only_primary_is_killed(SyncStage& stage) {
  stage.primary.kill();
  demand_service(stage, 400ms);
}

// The acceptors have heard of a higher epoch by the time that they choose the successor.
void epoch_rises_during_failover(SyncStage& stage) {
  stage.primary.kill();
  stage.host(1).bump_epoch();
  demand_service(stage, 1s);
}

void partitioned_primary_bumps_epoch(SyncStage& stage) {
  stage.sim.cut_off(stage.primary.id());
  stage.primary.bump_epoch();
  stage.primary.bump_epoch();
  demand_service(stage, 5s);
}

// The successor learns the record with the new epoch only from the acceptors.
void successor_misses_a_bump(SyncStage& stage) {
  stage.sim.cut(stage.primary.id(), stage.replica.id());
  const Epoch before = stage.primary.node().topology().self().config_epoch;
  stage.primary.bump_epoch();
  step_until(stage, [&] { return stage.primary.node().topology().self().config_epoch > before; });
  stage.primary.lose_power();
  demand_service(stage, 6s);
}

// Another shard takes a slot from a dead primary, and only the acceptors know.
void successor_misses_a_newer_claim(SyncStage& stage) {
  const Slot slot{1};
  const HostId target{1};
  stage.sim.open_slot(slot, stage.primary.id(), target);
  stage.sim.cut(stage.replica.id(), target);
  stage.primary.lose_power();
  stage.sim.set_slot(target, slot, "node", target);
  step_until(stage, [&] {
    return stage.host(2).node().topology().owner(slot) ==
           stage.host(2).node().topology().find(stage.host(1).node_id());
  });
  // Ordinary UPDATEs use the acceptors' own connections, and so do not arrive.
  for (const auto& host : stage.sim.hosts())
    stage.sim.network().block_connections(host->machine(), stage.replica.machine(), Network::Firewall::kDrop);
  stage.replica.fail_over("force");
  stage.sim.run_for(1s);
  demand(stage, owns_first_slot(stage.replica), "the shard is down");
  demand(stage, stage.replica.node().topology().owner(slot) != kSelf, "the successor takes a slot back");
}

// The successor's slot map still has a slot that the record has given up.
void successor_misses_a_deleted_slot(SyncStage& stage) {
  const std::string_view slot[] = {"1"};
  stage.sim.cut(stage.primary.id(), stage.replica.id());
  stage.primary.operate([&](ClusterNode& node, Now now) { return node.commands.del_slots(slot, now); });
  step_until(stage, [&] { return stage.primary.node().commands.claim_status() == ClaimStatus::kRecorded; });
  stage.primary.lose_power();
  stage.sim.run_for(6s);
  demand(stage, stage.replica.node().topology().owner(Slot{1}) != kSelf, "the successor takes a slot back");
  stage.sim.heal();
  stage.sim.run_for(5s);
  stage.replica.operate([&](ClusterNode& node, Now now) { return node.commands.add_slots(slot, now); });
}

// The source reaches the target and its own replica, which are no quorum.
void release_is_not_recorded(SyncStage& stage) {
  export_first_slot(stage);
  const Host& target = stage.host(1);
  step_until(stage, [&] { return target.node().migrator().marks().phase == MigrationPhase::kTaken; });
  for (const auto& host : stage.sim.hosts()) {
    if (host->id().value % 5 > 1) stage.sim.cut(host->id(), stage.primary.id());
  }
  stage.sim.run_for(1s);
  demand(stage, target.node().migrator().marks().phase == MigrationPhase::kTaken,
         "the job ends while the source's record has the slot");
}

// The target's proposal is accepted, but the answers take longer than a handover may wait before it is
// undone.
void target_claim_is_undecided(SyncStage& stage) {
  export_first_slot(stage);
  Host& target = stage.host(1);
  const Epoch before = target.node().current_epoch();
  step_until(stage, [&] { return target.node().current_epoch() > before; });
  for (const auto& host : stage.sim.hosts()) host->fill_disk(host->id().value % 5 > 1);
  stage.sim.run_for(3s);
  demand(stage, !owns_first_slot(target), "the target takes slots without a record");
  demand(stage, target.node().migrator().marks().phase == MigrationPhase::kTaken,
         "the target aborts while its claim is undecided");
}

// The zone holds both primaries.
void crowded_zone_is_lost(SyncStage& stage) {
  stage.replica.fail_over("");
  stage.sim.run_for(3s);
  for (const auto& host : stage.sim.hosts()) {
    if (host->settings().availability_zone == "1") host->lose_power();
  }
  demand_service(stage, 6s);
}

void primary_loses_both_peers(SyncStage& stage) {
  for (const std::uint32_t peer : {1U, 2U}) {
    stage.host(peer).kill();
    stage.sim.run_for(4s);
  }
  demand(stage, stage.primary.node().state() == ClusterState::kFail && !stage.write(stage.primary),
         "the primary serves without a quorum");
  stage.primary.fail_over("takeover");
  demand_service(stage, 500ms);
}

void one_link_is_cut(SyncStage& stage) {
  stage.sim.cut(stage.primary.id(), stage.replica.id());
  stage.sim.run_for(6s);
  demand(stage, stage.await_write(stage.primary, 3s), "one replica has caused a failover");
}

// Five acceptors would not survive three failures, unless the other nodes took the failed ones' places.
void acceptors_fail_in_turn(SyncStage& stage) {
  std::vector<NodeId> victims = stage.primary.node().views.quorum_info().acceptors;
  std::erase(victims, stage.primary.node_id());
  for (const NodeId& id : std::span(victims).first(3)) {
    stage.sim.host(stage.sim.data().hosts().at(id)->id()).kill();
    stage.sim.run_for(2s);
  }
  demand_service(stage, 3s);
}

void quorum_switches_only_unanimously(SyncStage& stage) {
  for (const ClusterQuorum quorum : {ClusterQuorum::kPrimaries, ClusterQuorum::kNodes}) {
    const auto has_switched = [&] {
      return stage.primary.node().views.quorum_info().uses_nodes == (quorum == ClusterQuorum::kNodes);
    };
    for (const auto& host : stage.sim.hosts()) {
      demand(stage, !has_switched(), "the shard switches before every node has the setting");
      set_quorum(*host, quorum);
      for (int i = 0; i < 20; ++i) demand_service(stage, 20ms);
    }
    demand(stage, has_switched(), "the shard does not switch");
  }
}

// The first shard cannot switch back, because its primary does not hear one node. If the other shards became
// asynchronous, the second primary could renew its write lease with the first, after both had been replaced.
void both_settings_are_turned_off(SyncStage& stage) {
  const auto set_sync_replication = [&](bool is_on) {
    for (const auto& host : stage.sim.hosts())
      host->configure([is_on](NodeSettings& settings) { settings.sync_replication = yes_or_no(is_on); });
  };
  const auto count_synchronous = [&] {
    return std::ranges::count_if(stage.sim.hosts(),
                                 [](const auto& host) { return host->node().sync.shard_record()->is_on; });
  };
  stage.sim.cut(stage.primary.id(), HostId{5});
  for (const auto& host : stage.sim.hosts()) set_quorum(*host, ClusterQuorum::kPrimaries);
  set_sync_replication(false);
  stage.sim.run_for(4s);
  demand(stage, stage.primary.node().views.quorum_info().uses_nodes, "the scenario has missed a step");
  demand(stage, count_synchronous() == 6, "an asynchronous shard runs beside one with a claim");
  stage.sim.heal();
  demand(stage, stage.sim.run_until([&] { return count_synchronous() == 0; }, 20s),
         "the shards stay synchronous");
  set_sync_replication(true);
}

ClusterShape voting(ClusterShape shape) {
  shape.quorum = ClusterQuorum::kNodes;
  shape.has_all_slots = false;
  return shape;
}

}  // namespace

std::span<const SyncScenario> quorum_scenarios() {
  static const SyncScenario kScenarios[] = {
      {"only_primary_is_killed", voting({.primaries = 1, .replicas_each = 2, .node_timeout = 15s}),
       only_primary_is_killed},
      {"epoch_rises_during_failover", voting({}), epoch_rises_during_failover},
      {"partitioned_primary_bumps_epoch", voting({}), partitioned_primary_bumps_epoch},
      {"successor_misses_a_bump", voting({}), successor_misses_a_bump},
      {"successor_misses_a_newer_claim", voting({.node_timeout = 15s}), successor_misses_a_newer_claim},
      {"successor_misses_a_deleted_slot", voting({}), successor_misses_a_deleted_slot},
      {"release_is_not_recorded", voting({.primaries = 5}), release_is_not_recorded},
      {"target_claim_is_undecided", voting({.primaries = 5}), target_claim_is_undecided},
      {"crowded_zone_is_lost", voting({.primaries = 2, .zones = 3}), crowded_zone_is_lost},
      {"primary_loses_both_peers", voting({.primaries = 1, .replicas_each = 2}), primary_loses_both_peers},
      {"one_link_is_cut", voting({.primaries = 1, .replicas_each = 2}), one_link_is_cut},
      {"acceptors_fail_in_turn", voting({.primaries = 1, .replicas_each = 5}), acceptors_fail_in_turn},
      {"quorum_switches_only_unanimously", voting({}), quorum_switches_only_unanimously},
      {"both_settings_are_turned_off", voting({}), both_settings_are_turned_off},
  };
  return kScenarios;
}

}  // namespace skein::sim
