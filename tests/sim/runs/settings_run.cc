#include "settings_run.h"

#include <algorithm>

namespace skein::sim {

using namespace std::chrono_literals;

SettingsStage::SettingsStage(Seed seed, ClusterShape shape)
    : sim(seed, Witness::Depth::kLight), cluster(sim.cluster(std::move(shape))) {
  for (const auto& one : sim.hosts()) one->share_settings(rules);
  sim.run_for(300ms);
}

void SettingsStage::expect(bool condition, const char* otherwise) {
  if (!condition) sim.journal().violation(otherwise);
}

settings_record::Outcome SettingsStage::apply(std::uint32_t at, settings_record::Verdict verdict,
                                              bool is_takeover) {
  const auto& outcome = rules.outcome(store(at).submit(is_takeover));
  sim.run_until([&] { return outcome.has_value(); }, 8s, 10ms);
  expect(outcome && outcome->verdict == verdict, "a change got the wrong reply");
  return outcome.value_or(settings_record::Outcome{});
}

void SettingsStage::replace(std::uint32_t number) {
  sim.journal().count(FaultKind::kBlankDisk);
  host(number).kill();
  departed.push_back(host(number).node_id());
  sim.replace_disk(HostId{number}).share_settings(rules);
  host(number).start();
}

bool SettingsStage::repair_membership() {
  bool is_complete = true;
  for (const auto& one : sim.hosts()) {
    if (departed.empty() || !one->is_running()) continue;
    const auto run = [&](const auto& command) {
      is_complete = false;
      one->operate(command);
    };
    const Topology& topology = one->node().topology();
    for (const NodeId& id : departed) {
      if (!topology.find(id).is_none())
        run([&](ClusterNode& node, Now now) { return node.commands.forget(id.view(), now); });
    }
    const Host& primary = host(one->id().value % cluster.shape().primaries);
    if (topology.find(primary.node_id()).is_none() ||
        (primary.is_up() && primary.node().topology().find(one->node_id()).is_none())) {
      const std::string port = std::to_string(primary.settings().port);
      const std::string_view address[] = {primary.ip(), port};
      run([&](ClusterNode& node, Now now) { return node.commands.meet(address, now); });
    } else if (&primary != one.get() && topology.self().is_primary() && topology.self().slot_count == 0) {
      run([&](ClusterNode& node, Now now) { return node.commands.replicate(primary.node_id().view(), now); });
    }
  }
  return is_complete;
}

void SettingsStage::finish() {
  sim.heal();
  for (const auto& one : sim.hosts()) one->settings_store().is_disk_full = false;
  const auto is_quiet = [&] {
    return repair_membership() &&
           std::ranges::none_of(sim.hosts(),
                                [](const auto& one) {
                                  settings_record::Machine& machine = one->settings_store().machine();
                                  return machine.requests().current() != nullptr ||
                                         !machine.peers().find_sources().empty();
                                }) &&
           !find_disagreement(sim.hosts(), Agreement::kMembers);
  };
  const auto has_lost_quorum = [&] {
    const settings_record::RecordPtr& record = store(0).machine().store().state().record;
    const auto is_gone = [&](const NodeId& id) { return std::ranges::count(departed, id) > 0; };
    return record && 2 * std::ranges::count_if(record->acceptors, is_gone) >= std::ssize(record->acceptors);
  };
  const auto has_converged = [&] { return is_quiet() && (has_lost_quorum() || !rules.find_divergence()); };
  const auto await_convergence = [&] {
    if (sim.run_until(has_converged, 60s) || sim.violation()) return;
    sim.journal().violation(
        "the settings do not converge: " +
        find_disagreement(sim.hosts(), Agreement::kMembers).value_or(rules.find_divergence().value_or("")));
  };
  // A node that has restarted without keys can stay silent for a while.
  sim.run_until(
      [&] {
        return std::ranges::none_of(sim.hosts(), [](const auto& one) {
          return one->node().views.restart_guard_state() != "inactive";
        });
      },
      30s);
  await_convergence();
  if (has_lost_quorum()) sim.run_for(5s);
  if (has_lost_quorum()) apply(0, settings_record::Verdict::kChosen, true);
  apply(0);
  await_convergence();
  if (!sim.violation()) rules.check_replies(store(0).machine().store().saved().record);
}

namespace {

constexpr nanoseconds kSettingsFaultSpan = 10s;

// Hosts are looked up when they are needed, because they can be replaced in the meantime.
void strike_settings_fault(SettingsStage& stage, Random& random, std::uint32_t victim) {
  using enum FaultKind;
  constexpr FaultKind kKinds[] = {kKill,      kKill,     kPowerLoss,  kPause, kCut,      kMinority,
                                  kOneWayCut, kFirewall, kBreakLinks, kSlow,  kSlowDisk, kFullDisk};
  const FaultKind kind = kKinds[random.below(std::size(kKinds))];
  Sim& sim = stage.sim;
  Host& host = stage.host(victim);
  const Host& other = *sim.hosts()[(victim + 1 + random.below(sim.hosts().size() - 1)) % sim.hosts().size()];
  sim.journal().count(kind);
  host.note("has a fault: " + std::string(fault_name(kind)));
  switch (kind) {
    case kKill: host.kill(); break;
    case kPowerLoss: host.lose_power(); break;
    case kPause: host.pause(); break;
    case kCut: sim.cut_off(host.id()); break;
    case kMinority: sim.cut_apart({host.id(), other.id()}); break;
    case kOneWayCut: sim.cut_one_way(host.id(), other.id()); break;
    case kFirewall:
      sim.network().block_connections(host.machine(), other.machine(), Network::Firewall::kReject);
      break;
    case kBreakLinks: sim.network().break_links(host.machine()); break;
    case kSlow: sim.network().weather(host.machine()).most_delay = 200ms; break;
    case kSlowDisk: host.slow_disk(1ms, 150ms); break;
    default: host.settings_store().is_disk_full = true; break;
  }
  sim.queue().after(draw_between(random, 1ms, random.one_in(3) ? 8s : 1s), [&stage, victim, kind] {
    if (kind == kCut || kind == kMinority || kind == kOneWayCut) stage.sim.network().mend_all();
    stage.store(victim).is_disk_full = false;
    stage.host(victim).resume();
    stage.host(victim).start();
  });
}

ClusterShape draw_settings_shape(Random& random) {
  ClusterShape shape{.primaries = random.one_in(4) ? 3U : 1U, .node_timeout = random.one_in(2) ? 1s : 2s};
  if (shape.primaries == 1) shape.replicas_each = static_cast<std::uint32_t>(1 + random.below(4));
  // Nodes are replaced only in seeds without failovers, in which a replica is sure to own no slots.
  shape.elections = random.one_in(3);
  shape.sync_replication = yes_or_no(shape.elections && random.one_in(2));
  if (shape.is_synchronous() && shape.primaries == 1) shape.quorum = ClusterQuorum::kNodes;
  shape.has_all_slots = false;
  return shape;
}

}  // namespace

// A round takes only milliseconds, so changes and faults come together in bursts of that length.
SeedRun run_settings_seed(Seed seed, SettingsTotals& totals, bool fails_test) {
  Random random((seed.value * 2) + 1);
  const ClusterShape shape = draw_settings_shape(random);
  SettingsStage stage(seed, shape);
  Sim& sim = stage.sim;
  const bool has_takeovers = random.one_in(12);
  const auto draw_host = [&](std::uint32_t first) {
    return first + static_cast<std::uint32_t>(random.below(shape.nodes() - first));
  };
  if (!random.one_in(3)) stage.apply(draw_host(0));
  for (const nanoseconds end = sim.elapsed() + kSettingsFaultSpan; sim.elapsed() < end && !sim.violation();) {
    std::uint32_t at = 0;
    for (auto changes = 1 + random.below(3); changes > 0; --changes) {
      at = draw_host(0);
      // A blank node that has met no other node is a cluster of its own.
      if (stage.host(at).is_running() && stage.host(at).node().topology().assigned_slots() > 0)
        stage.store(at).submit(has_takeovers && random.one_in(8));
      sim.run_for(draw_between(random, 0ms, 5ms));
    }
    for (auto faults = random.below(3); faults > 0; --faults) {
      sim.run_for(draw_between(random, 0ms, 15ms));
      strike_settings_fault(stage, random, random.one_in(2) ? at : draw_host(0));
    }
    if (!shape.elections && shape.nodes() > 2 && random.one_in(8)) stage.replace(draw_host(shape.primaries));
    sim.run_for(draw_between(random, 50ms, 1800ms));
    stage.repair_membership();
  }
  if (!sim.violation()) stage.finish();
  using enum settings_record::Verdict;
  totals.confirmed += stage.rules.count(kChosen);
  totals.no_quorum += stage.rules.count(kNoQuorum);
  totals.uncertain += stage.rules.count(kUncertain);
  if (!sim.violation() && stage.store(0).machine().store().status().saved.takeovers > 0)
    ++totals.seeds_with_takeover;
  SeedRun run{shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(),
              sim.journal().fingerprint()};
  if (!fails_test) static_cast<void>(sim.take_violation());
  return run;
}

}  // namespace skein::sim
