#include "runs/availability_run.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "runs/clients.h"
#include "runs/ordinary_events.h"
#include "runs/seed_settings.h"
#include "runs/sync_run.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// Sends a write and a read to each shard's owner, and returns the shards that do not answer both promptly.
std::vector<Shard> probe_shards(Sim& sim, const Cluster& cluster, const AvailabilityRule& rule) {
  const auto answers = std::make_shared<std::vector<int>>(cluster.shape().primaries);
  for (Shard shard; shard.value < answers->size(); ++shard.value) {
    if (!rule.is_present(rule.owner(shard))) continue;
    const auto count = [answers, shard](const WriteReply& reply) {
      if (reply.answer == WriteAnswer::kAcknowledged) ++(*answers)[shard.value];
    };
    for (const bool is_read : {false, true})
      rule.owner(shard).take_request(
          {.slot = cluster.slots(shard).first, .reply = count, .is_read = is_read});
  }
  sim.run_for(400ms);
  std::vector<Shard> down;
  for (Shard shard; shard.value < answers->size(); ++shard.value) {
    if ((*answers)[shard.value] < 2) down.push_back(shard);
  }
  return down;
}

void report_outage(Sim& sim, const AvailabilityRule& rule, Shard shard, nanoseconds duration) {
  for (Host* host : rule.nodes(shard))
    host->note(rule.is_present(*host) ? "reports: " + host->node().views.doctor_text(host->now())
                                      : "is absent");
  sim.journal().miss(
      fmt::format("shard {} has been down for {:.1f} s without a documented reason, and Redis would serve it",
                  shard.value, in_seconds(duration)));
}

// Runs until all shards serve at once. Shards that may be down are watched only for `watch_time`.
void check_availability(Sim& sim, const Cluster& cluster, const AvailabilityRule& rule,
                        nanoseconds watch_time) {
  const nanoseconds began = sim.elapsed();
  // A shard's time starts again when its reason ends, for example with a load.
  std::vector<nanoseconds> required_since(cluster.shape().primaries, began);
  std::vector<std::optional<insync::RecordId>> vacant(required_since.size());
  std::set<std::uint32_t> has_waited_twice;
  nanoseconds limit{0};
  while (!sim.violation()) {
    limit = std::max(limit, rule.longest_wait());
    const std::vector<Shard> down = probe_shards(sim, cluster, rule);
    std::vector<Exemption> reasons;
    for (const Shard shard : down) {
      const auto record = rule.vacant_record(shard);
      if (const auto before = std::exchange(vacant[shard.value], record);
          before && record > before && has_waited_twice.insert(shard.value).second) {
        sim.journal().count_exemption(exemption::kDownForLateRecord);
        required_since[shard.value] = sim.elapsed();
      }
      const nanoseconds waited = sim.elapsed() - required_since[shard.value];
      if (const Exemption reason = rule.explain_outage(shard); !reason.empty()) {
        reasons.push_back(reason);
        required_since[shard.value] = sim.elapsed();
      } else if (waited > limit) {
        return report_outage(sim, rule, shard, waited);
      }
    }
    if (reasons.size() < down.size() || (!down.empty() && sim.elapsed() - began < watch_time)) continue;
    sim.journal().note(fmt::format("availability check: {} shards are down{}{}", down.size(),
                                   down.empty() ? "" : ", ", down.empty() ? "" : reasons.front().name));
    sim.journal().count(EventKind::kShardChecked, required_since.size());
    sim.journal().count(EventKind::kShardServed, required_since.size() - down.size());
    for (const Exemption& reason : reasons) sim.journal().count_exemption(reason);
    return;
  }
}

SeedRun run_ordinary_events(Seed seed, bool fails_test, SyncMode mode, ClusterQuorum quorum) {
  Random random((seed.value * 2) + 1);
  ClusterShape shape{.zones = 3, .sync_replication = mode};
  shape.replicas_each = random.one_in(5) ? 2 : 1;
  shape.node_timeout = random.one_in(8) ? 5s : random.one_in(3) ? 1s : 2s;
  shape.has_all_slots = random.one_in(5);
  if (quorum == ClusterQuorum::kNodes) use_node_quorum(shape, random);
  draw_settings(shape, random);
  shape.persistence = static_cast<Persistence>(random.below(4));
  Sim sim(seed, Witness::Depth::kLight);
  const Cluster cluster = sim.cluster(shape);
  sim.count_misses(shape.validity_factor == 0);
  sim.journal().note(fmt::format("node timeout {} ms, persistence {}, full coverage {}",
                                 shape.node_timeout.count(), static_cast<int>(shape.persistence),
                                 shape.has_all_slots));
  const milliseconds recovery_timeout = random.one_in(5) ? 3s : 0s;
  for (const auto& host : sim.hosts()) {
    host->configure([&](NodeSettings& settings) {
      settings.allow_replica_migration = false;
      settings.sync_recovery_timeout = recovery_timeout;
    });
  }
  if (shape.is_synchronous()) await_in_sync(sim);
  Clients clients(sim, random.next(), busy_slots(cluster));
  // With rare writes, a shard can restart again before anything was written to it.
  clients.start(shape.primaries, 30ms, random.one_in(3) ? 4s : 400ms);
  clients.start_readers(1);
  clients.write_to_each_slot();
  sim.run_for(500ms);

  AvailabilityRule rule(sim, cluster);
  OrdinaryEvents events(sim, cluster, rule, random.next());
  for (auto rounds = 2 + random.below(2); rounds > 0 && !sim.violation(); --rounds) {
    do {
      events.run_one();
      sim.run_for(draw_between(random, 0s, random.one_in(2) ? 300ms : 2 * shape.node_timeout));
    } while (random.one_in(3) && !sim.violation());
    check_availability(sim, cluster, rule, random.one_in(8) ? rule.longest_wait() : 3s);
    if (random.one_in(3) || sim.violation()) continue;
    events.bring_back();
    sim.run_for(draw_between(random, 0s, 3s));
  }

  if (!sim.violation()) events.bring_back();
  const auto is_loading = [](const auto& host) { return host->is_loading(); };
  sim.run_until([&] { return std::ranges::none_of(sim.hosts(), is_loading); }, 30s);
  check_availability(sim, cluster, rule, 0s);
  if (!sim.violation()) events.replace_blank_node();
  if (sim.await(Agreement::kHealth, 60s) && shape.is_synchronous()) await_in_sync(sim);
  clients.stop();
  sim.run_for(200ms);
  sim.await_data(30s + shape.replication.timeout);
  SeedRun run{shape.nodes(), sim.elapsed(), sim.journal().tally(), sim.violation(),
              sim.journal().fingerprint()};
  if (!fails_test) static_cast<void>(sim.take_violation());
  return run;
}

}  // namespace

SeedRun run_availability_seed(Seed seed, bool fails_test, ClusterQuorum quorum) {
  return run_ordinary_events(seed, fails_test, yes_or_no(seed.value % 2 == 0), quorum);
}

SeedRun run_automatic_availability_seed(Seed seed) {
  return run_ordinary_events(seed, true, SyncMode::kAuto, ClusterQuorum::kPrimaries);
}

}  // namespace skein::sim
