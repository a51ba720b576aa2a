#include "runs/sick_run.h"

#include <fmt/format.h>

#include "runs/clients.h"
#include "runs/sync_run.h"

namespace skein::sim {

using namespace std::chrono_literals;

namespace {

constexpr seconds kAofJobTimeout{10};
constexpr seconds kSickScriptTimeout{1};

void set_port_blocked(Sim& sim, Host& host, SickFault fault, bool is_on) {
  const auto port = [&](Host& one) {
    return fault == SickFault::kBlockedBusPort ? one.machine() : one.data().machine();
  };
  const auto rule =
      fault == SickFault::kClientPortRejects ? Network::Firewall::kReject : Network::Firewall::kDrop;
  if (fault != SickFault::kBlockedBusPort) host.faults().drops_clients = is_on;
  for (const auto& other : sim.hosts()) {
    is_on ? sim.network().block_connections(port(*other), port(host), rule)
          : sim.network().allow_connections(port(*other), port(host));
  }
}

void set_sick(Sim& sim, Host& host, SickFault fault, bool is_on) {
  using enum SickFault;
  host.note(fmt::format("{} the sick-host fault {}", is_on ? "gets" : "loses", static_cast<int>(fault)));
  HostFaults& faults = host.faults();
  switch (fault) {
    case kUnwritableDisk: host.fill_disk(is_on); [[fallthrough]];
    case kFailingSnapshots: faults.refuses_writes = is_on; break;
    case kHungDisk:
      faults.is_disk_hung = faults.drops_clients = is_on;
      faults.refuses_writes = false;
      break;
    case kSlowDisk: is_on ? host.slow_disk(20ms, 80ms) : host.slow_disk(50us, 3ms); break;
    case kClientPortDrops:
    case kClientPortRejects:
    case kBlockedBusPort: set_port_blocked(sim, host, fault, is_on); break;
    case kNoDescriptors:
      host.fill_disk(is_on);
      faults.lacks_descriptors = faults.drops_clients = is_on;
      break;
    case kEndlessScript:
      host.configure([](NodeSettings& settings) { settings.sync_script_timeout = kSickScriptTimeout; });
      faults.script_since = is_on ? std::optional(sim.queue().now()) : std::nullopt;
      break;
    case kSilentLinks:
      if (is_on) sim.network().silence_links(host.machine());
      break;
    case kHeavyLoss: sim.network().weather(host.machine()).loss_percent = is_on ? 33 : 0; break;
    case kPacketLoss:
    case kStarvedCpu:
    case kCount: break;
  }
}

SickFault draw_sick_fault(Random& random, SickFault end) {
  return static_cast<SickFault>(random.below(static_cast<std::uint64_t>(end)));
}

ClusterShape draw_sick_shape(Random& random) {
  ClusterShape shape{.node_timeout = random.one_in(2)   ? 2s
                                     : random.one_in(3) ? 5s
                                                        : 1s,
                     .has_all_slots = false};
  if (random.one_in(2)) shape.primaries = 1;
  if (shape.primaries == 1 || random.one_in(8)) shape.replicas_each = 2;
  if (shape.primaries == 1 || random.one_in(2)) shape.quorum = ClusterQuorum::kNodes;
  if (shape.replicas_each == 2) shape.min_sync_replicas = random.below(2);
  if (random.one_in(4)) shape.persistence = Persistence::kAofAlways;
  return shape;
}

}  // namespace

nanoseconds make_sick(Sim& sim, Host& host, SickFault fault, nanoseconds span) {
  set_sick(sim, host, fault, true);
  sim.queue().after(span, [&sim, &host, fault] { set_sick(sim, host, fault, false); });
  for (nanoseconds at{0}; at + 400ms < span; at += 400ms) {
    // TCP turns a lost packet into a delay of at least 200 ms.
    if (fault == SickFault::kPacketLoss)
      sim.queue().after(at, [&sim, &host] { sim.network().stall_links(host.machine(), 220ms); });
    if (fault != SickFault::kStarvedCpu) continue;
    sim.queue().after(at, [&host] { host.pause(); });
    sim.queue().after(at + 370ms, [&host] { host.resume(); });
  }
  if (fault != SickFault::kHungDisk) return fault == SickFault::kEndlessScript ? kSickScriptTimeout : 0s;
  sim.queue().after(kAofJobTimeout, [&host] { host.faults().refuses_writes = host.faults().is_disk_hung; });
  return kAofJobTimeout;
}

void plan_sick_hosts(Sim& sim, Random& random, nanoseconds span) {
  for (auto count = random.below(3); count > 0; --count) {
    const nanoseconds at = draw_between(random, 0s, span / 2);
    Host& host = *sim.hosts()[random.below(sim.hosts().size())];
    const SickFault fault = draw_sick_fault(random, SickFault::kCount);
    sim.queue().after(at, [&sim, &host, fault, length = draw_between(random, 1s, span - at)] {
      make_sick(sim, host, fault, length);
    });
  }
}

SeedRun run_sick_seed(Seed seed) {
  Random random((seed.value * 2) + 1);
  const ClusterShape shape = draw_sick_shape(random);
  SyncStage stage(seed.value, shape, Witness::Depth::kLight);
  Sim& sim = stage.sim;
  Clients clients(sim, random.next(), busy_slots(stage.cluster));
  const bool is_idle = random.one_in(4);
  if (!is_idle) {
    clients.start(shape.primaries);
    clients.start_readers(1);
  }
  sim.run_for(draw_between(random, 1s, 2s));

  Host& victim = *sim.hosts()[random.below(random.one_in(3) ? shape.primaries : shape.nodes())];
  const SickFault fault = draw_sick_fault(random, SickFault::kHeavyLoss);
  const nanoseconds limit = 2 * shape.node_timeout + 2s;
  const nanoseconds span = limit + 5s + (fault == SickFault::kHungDisk ? kAofJobTimeout : 0s);
  const nanoseconds end = sim.elapsed() + span;
  sim.run_for(limit + make_sick(sim, victim, fault, span));
  const std::vector<HostId> primaries = stage.cluster.primaries();
  // A slow node answers slowly, and on an idle shard only a write shows that a replica has to be removed.
  const bool is_slow =
      fault == SickFault::kStarvedCpu || fault == SickFault::kPacketLoss || fault == SickFault::kSlowDisk;
  if (!clients.write_to_each_slot(is_slow || (is_idle && victim.id().value >= shape.primaries) ? 3s : 1s))
    sim.journal().violation("a sick host has stopped a shard");
  sim.run_for(end - sim.elapsed() + 1s);
  if (stage.cluster.primaries() != primaries) sim.journal().violation("a primary has changed again");
  clients.stop();
  if (!sim.violation()) stage.finish();
  return {shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(), sim.journal().fingerprint()};
}

}  // namespace skein::sim
