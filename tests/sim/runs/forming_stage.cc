#include "forming_stage.h"

#include <fmt/format.h>

namespace skein::sim {

using namespace std::chrono_literals;

void OnePlan::look() {
  for (const auto& host : sim_.hosts()) {
    if (!host->is_up() || host->node().topology().self().slot_count == 0) continue;
    const Topology& topology = host->node().topology();
    const auto known = claims_.find(host->id());
    if (known != claims_.end() &&
        known->second.second - known->second.first + 1 == topology.self().slot_count)
      continue;
    const auto range = topology.slot_ranges_of(kSelf).front();
    for (const auto& [other, its] : claims_) {
      if (other == host->id() || (its.first <= range.second.value && range.first.value <= its.second))
        sim_.journal().violation(
            fmt::format("{} has slots of a second plan, beside node{}", host->name(), other.value));
    }
    claims_[host->id()] = {range.first.value, range.second.value};
  }
  sim_.queue().after(5ms, [this] { look(); });
}

void set_up_seeds(Sim& sim, ClusterShape shape, std::uint32_t seeds) {
  shape.wish = {{}, shape.primaries, shape.replicas_each};
  for (std::uint32_t i = 0; i < seeds; ++i) shape.wish.seeds.push_back(*parse_seed(address_of(i) + ":6379"));
  sim.set_up_hosts(shape);
}

void start_all(Sim& sim) {
  for (const auto& host : sim.hosts()) host->start();
}

void order_majority(Host& host) {
  host.operate([](ClusterNode& node, Now now) {
    const BootstrapOutcome outcome = node.commands.bootstrap({.commits = true, .by_majority = true}, now);
    return outcome.value_or(std::string());
  });
}

bool plans_twice_without_the_planner(std::uint64_t seed) {
  Sim sim{Seed{seed}};
  const ClusterShape shape{.elections = false};
  set_up_seeds(sim, shape, shape.nodes());
  const OnePlan one_plan(sim);
  start_all(sim);
  HostId planner = kNobody;
  const auto has_planned = [&] {
    for (const auto& host : sim.hosts()) {
      if (host->node().current_epoch() != Epoch{}) planner = host->id();
    }
    return planner != kNobody;
  };
  if (!sim.run_until(has_planned, 10s, 50us)) return true;
  sim.cut_off(planner);
  order_majority(sim.host({(planner.value + 1) % shape.nodes()}));
  sim.run_for(10s);
  // Two primaries at least are not the planner.
  if (one_plan.primaries() < 2) return true;
  return sim.take_violation().has_value();
}

SpareRun join_while_replica_is_paused(bool resumes) {
  Sim sim{Seed{1}};
  ClusterShape shape{.replicas_each = 2, .node_timeout = 15s, .elections = false, .wish = {.replicas = 1}};
  for (std::uint32_t i = 0; i < 6; ++i) shape.wish.seeds.push_back(*parse_seed(address_of(i) + ":6379"));
  sim.set_up_hosts(shape);
  for (std::uint32_t i = 0; i < 6; ++i) sim.host({i}).start();
  sim.run_for(15s);
  Host& replica = sim.host({5});
  Host& spare = sim.host({6});
  if (!replica.node().topology().self().is_replica()) sim.journal().violation("host 5 is not a replica");
  replica.pause();
  spare.start();
  if (!sim.run_until([&] { return spare.node().topology().node_count() == 7; }, 10s, 10ms))
    sim.journal().violation("the spare has not joined");
  sim.run_for(7s);
  SpareRun run;
  run.wait = spare.node().views.forming_wait();
  run.doctor = spare.node().views.doctor_text(spare.now());
  if (resumes) replica.resume();
  sim.run_for(15s);
  run.wait_at_end = spare.node().views.forming_wait();
  run.is_replica = spare.node().topology().self().is_replica();
  return run;
}

}  // namespace skein::sim
