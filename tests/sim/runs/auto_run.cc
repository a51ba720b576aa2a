#include "runs/auto_run.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "runs/clients.h"
#include "runs/seal_scenarios.h"
#include "runs/sick_run.h"
#include "runs/sync_run.h"

namespace skein::sim {

namespace mixed_settings {
namespace {

using namespace std::chrono_literals;

enum class Trait : std::uint8_t { kYes, kNo, kWritable, kFar, kRedis };

bool is_suitable(const Host& replica, const Host& primary) {
  return replica.settings().sync_replication == SyncMode::kAuto && !replica.is_writable() &&
         !replica.is_far() && !primary.is_far();
}

std::optional<std::string> find_wrong_state(const Sim& sim, const Host& primary) {
  bool must_be_off = primary.settings().sync_replication == SyncMode::kNo;
  std::vector<const Host*> members{&primary};
  for (const auto& host : sim.hosts()) {
    if (!host->is_up()) return host->name() + " is down";
    must_be_off = must_be_off || (host->runs_redis() && host->node().topology().self().is_voter());
    if (host.get() != &primary && host->followed() != primary.node_id()) continue;
    if (host->settings().requires_sync()) return std::nullopt;
    if (host.get() == &primary) continue;
    if (is_suitable(*host, primary))
      members.push_back(host.get());
    else if (!host->settings().replica_no_failover)
      must_be_off = true;
  }
  const insync::Record* const record = primary.node().sync.shard_record();
  const bool is_on = record != nullptr && record->is_on;
  if (must_be_off && is_on) return "it is on";
  const bool must_hold = !must_be_off && members.size() > 1;
  if (must_hold && !is_on) return "it is off";
  const auto is_listed = [&](const Host* host) { return record->has(host->node().sync.sync_identity()); };
  if (is_on && (record->members.size() != members.size() || !std::ranges::all_of(members, is_listed)))
    return "its members are not its suitable replicas";
  if (primary.node().views.sync_info().guarantee.holds() != must_hold)
    return "it reports the wrong guarantee";
  return std::nullopt;
}

std::vector<Trait> draw_traits(Random& random) {
  std::vector<Trait> traits;
  if (random.one_in(4)) return traits;
  for (const Trait trait : {Trait::kYes, Trait::kNo, Trait::kWritable, Trait::kFar, Trait::kRedis}) {
    if (random.one_in(3)) traits.push_back(trait);
  }
  return traits;
}

// A primary that has lost its data needs an operator if its replica may not fail over, and one of the two has
// no bus extensions.
bool may_forbid_failover(const std::vector<Trait>& traits) {
  return !std::ranges::contains(traits, Trait::kRedis);
}

void set_no_failover(Host& host, bool is_set) {
  host.configure([is_set](NodeSettings& settings) { settings.replica_no_failover = is_set; });
}

void give_trait(Sim& sim, Host& host, Trait trait) {
  switch (trait) {
    case Trait::kYes: return set_sync_mode(host, SyncMode::kYes);
    case Trait::kNo: return set_sync_mode(host, SyncMode::kNo);
    case Trait::kWritable: return host.set_writable(true);
    case Trait::kFar: return sim.network().set_distance(host.machine(), 15ms);
    case Trait::kRedis: return host.set_redis(true);
  }
}

// A node changes its server at most once. Redis drops an acceptor's promises from nodes.conf, which the
// protocol assumes to be kept.
void plan_server_changes(Sim& sim, Random& random, bool allows_downgrade) {
  for (const auto& host : sim.hosts()) {
    if (host->runs_redis() ? random.one_in(3) : !allows_downgrade || !random.one_in(5)) continue;
    sim.queue().after(draw_between(random, 0s, kSyncFaultSpan), [&host] {
      host->kill();
      host->set_redis(!host->runs_redis());
      host->start();
    });
  }
}

void plan_setting_changes(Sim& sim, Random& random, std::vector<Trait> traits) {
  const bool may_forbid = may_forbid_failover(traits);
  std::erase_if(traits, [](Trait trait) { return trait == Trait::kFar || trait == Trait::kRedis; });
  for (auto left = traits.empty() ? 0 : random.below(8); left > 0; --left) {
    Host& host = *sim.hosts()[random.below(sim.hosts().size())];
    const Trait trait = traits[random.below(traits.size())];
    const bool is_no_failover = random.one_in(3) && may_forbid;
    const nanoseconds at = draw_between(random, 0s, kSyncFaultSpan - 2s);
    sim.queue().after(at, [&sim, &host, trait, is_no_failover] {
      if (host.runs_redis()) return;
      host.note(fmt::format("gets the trait {}, no-failover {}", static_cast<int>(trait), is_no_failover));
      give_trait(sim, host, trait);
      set_no_failover(host, is_no_failover);
    });
    if (random.one_in(4)) continue;
    sim.queue().after(at + draw_between(random, 1ms, 2s), [&host] {
      if (host.runs_redis()) return;
      host.note("gets the default settings");
      host.set_writable(false);
      set_sync_mode(host, SyncMode::kAuto);
    });
  }
}

void check_recovery(Sim& sim, Clients& clients, const ClusterShape& shape) {
  if (sim.violation() || !await_automatic_state(sim)) return;
  // A node that was suspected when the faults ended can still be marked FAIL, so writes are retried.
  const nanoseconds deadline = sim.elapsed() + 30s;
  while (!sim.violation() && !clients.write_to_each_slot()) {
    if (sim.elapsed() > deadline) sim.journal().violation("a shard does not accept writes after the faults");
  }
  clients.stop();
  sim.run_for(200ms);
  if (!sim.violation()) sim.await_data(30s + shape.replication.timeout);
}

SeedRun run(Seed seed, bool fails_test) {
  Random random((seed.value * 2) + 1);
  ClusterShape shape = draw_sync_shape(random);
  shape.sync_replication = SyncMode::kAuto;
  shape.min_sync_replicas = 0;
  const std::vector<Trait> traits = draw_traits(random);
  Sim sim(seed, Witness::Depth::kLight);
  std::vector<FaultKind> faults = draw_sync_faults(random, shape);
  // TCP repeats no packet. The answer to a repeated ping would make a far node seem near.
  if (std::ranges::contains(traits, Trait::kFar)) std::erase(faults, FaultKind::kRepeat);
  Trouble trouble(sim, random.next(), std::move(faults));
  const Cluster cluster = sim.cluster(shape, [&](Host& host) {
    if (traits.empty() || !random.one_in(4)) return;
    const Trait trait = traits[random.below(traits.size())];
    host.note(fmt::format("has the trait {}", static_cast<int>(trait)));
    give_trait(sim, host, trait);
    set_no_failover(host, random.one_in(2) && may_forbid_failover(traits));
  });
  sim.count_misses();
  if (random.one_in(8)) {
    sim.data().allow_second_writers();
  } else {
    trouble.forbid_overrides();
    trouble.allow_force();
  }
  await_automatic_state(sim);
  Clients clients(sim, random.next(), busy_slots(cluster));
  clients.start(2 * shape.primaries);
  clients.start_readers(shape.primaries);
  sim.run_for(500ms);
  for (const auto& host : sim.hosts()) host->save_snapshot();

  if (shape.persistence == Persistence::kAofEverysec) plan_seal_events(sim, random.next(), kSyncFaultSpan);
  trouble.plan(static_cast<std::uint32_t>(4 + random.below(10)), kSyncFaultSpan);
  trouble.aim_at_role_changes(3);
  plan_setting_changes(sim, random, traits);
  // A shard that is not automatic waits without limit for nodes that return as Redis.
  const bool is_automatic =
      !std::ranges::contains(traits, Trait::kYes) && !std::ranges::contains(traits, Trait::kNo);
  if (std::ranges::contains(traits, Trait::kRedis)) plan_server_changes(sim, random, is_automatic);
  plan_sick_hosts(sim, random, kSyncFaultSpan);
  // In some seeds the faults can outlast the wait of rule A4.
  sim.run_for(kSyncFaultSpan + (random.one_in(6) ? 6 * shape.node_timeout : 1s));
  trouble.end();
  if (!sim.violation()) calm_down(sim, trouble.moves());
  check_recovery(sim, clients, shape);
  return summarize_run(sim, fails_test);
}

}  // namespace
}  // namespace mixed_settings

void set_sync_mode(Host& host, SyncMode mode) {
  host.configure([mode](NodeSettings& settings) { settings.sync_replication = mode; });
}

bool await_automatic_state(Sim& sim) {
  std::optional<std::string> wrong;
  const Host* primary = nullptr;
  const auto is_right = [&] {
    return std::ranges::none_of(sim.hosts(), [&](const auto& host) {
      primary = host.get();
      if (!host->is_up() || !host->node().topology().self().is_voter()) return false;
      wrong = mixed_settings::find_wrong_state(sim, *host);
      return wrong.has_value();
    });
  };
  if (sim.run_until(is_right, seconds{60})) return true;
  if (wrong && !sim.violation()) {
    sim.journal().violation(fmt::format("the shard of {} does not follow rule A2, because {}: {}",
                                        primary->name(), *wrong,
                                        primary->node().views.doctor_text(primary->now())));
  }
  return false;
}

SeedRun run_mixed_seed(Seed seed, bool fails_test) { return mixed_settings::run(seed, fails_test); }

}  // namespace skein::sim
