#include "runs/sync_run.h"

#include <fmt/format.h>

#include "runs/clients.h"
#include "runs/recovery_scenarios.h"
#include "runs/seal_scenarios.h"
#include "runs/seed_settings.h"
#include "runs/sick_run.h"

namespace skein::sim {

using namespace std::chrono_literals;

std::vector<FaultKind> draw_sync_faults(Random& random, const ClusterShape& shape) {
  using enum FaultKind;
  std::vector<FaultKind> kinds{kKill, kFailover};
  for (const FaultKind kind : {kPowerLoss,
                               kKillAfterVote,
                               kPause,
                               kCut,
                               kOneWayCut,
                               kPairCut,
                               kBreakLinks,
                               kStall,
                               kSlow,
                               kRepeat,
                               kSlowDisk,
                               kFullDisk,
                               kSeveralPrimaries,
                               kLaggingReplica,
                               kHandover,
                               kEmptyRestart,
                               kStaleRestart,
                               kMinority,
                               kReplicationCut,
                               kFirewall,
                               kVanishedAddress,
                               kFlapping}) {
    if (random.one_in(3)) kinds.push_back(kind);
  }
  for (const FaultKind kind :
       {kTornSave, kBumpEpochs, kEmptyPrimaries, kPowerCut, kWholeRestart, kSlotMove}) {
    if (random.one_in(10)) kinds.push_back(kind);
  }
  if (shape.quorum == ClusterQuorum::kNodes && random.one_in(4))
    kinds.insert(kinds.end(), {kSlotMove, kBumpEpochs});
  // CLUSTER REPLICATE can leave a shard without the replicas that it needs.
  if (shape.min_sync_replicas == 0 && random.one_in(8)) kinds.push_back(kReplicate);
  return kinds;
}

ClusterShape draw_sync_shape(Random& random) {
  ClusterShape shape;
  draw_size(shape, random);
  draw_settings(shape, random);
  shape.node_timeout = random.one_in(2) ? 2s : random.one_in(4) ? 5s : 1s;
  shape.sync_replication = SyncMode::kYes;
  shape.min_sync_replicas = random.one_in(5) ? 1 : 0;
  if (random.one_in(24)) shape.zones = 3;
  return shape;
}

namespace {

void set_sync_replication(Host& host, bool is_on) {
  host.configure([is_on](NodeSettings& settings) { settings.sync_replication = yes_or_no(is_on); });
}

// Turns the setting off and on again, on each node at its own time.
void plan_switching(Sim& sim, Random& random) {
  const nanoseconds off_at = draw_between(random, 0s, kSyncFaultSpan - 4s);
  const nanoseconds on_at = off_at + draw_between(random, 1s, 3s);
  for (const auto& host : sim.hosts()) {
    if (random.one_in(6)) continue;
    sim.queue().after(off_at + draw_between(random, 0s, 900ms),
                      [&host] { set_sync_replication(*host, false); });
    sim.queue().after(on_at + draw_between(random, 0s, 900ms),
                      [&host] { set_sync_replication(*host, true); });
  }
}

// Crashes and restarts a primary, and runs until just before its failback, so that the faults can interrupt
// that.
void approach_failback(Sim& sim) {
  sim.hosts().front()->kill();
  sim.run_for(100ms);
  sim.hosts().front()->start();
  sim.run_for(60s);
}

const Host* find_not_in_sync(const Sim& sim) {
  for (const auto& host : sim.hosts()) {
    if (!host->is_up()) return host.get();
    const SyncInfo info = host->node().views.sync_info();
    if (host->settings().quorum == ClusterQuorum::kNodes && !host->node().views.quorum_info().uses_nodes)
      return host.get();
    if (host->settings().is_witness) continue;
    if (info.state != SyncInfo::State::kOn || info.awaits_membership ||
        info.replicas_in_sync + 1 != info.nodes.size())
      return host.get();
  }
  return nullptr;
}

}  // namespace

void use_node_quorum(ClusterShape& shape, Random& random, std::uint32_t min_shards) {
  constexpr std::uint32_t kShardCounts[] = {1, 1, 2, 2, 3, 3, 5};
  shape.primaries = std::max(kShardCounts[random.below(std::size(kShardCounts))], min_shards);
  if (shape.primaries == 1) shape.replicas_each = 2;
  if (shape.primaries == 5) shape.replicas_each = 1;
  shape.sync_replication = SyncMode::kYes;
  shape.quorum = ClusterQuorum::kNodes;
}

void plan_quorum_switch(Sim& sim, Random& random, nanoseconds span) {
  nanoseconds at = draw_between(random, 0s, span - 5s);
  for (const ClusterQuorum quorum : {ClusterQuorum::kPrimaries, ClusterQuorum::kNodes}) {
    for (const auto& host : sim.hosts()) {
      sim.queue().after(at + draw_between(random, 0s, 500ms), [&host, quorum] {
        host->configure([quorum](NodeSettings& settings) { settings.quorum = quorum; });
      });
    }
    at += draw_between(random, 600ms, 4s);
  }
}

bool await_in_sync(Sim& sim, nanoseconds limit) {
  if (sim.run_until([&] { return find_not_in_sync(sim) == nullptr; }, limit)) return true;
  if (const Host* host = find_not_in_sync(sim))
    sim.journal().violation(
        fmt::format("{} is not in sync: {}", host->name(),
                    host->is_up() ? host->node().views.doctor_text(host->now()) : "it is down"));
  return false;
}

SeedRun run_sync_seed(Seed seed, bool fails_test, ClusterQuorum quorum) {
  Random random((seed.value * 2) + 1);
  ClusterShape shape = draw_sync_shape(random);
  if (quorum == ClusterQuorum::kNodes) use_node_quorum(shape, random);
  Sim sim(seed, Witness::Depth::kLight);
  Trouble trouble(sim, random.next(), draw_sync_faults(random, shape));
  trouble.allow_takeover(random.one_in(8));
  const Cluster cluster = sim.cluster(shape);
  sim.count_misses();
  await_in_sync(sim);
  if (random.one_in(8))
    sim.hosts().back()->configure([](NodeSettings& settings) { settings.replica_no_failover = true; });
  if (random.one_in(6)) set_recovery_timeout(sim, 2s);
  if (shape.zones > 0) approach_failback(sim);
  if (random.one_in(3)) {
    for (const auto& host : sim.hosts())
      host->set_clock_rate(random.one_in(2) ? kSlowestClock : kFastestClock);
  }
  Clients clients(sim, random.next(), busy_slots(cluster));
  clients.start(2 * shape.primaries);
  clients.start_readers(shape.primaries);
  sim.run_for(500ms);
  for (const auto& host : sim.hosts()) host->save_snapshot();

  if (shape.persistence == Persistence::kAofEverysec) plan_seal_events(sim, random.next(), kSyncFaultSpan);
  trouble.plan(static_cast<std::uint32_t>(4 + random.below(10)), kSyncFaultSpan);
  trouble.aim_at_role_changes(3);
  for (auto rounds = random.one_in(4) ? 1 + random.below(2) : 0; rounds > 0; --rounds)
    quorum == ClusterQuorum::kNodes ? plan_quorum_switch(sim, random, kSyncFaultSpan)
                                    : plan_switching(sim, random);
  plan_sick_hosts(sim, random, kSyncFaultSpan);
  sim.run_for(kSyncFaultSpan + 1s);
  trouble.end();
  if (!sim.violation()) calm_down(sim, trouble.moves());
  if (!sim.violation() && await_in_sync(sim)) {
    // A node that was suspected when the faults ended can still be marked FAIL, so writes are retried.
    const nanoseconds deadline = sim.elapsed() + 30s;
    while (!sim.violation() && !clients.write_to_each_slot()) {
      if (sim.elapsed() > deadline)
        sim.journal().violation("a shard does not accept writes after the faults");
    }
    clients.stop();
    sim.run_for(200ms);
    if (!sim.violation()) sim.await_data(30s + shape.replication.timeout);
  }
  SeedRun run{shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(),
              sim.journal().fingerprint()};
  if (!fails_test) static_cast<void>(sim.take_violation());
  return run;
}

}  // namespace skein::sim
