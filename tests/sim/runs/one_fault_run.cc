#include "runs/one_fault_run.h"

#include <algorithm>
#include <array>
#include <functional>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "rules/write_rules.h"
#include "runs/auto_run.h"
#include "runs/clients.h"
#include "runs/group_stage.h"
#include "runs/seed_settings.h"
#include "runs/sync_run.h"

namespace skein::sim {

namespace one_fault {
namespace {

using namespace std::chrono_literals;
using Nodes = std::vector<Host*>;

// The faults up to kCleanStop end the process.
enum class Fault : std::uint8_t {
  kCrash,
  kPowerLoss,
  kStaleRestart,
  kEmptyRestart,
  kCleanStop,
  kFreeze,
  kPartition,
  kOneWayPartition,
  kStall,
  kReplicationCut,
  kFullDisk,
  kSlowDisk,
  kSlowNetwork,
  kFailover,
};
constexpr auto kFaultNames = std::to_array<std::string_view>(
    {"a crash", "a power loss", "a stale restart", "an empty restart", "a clean stop", "a freeze",
     "a partition", "a one-way partition", "a network stall", "a replication cut", "a full disk",
     "a slow disk", "a slow network", "a requested failover"});
constexpr int kEpisodes = 4;

std::string_view name_of(Fault fault) { return kFaultNames.at(static_cast<std::size_t>(fault)); }

Fault draw_fault(Random& random, Fault last = Fault::kFailover) {
  return static_cast<Fault>(random.below(static_cast<std::uint64_t>(last) + 1));
}

nanoseconds draw_duration(const Sim& sim, Random& random) {
  const nanoseconds timeout = sim.hosts().front()->settings().node_timeout;
  return random.one_in(3) ? draw_between(random, 50ms, timeout / 2)
                          : draw_between(random, timeout / 2, 6 * timeout);
}

bool is_primary(const Host* node) { return node->followed().is_none(); }
bool contains(const Nodes& nodes, const Host* node) { return std::ranges::count(nodes, node) > 0; }

Nodes select_nodes(const Sim& sim, const std::function<bool(const Host*)>& is_selected) {
  Nodes nodes;
  for (const auto& node : sim.hosts()) {
    if (is_selected(node.get())) nodes.push_back(node.get());
  }
  return nodes;
}

// Returns the nodes of the host that `node` runs on. The nodes of a cluster's zone share one host.
Nodes host_of(const Sim& sim, const Host& node) {
  const std::string& zone = node.settings().availability_zone;
  return select_nodes(sim, [&](const Host* other) {
    return other == &node || (!zone.empty() && other->settings().availability_zone == zone);
  });
}

// A failover is requested at a replica. Other faults hit one node or one host, and mostly a primary.
Nodes draw_victims(const Sim& sim, Random& random, Fault fault) {
  const bool hits_primary = fault != Fault::kFailover && !random.one_in(3);
  const Nodes candidates =
      select_nodes(sim, [&](const Host* node) { return is_primary(node) == hits_primary; });
  Host* const victim = candidates[random.below(candidates.size())];
  return fault != Fault::kFailover && random.one_in(2) ? host_of(sim, *victim) : Nodes{victim};
}

void hit_node(Sim& sim, Random& random, Host& node, Fault fault, nanoseconds duration) {
  switch (fault) {
    case Fault::kCrash: return node.kill();
    case Fault::kPowerLoss: return node.lose_power();
    case Fault::kStaleRestart: node.kill(); return node.revert_to_snapshot();
    case Fault::kEmptyRestart: random.one_in(2) ? node.kill() : node.lose_power(); return node.lose_data();
    case Fault::kCleanStop: return node.shut_down();
    case Fault::kFreeze: return node.pause();
    case Fault::kStall: return sim.network().stall_links(node.machine(), duration);
    case Fault::kFullDisk: return node.fill_disk(true);
    case Fault::kSlowDisk: return node.slow_disk(20ms, draw_between(random, 50ms, 1500ms));
    case Fault::kSlowNetwork:
      sim.network().weather(node.machine()) = {draw_between(random, 1ms, 50ms),
                                               draw_between(random, 50ms, 400ms)};
      return;
    case Fault::kFailover: node.fail_over(""); return;
    case Fault::kPartition:
    case Fault::kOneWayPartition:
    case Fault::kReplicationCut: return;
  }
}

// Starts the fault and runs for `duration`. The fault lasts until Sim::heal().
void inject(Sim& sim, Random& random, const Nodes& victims, Fault fault, nanoseconds duration) {
  const Nodes others = select_nodes(sim, [&](const Host* node) { return !contains(victims, node); });
  const bool is_outbound = random.one_in(2);
  for (Host* victim : victims) {
    victim->note(fmt::format("suffers {} for {:.2f} s", name_of(fault), in_seconds(duration)));
    hit_node(sim, random, *victim, fault, duration);
    for (Host* other : others) {
      if (fault == Fault::kPartition) sim.cut(victim->id(), other->id());
      if (fault == Fault::kOneWayPartition)
        is_outbound ? sim.cut_one_way(victim->id(), other->id()) : sim.cut_one_way(other->id(), victim->id());
      if (fault != Fault::kReplicationCut) continue;
      sim.network().cut(victim->data().machine(), other->data().machine());
      sim.network().cut(other->data().machine(), victim->data().machine());
    }
  }
  sim.run_for(duration);
  sim.run_until([&] { return std::ranges::none_of(sim.hosts(), &Host::is_shutting_down); }, 12s);
}

bool is_healthy(const Sim& sim) {
  return !find_disagreement(sim.hosts(), Agreement::kHealth) &&
         std::ranges::all_of(sim.hosts(), [](const auto& node) {
           return !node->is_loading() && !node->is_rewriting_aof() &&
                  (is_primary(node.get()) || node->data().is_in_sync());
         });
}

// Waits until all nodes have agreed, and all replicas have been streaming, for `steady`.
bool await_health(Sim& sim, nanoseconds steady) {
  nanoseconds since = sim.elapsed();
  const auto is_steady = [&] {
    if (!is_healthy(sim)) since = sim.elapsed() + 1ns;
    return sim.elapsed() - since >= steady;
  };
  if (!sim.run_until(is_steady, 90s))
    sim.journal().violation("the nodes are not healthy 90 s after the fault");
  return !sim.violation();
}

// A partition affects the side that lacks most of the three voters.
Nodes find_affected(const Sim& sim, const Nodes& victims, Fault fault) {
  const bool is_partition =
      fault == Fault::kPartition || fault == Fault::kOneWayPartition || fault == Fault::kStall;
  if (!is_partition || std::ranges::count_if(victims, is_primary) < 2) return victims;
  return select_nodes(sim, [&](const Host* node) { return !contains(victims, node); });
}

// Returns whether an asynchronous cluster serves all its slots while this fault lasts.
bool is_survivable(const Sim& sim, const Nodes& victims, Fault fault) {
  const auto has_successor = [&](const Host* victim) {
    return !is_primary(victim) || std::ranges::any_of(sim.hosts(), [&](const auto& node) {
      return node->followed() == victim->node_id() && !contains(victims, node.get());
    });
  };
  return fault <= Fault::kPartition && std::ranges::count_if(victims, is_primary) < 2 &&
         std::ranges::all_of(victims, has_successor);
}

// Injects the fault. If `clients` is set and the fault is survivable, it may last until all shards serve.
void inject_and_await_service(Sim& sim, Random& random, const Nodes& victims, Fault fault, Clients* clients) {
  const bool lasts = clients != nullptr && is_survivable(sim, victims, fault) && random.one_in(2);
  // This is the limit of AvailabilityRule.
  const nanoseconds deadline = sim.elapsed() + (6 * victims.front()->settings().node_timeout) + 5s;
  inject(sim, random, victims, fault, draw_duration(sim, random));
  while (lasts && !sim.violation() && !clients->write_to_each_slot()) {
    if (sim.elapsed() > deadline)
      sim.journal().violation(fmt::format("a shard stays down during {}", name_of(fault)));
  }
  if (lasts) sim.journal().count(EventKind::kShardServed);
}

void check_asynchronous_fault(Sim& sim, Random& random, const Nodes& victims, Fault fault,
                              Clients* clients = nullptr) {
  const WriteRules& writes = sim.data().writes();
  const Nodes affected = find_affected(sim, victims, fault);
  const std::vector<KeyValue> lost_before = writes.lost_writes();
  WriteLedger::Set replicated = writes.ledger().empty_set();
  for (const auto& node : sim.hosts()) {
    if (!contains(affected, node.get())) writes.ledger().collect(node->data().data(), replicated);
  }
  inject_and_await_service(sim, random, victims, fault, clients);
  sim.heal();
  if (!await_health(sim, 500ms)) return;

  const bool may_lose = fault != Fault::kCleanStop && fault != Fault::kFailover;
  for (const KeyValue value : writes.lost_writes()) {
    if (std::ranges::binary_search(lost_before, value)) continue;
    const WriteLedger::Write& write = writes.ledger().at(value);
    const bool was_replicated = value < replicated.size() && replicated[value];
    if (may_lose && contains(affected, write.host) && !was_replicated) continue;
    return sim.journal().violation(fmt::format("{} loses a write that {} executed at {:.3f} s",
                                               name_of(fault), write.host->name(),
                                               in_seconds(write.at.time_since_epoch())));
  }
}

void check_final_data(Sim& sim, Clients& clients) {
  clients.stop();
  sim.run_for(200ms);
  if (!sim.violation()) sim.await_data(50s);
}

bool await_members(Sim& sim) { return await_health(sim, 500ms) && await_in_sync(sim); }

void inject_single_faults(Sim& sim, Random& random) {
  for (int episode = 0; episode < kEpisodes && await_members(sim); ++episode) {
    sim.run_for(draw_between(random, 0s, 2s));
    const Fault fault = draw_fault(random);
    const Nodes victims = draw_victims(sim, random, fault);
    inject(sim, random, victims, fault, draw_duration(sim, random));
    sim.heal();
  }
}

void inject_faults_on_one_host(Sim& sim, Random& random) {
  if (!await_members(sim)) return;
  sim.run_for(draw_between(random, 1s, 3s));
  const Nodes victims = host_of(sim, *sim.hosts()[random.below(sim.hosts().size())]);
  for (auto left = 1 + random.below(2); left > 0; --left) {
    const Fault fault = draw_fault(random, Fault::kSlowNetwork);
    inject(sim, random, victims, fault, draw_duration(sim, random));
    // A fault that leaves the processes running can last into the next one.
    if (fault > Fault::kCleanStop && random.one_in(3)) continue;
    sim.heal();
    sim.run_for(draw_between(random, 0s, random.one_in(2) ? 1s : 6s));
  }
  const Fault last = random.one_in(2) ? Fault::kPowerLoss : Fault::kEmptyRestart;
  inject(sim, random, victims, last, draw_duration(sim, random));
  sim.heal();
}

using Faults = void (*)(Sim&, Random&);

// Runs the faults, and requires that all lost writes fall into the two-copy window, if that is allowed.
void check_production(Sim& sim, Clients& clients, Random& random, Faults faults, bool allows_window) {
  sim.count_misses();
  faults(sim, random);
  await_members(sim);
  check_final_data(sim, clients);
  const Tally& tally = sim.journal().tally();
  const auto window = tally.exemptions.find(exemption::kTwoCopyWindow);
  const std::uint64_t allowed = allows_window && window != tally.exemptions.end() ? window->second : 0;
  if (tally.count(EventKind::kLostWrite) > allowed)
    sim.journal().violation("an acknowledged write is lost, although only one host was faulty");
}

SeedRun run_production(Seed seed, bool fails_test, Faults faults, bool allows_window) {
  Random random((seed.value * 2) + 1);
  // The files set 5 s. A shorter timeout makes a seed cheaper.
  const milliseconds timeout = random.one_in(2) ? 5s : 2s;
  const ReplicationSettings replication = draw_replication_settings(random);
  if (random.one_in(3)) {
    GroupStage group(seed.value, {.node_timeout = timeout});
    for (const auto& node : group.sim.hosts()) {
      node->set_replication(replication);
      node->configure([](NodeSettings& settings) { settings.min_sync_replicas = 1; });
    }
    group.set_seeds();
    group.sim.heal();
    group.await_group();
    group.start_writers();
    check_production(group.sim, group.clients, random, faults, false);
    return summarize_run(group.sim, fails_test);
  }
  Sim sim(seed, Witness::Depth::kLight);
  const Cluster cluster = sim.cluster({.node_timeout = timeout,
                                       .zones = 3,
                                       .failback = FailbackMode::kYes,
                                       .sync_replication = SyncMode::kYes,
                                       .has_all_slots = false,
                                       .quorum = ClusterQuorum::kNodes,
                                       .replication = replication});
  for (const auto& node : sim.hosts()) {
    node->configure([](NodeSettings& settings) {
      settings.host_name = "host" + settings.availability_zone;
      settings.replica_exchange = true;
    });
  }
  await_in_sync(sim);
  Clients clients(sim, random.next(), busy_slots(cluster));
  clients.start(cluster.shape().primaries, 30ms, 200ms);
  clients.start_readers(1);
  check_production(sim, clients, random, faults, allows_window);
  return summarize_run(sim, fails_test);
}

SeedRun run_asynchronous(Seed seed, bool fails_test) {
  Random random((seed.value * 2) + 1);
  ClusterShape shape{.replicas_each = random.one_in(3) ? 2U : 1U, .zones = 3, .has_all_slots = false};
  shape.node_timeout = random.one_in(2) ? 1s : 2s;
  if (random.one_in(8)) shape.node_timeout = 5s;
  draw_settings(shape, random);
  if (shape.validity_factor == 0) shape.validity_factor = 10;  // A factor of 0 is an override.
  shape.persistence = static_cast<Persistence>(random.below(4));
  Sim sim(seed, Witness::Depth::kLight);
  const Cluster cluster = sim.cluster(shape);
  sim.count_misses();
  sim.data().writes().require_single_writer();
  Clients clients(sim, random.next(), busy_slots(cluster));
  clients.start(shape.primaries, 30ms, random.one_in(4) ? 4s : 200ms);
  clients.write_to_each_slot();
  for (int episode = 0; episode < kEpisodes && await_health(sim, draw_between(random, 500ms, 3s));
       ++episode) {
    const Fault fault = draw_fault(random);
    check_asynchronous_fault(sim, random, draw_victims(sim, random, fault), fault);
  }
  check_final_data(sim, clients);
  return summarize_run(sim, fails_test);
}

// A cluster with the default settings, in which each zone is a host. Without zones, each node has its own.
struct DefaultStage {
  DefaultStage(Seed seed, Random& random, SyncMode mode_of_primaries)
      : sim(seed, Witness::Depth::kLight),
        cluster(sim.cluster(draw_shape(random),
                            [&](Host& node) {
                              if (node.id().value < 3) set_sync_mode(node, mode_of_primaries);
                              node.configure([](NodeSettings& settings) {
                                if (!settings.availability_zone.empty())
                                  settings.host_name = "host" + settings.availability_zone;
                              });
                            })),
        clients(sim, random.next(), busy_slots(cluster)) {
    sim.count_misses();
    sim.data().writes().require_single_writer();
    await_automatic_state(sim);
    clients.start(cluster.shape().primaries, 30ms, random.one_in(4) ? 4s : 200ms);
    clients.start_readers(1);
    clients.write_to_each_slot();
  }

  static ClusterShape draw_shape(Random& random) {
    constexpr auto kHostCounts = std::to_array<std::uint32_t>({3, 3, 3, 2, 1, 0});
    ClusterShape shape{.replicas_each = random.one_in(3) ? 2U : 1U,
                       .node_timeout = random.one_in(2) ? 1s : 2s,
                       .zones = kHostCounts.at(random.below(kHostCounts.size())),
                       .sync_replication = SyncMode::kAuto,
                       .has_all_slots = random.one_in(8)};
    if (random.one_in(8)) shape.node_timeout = random.one_in(4) ? 15s : 5s;
    draw_settings(shape, random);
    shape.validity_factor = 10;
    shape.persistence = static_cast<Persistence>(random.below(4));
    return shape;
  }

  // On one machine, only a process can fail.
  [[nodiscard]] bool is_one_machine() const { return cluster.shape().zones == 1; }
  Fault draw_possible_fault(Random& random) const {
    Fault fault = draw_fault(random);
    while (is_one_machine() &&
           (fault == Fault::kPowerLoss || (fault > Fault::kFreeze && fault != Fault::kFailover)))
      fault = draw_fault(random);
    return fault;
  }

  Sim sim;
  Cluster cluster;
  Clients clients;
};

SeedRun run_default(Seed seed, bool fails_test) {
  Random random((seed.value * 2) + 1);
  DefaultStage stage(seed, random, SyncMode::kAuto);
  Sim& sim = stage.sim;
  for (int episode = 0; episode < kEpisodes && await_members(sim); ++episode) {
    // A primary that has crashed and restarted fails back after a minute.
    sim.run_for(episode > 0 && random.one_in(24) ? draw_between(random, 55s, 62s)
                                                 : draw_between(random, 0s, 2s));
    await_in_sync(sim);
    const Fault fault = stage.draw_possible_fault(random);
    Nodes victims = draw_victims(sim, random, fault);
    if (stage.is_one_machine()) victims = {victims[random.below(victims.size())]};
    inject_and_await_service(sim, random, victims, fault, &stage.clients);
    sim.heal();
  }
  await_members(sim);
  check_final_data(sim, stage.clients);
  const Tally& tally = sim.journal().tally();
  if (tally.count(EventKind::kLostWrite) > 0)
    sim.journal().violation("one fault loses an acknowledged write");
  if (tally.count(EventKind::kPossibleLoss) > 0) sim.journal().violation("one fault leads to rule A3 or A4");
  if (tally.count(EventKind::kTurnedOff) > 0) sim.journal().violation("one fault turns a shard off");
  return summarize_run(sim, fails_test);
}

// Turns the shard on if one of its nodes prevents that, and otherwise off.
void switch_shard(Random& random, const Nodes& shard) {
  const auto prevents = [](const Host* node) {
    return node->is_writable() || node->settings().sync_replication == SyncMode::kNo;
  };
  if (std::ranges::any_of(shard, prevents)) {
    for (Host* node : shard) {
      node->note("gets the default settings");
      node->set_writable(false);
      set_sync_mode(*node, SyncMode::kAuto);
    }
    return;
  }
  Host& node = *shard[random.below(shard.size())];
  node.note("turns its shard off");
  !is_primary(&node) && random.one_in(2) ? node.set_writable(true) : set_sync_mode(node, SyncMode::kNo);
}

// Runs until nodes have learned a record of the shard, or have begun or finished a save, this many times.
void run_steps(Sim& sim, const Host& primary, std::uint64_t steps) {
  std::vector<std::pair<insync::RecordId, bool>> states(sim.hosts().size());
  const auto count_changes = [&] {
    return std::ranges::count_if(sim.hosts(), [&](const auto& node) {
      const insync::Record* const record = node->node().sync.shard_record(primary.node_id());
      const std::pair state(record == nullptr ? insync::RecordId{} : record->id, node->is_saving());
      return std::exchange(states[node->id().value], state) != state;
    });
  };
  count_changes();
  std::uint64_t done = 0;
  sim.run_until([&] { return (done += static_cast<std::uint64_t>(count_changes())) >= steps; }, 600ms, 200us);
}

SeedRun run_switching(Seed seed, bool fails_test) {
  Random random((seed.value * 2) + 1);
  // A shard's first record differs from the later ones, because no node knows the shard's ID yet.
  DefaultStage stage(seed, random, random.one_in(3) ? SyncMode::kAuto : SyncMode::kNo);
  Sim& sim = stage.sim;
  for (int episode = 0; episode < kEpisodes && await_health(sim, 1s) && await_automatic_state(sim);
       ++episode) {
    Host& primary = sim.host(stage.cluster.primary(Shard{static_cast<std::uint32_t>(random.below(3))}));
    const Nodes shard = select_nodes(sim, [&](const Host* node) {
      return node == &primary || node->followed() == primary.node_id();
    });
    switch_shard(random, shard);
    run_steps(sim, primary, random.below(random.one_in(2) ? 12 : 40));
    const Fault fault = stage.draw_possible_fault(random);
    Host* victim =
        random.one_in(3) || fault == Fault::kFailover ? shard[random.below(shard.size())] : &primary;
    if (random.one_in(8)) victim = sim.hosts()[random.below(sim.hosts().size())].get();
    const bool hits_host = fault != Fault::kFailover && !stage.is_one_machine() && random.one_in(3);
    check_asynchronous_fault(sim, random, hits_host ? host_of(sim, *victim) : Nodes{victim}, fault,
                             &stage.clients);
  }
  if (await_health(sim, 500ms)) await_automatic_state(sim);
  check_final_data(sim, stage.clients);
  return summarize_run(sim, fails_test);
}

}  // namespace
}  // namespace one_fault

SeedRun run_asynchronous_fault_seed(Seed seed, bool fails_test) {
  return one_fault::run_asynchronous(seed, fails_test);
}

SeedRun run_production_fault_seed(Seed seed, bool fails_test) {
  return one_fault::run_production(seed, fails_test, one_fault::inject_single_faults, false);
}

SeedRun run_default_fault_seed(Seed seed, bool fails_test) {
  return one_fault::run_default(seed, fails_test);
}

SeedRun run_switching_fault_seed(Seed seed, bool fails_test) {
  return one_fault::run_switching(seed, fails_test);
}

SeedRun run_faulty_host_seed(Seed seed, bool fails_test) {
  return one_fault::run_production(seed, fails_test, one_fault::inject_faults_on_one_host, true);
}

}  // namespace skein::sim
