#include "runs/migration_run.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/cluster/topology/slot_ranges.h>

#include "runs/auto_run.h"
#include "runs/clients.h"
#include "runs/seed_settings.h"
#include "runs/sync_run.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

constexpr nanoseconds kMigrationSpan = 12s;
// The last shard can be drained and filled again, and three voters remain.
constexpr std::uint32_t kMigrationShards = 4;

// Starts jobs as an operator would, and injects faults after their steps.
class MigrationDriver {
 public:
  MigrationDriver(Sim& sim, std::uint32_t shards, std::uint64_t seed, std::vector<Slot> slots)
      : sim_(sim),
        shards_(shards),
        random_(seed),
        slots_(std::move(slots)),
        steps_per_fault_(8 + random_.below(60)) {
    sim.data().migrations().use(shards_, [this](const Host& host) { on_progress(host); });
  }

  void run_jobs() {
    if (is_stopped_) return;
    start_job();
    sim_.queue().after(draw_between(random_, 50ms, 900ms), [this] { run_jobs(); });
  }
  void stop() { is_stopped_ = true; }

 private:
  Host& any_host() { return *sim_.hosts().at(random_.below(sim_.hosts().size())); }

  void start_job() {
    Host& source = any_host();
    const Host& target = any_host();
    if (!source.is_running() || !source.node().topology().self().is_primary()) {
      if (!random_.one_in(10)) start_job();
      return;
    }
    const Topology& topology = source.node().topology();
    const NodeIndex named = topology.find(target.node_id());
    const NodeIndex primary = topology.node(named).is_primary() ? named : topology.node(named).primary;
    const SlotBitmap own = topology.slots_of(kSelf);
    SlotBitmap slots;
    for (const Slot slot : slots_) {
      if (own.has(slot) && random_.one_in(2)) slots.set(slot);
    }
    const std::uint32_t shard = source.id().value % shards_;
    if (shard + 1 == shards_ && random_.one_in(2)) slots = own;
    if (slots.empty() || primary.is_none() || primary == kSelf) return;
    const MigrationRequest request{slots, topology.node(primary).id};
    source.operate(
        [&](ClusterNode& node, Now now) { return node.migrator().start_exports({&request, 1}, now); });
    if (!random_.one_in(10)) return;
    sim_.queue().after(draw_between(random_, 0ms, 40ms), [&source] {
      source.operate([](ClusterNode& node, Now now) { return node.migrator().cancel_exports(now); });
    });
  }

  void on_progress(const Host& host) {
    if (is_stopped_ || random_.below(steps_per_fault_) != 0) return;
    // The victim is the node itself, a node of its shard, a node of the other shard, or any node.
    Host* victim = &any_host();
    const auto& peers = host.node().migrator().marks().peers;
    const std::uint64_t choice = random_.below(8);
    if (choice < 3) victim = &sim_.host(host.id());
    if (choice == 3) victim = &sim_.host(sibling_of(host));
    if (choice > 3 && choice < 7 && !peers.empty())
      victim = &sim_.host(sim_.data().hosts().at(peers[choice == 6 ? peers.size() - 1 : 0])->id());
    // A slow replica is what makes the barriers necessary.
    if (random_.one_in(2)) delay_replication(*victim);
    sim_.queue().after(draw_between(random_, 0ms, random_.one_in(2) ? 2ms : 30ms),
                       [this, victim] { strike(*victim); });
  }

  [[nodiscard]] HostId sibling_of(const Host& host) const {
    return {static_cast<std::uint32_t>((host.id().value + shards_) % sim_.hosts().size())};
  }

  void delay_replication(const Host& primary) {
    const HostId replica = sibling_of(primary);
    cut_for(primary.id(), replica, draw_between(random_, 50ms, 500ms));
  }

  void cut_for(HostId from, HostId to, nanoseconds span) {
    if (from == to) return;
    sim_.cut_one_way(from, to);
    sim_.queue().after(span, [this, from, to] {
      sim_.network().mend(sim_.host(from).machine(), sim_.host(to).machine());
    });
  }

  void strike(Host& victim) {
    if (is_stopped_) return;
    const nanoseconds span = draw_between(random_, 10ms, random_.one_in(2) ? 500ms : 5s);
    const std::uint64_t kind = random_.below(8);
    if (kind < 3) {
      sim_.journal().count(FaultKind::kKill);
      victim.kill();
      sim_.queue().after(span, [&victim] { victim.start(); });
    } else if (kind == 3) {
      sim_.journal().count(FaultKind::kPause);
      victim.pause();
      sim_.queue().after(span, [&victim] { victim.resume(); });
    } else if (kind == 4) {
      sim_.journal().count(FaultKind::kFailover);
      static_cast<void>(sim_.host(sibling_of(victim)).fail_over(""));
    } else {
      sim_.journal().count(FaultKind::kCut);
      victim.note("is partitioned");
      const std::uint64_t spared = kind == 5 ? victim.id().value % shards_ : shards_;
      for (const auto& other : sim_.hosts()) {
        if (other->id().value % shards_ == spared || (kind == 6 && random_.one_in(2))) continue;
        cut_for(victim.id(), other->id(), span);
        cut_for(other->id(), victim.id(), span);
      }
    }
  }

  Sim& sim_;
  std::uint32_t shards_;
  Random random_;
  std::vector<Slot> slots_;
  std::uint64_t steps_per_fault_;
  bool is_stopped_ = false;
};

const Host* find_unsettled(const Sim& sim) {
  for (const auto& host : sim.hosts()) {
    if (!host->is_up() || host->is_shutting_down() || host->node().migrator().is_busy() ||
        host->node().migrator().marks().phase != MigrationPhase::kNone)
      return host.get();
  }
  return nullptr;
}

void count_jobs(Sim& sim) {
  for (const auto& host : sim.hosts()) {
    for (const MigrationJob* const job : host->node().migrator().jobs()) {
      if (!job->is_export) continue;
      sim.journal().count(job->state == MigrationJob::State::kSucceeded ? EventKind::kMigrationDone
                                                                        : EventKind::kMigrationFailed);
    }
  }
  sim.journal().count(EventKind::kMigrationInherited, sim.data().migrations().inherited_jobs());
}

void check_settled(Sim& sim, Clients& clients, SyncMode mode) {
  const auto is_calm = [&] {
    sim.heal();
    return find_unsettled(sim) == nullptr;
  };
  if (!sim.run_until(is_calm, 60s, 1s) && !sim.violation()) {
    const Host& host = *find_unsettled(sim);
    return sim.journal().violation(fmt::format("a job does not settle on {}: {}", host.name(),
                                               host.node().views.doctor_text(host.now())));
  }
  if (const auto second = sim.data().migrations().find_second_owner())
    return sim.journal().violation(*second);
  if (!sim.await(Agreement::kHealth, 60s) || (mode == SyncMode::kYes && !await_in_sync(sim))) return;
  // As in an asynchronous shard, a primary without slots does not follow the replica that was elected for it.
  if (mode == SyncMode::kAuto && !await_automatic_state(sim)) return;
  const nanoseconds deadline = sim.elapsed() + 30s;
  while (!sim.violation() && !clients.write_to_each_slot()) {
    if (sim.elapsed() > deadline) sim.journal().violation("a slot does not accept writes after the faults");
  }
  clients.stop();
  sim.run_for(200ms);
  // This also finds leftover keys.
  if (!sim.violation() && sim.await_data(60s)) count_jobs(sim);
}

SeedRun run_migrations(Seed seed, bool fails_test, SyncMode mode, ClusterQuorum quorum) {
  Random random((seed.value * 2) + 1);
  ClusterShape shape{.primaries = kMigrationShards,
                     .replicas_each = random.one_in(4) ? 2U : 1U,
                     .node_timeout = random.one_in(2) ? 2s : 1s,
                     .sync_replication = mode};
  if (quorum == ClusterQuorum::kNodes) use_node_quorum(shape, random, 2);
  shape.replication = draw_replication_settings(random);
  Sim sim(seed, Witness::Depth::kLight);
  using enum FaultKind;
  Trouble trouble(sim, random.next(),
                  {kKill, kPause, kPairCut, kBreakLinks, kSlow, kSlowDisk, kLaggingReplica, kReplicationCut,
                   kHandover, kPowerLoss});
  const Cluster cluster = sim.cluster(shape);
  sim.count_misses();
  for (const auto& host : sim.hosts())
    host->configure([](NodeSettings& settings) { settings.allow_replica_migration = false; });
  if (shape.is_synchronous()) await_in_sync(sim);
  const std::vector<Slot> slots = busy_slots(cluster);
  for (const Slot slot : slots) sim.data().on_operated(slot);
  MigrationDriver driver(sim, shape.primaries, random.next(), slots);
  Clients clients(sim, random.next(), slots);
  if (!clients.put_to_rest(2)) sim.journal().violation("the old keys could not be written");
  sim.data().allow_documented_key_loss();
  // After this, the old keys are replicated and on disk.
  sim.run_for(1200ms);
  clients.start(6, 5ms, 60ms);
  if (shape.is_synchronous()) clients.start_readers(2);

  driver.run_jobs();
  if (quorum == ClusterQuorum::kNodes && random.one_in(4)) plan_quorum_switch(sim, random, kMigrationSpan);
  trouble.plan(static_cast<std::uint32_t>(random.below(4)), kMigrationSpan);
  sim.run_for(kMigrationSpan);
  driver.stop();
  // A fault can take effect up to three seconds after it has begun.
  sim.run_for(3s);
  if (!sim.violation()) check_settled(sim, clients, shape.sync_replication);
  SeedRun run{shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(),
              sim.journal().fingerprint()};
  if (!fails_test) static_cast<void>(sim.take_violation());
  return run;
}

}  // namespace

SeedRun run_migration_seed(Seed seed, bool fails_test, ClusterQuorum quorum) {
  return run_migrations(seed, fails_test, yes_or_no(seed.value % 2 == 0), quorum);
}

SeedRun run_automatic_migration_seed(Seed seed) {
  return run_migrations(seed, true, SyncMode::kAuto, ClusterQuorum::kPrimaries);
}

}  // namespace skein::sim
