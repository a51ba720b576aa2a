#include "seed_run.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <string_view>

#include "clients.h"
#include "rules/exemption_limits.h"
#include "seed_settings.h"
#include "trouble.h"

namespace skein::sim {

namespace {

using namespace std::chrono_literals;

// Once faults end: a failed primary with slots stays FAIL for twice the node timeout, after
// that an election's round may still be under way and a full heartbeat round is due.
constexpr nanoseconds kCalmLimit = 60s;
constexpr nanoseconds kBetweenRepairs = 5s;
constexpr KeyNumber kOldKeysPerSlot = 2;

// What a seed is about.
Trouble::Mixture draw_mixture(Random& random) {
  constexpr Trouble::Mixture kMixtures[] = {Trouble::Mixture::kAnything, Trouble::Mixture::kFailovers,
                                            Trouble::Mixture::kStorm};
  return kMixtures[random.below(3)];
}

ClusterShape draw_shape(Random& random, Trouble::Mixture mixture, bool has_overrides) {
  ClusterShape shape;
  draw_size(shape, random);
  draw_settings(shape, random);
  // These faults crash whole shards so often that snapshots would leave few writes to check.
  if (mixture == Trouble::Mixture::kLostData || mixture == Trouble::Mixture::kRestarts)
    shape.persistence = Persistence::kAofEverysec;
  if (mixture == Trouble::Mixture::kHeirs) shape.replicas_each = 2;
  constexpr milliseconds kTimeouts[] = {1s, 2s, 2s, 5s};
  shape.node_timeout = kTimeouts[random.below(4)];
  if (mixture == Trouble::Mixture::kStorm) shape.node_timeout = random.one_in(8) ? 15s : 1s;
  shape.gives_epochs = !random.one_in(4);
  shape.marks_packets = !has_overrides || !random.one_in(3);
  if (shape.validity_factor == 0) shape.validity_factor = 10;
  if (has_overrides && random.one_in(2)) shape.validity_factor = 0;
  if (mixture == Trouble::Mixture::kFirewalls) shape.zones = 3;
  return shape;
}

std::uint64_t draw_faults(Random& random, Trouble::Mixture mixture) {
  switch (mixture) {
    case Trouble::Mixture::kAnything: return kFewestFaults + random.below(6);
    case Trouble::Mixture::kFirewalls:
    case Trouble::Mixture::kFailovers: return kFewestFaults + random.below(10);
    case Trouble::Mixture::kLostData: return kFewestFaults + random.below(3);
    case Trouble::Mixture::kStorm:
    case Trouble::Mixture::kHeirs:
    case Trouble::Mixture::kRestarts: return 10 + random.below(10);
  }
  return kFewestFaults;
}

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* value = std::getenv(variable);
  if (value == nullptr) return otherwise;
  const std::string_view text(value);
  std::uint64_t number = otherwise;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

// All that faults left behind is put right: views agree, open slots are closed.
void calm_down(Sim& sim, SlotMoves& moves) {
  const auto deadline = sim.elapsed() + kCalmLimit;
  const auto is_calm = [&] {
    return moves.under_way() == 0 && !find_disagreement(sim.hosts(), Agreement::kHealth);
  };
  // While a slot is open its two ends may see its owner otherwise than all others do.
  bool is_fixed = false;
  do {
    sim.heal();  // again: what was told to end may only now have ended
    sim.run_until(is_calm, kBetweenRepairs);
    is_fixed = moves.fix();
    if (!is_fixed) sim.run_for(1s);  // who may not assign slots yet may soon
  } while (!(is_fixed && is_calm()) && sim.elapsed() < deadline && !sim.violation());
  sim.await(Agreement::kHealth, kCalmLimit);
}

// The first slots of each shard: one that elections alone move, and one for operators too.
std::vector<Slot> busy_slots(const Cluster& cluster) {
  std::vector<Slot> slots;
  for (std::uint32_t shard = 0; shard < cluster.shape().primaries; ++shard) {
    const Slot first = cluster.slots(Shard{shard}).first;
    slots.push_back(first);
    slots.push_back(Slot{static_cast<std::uint16_t>(first.value + 1)});
  }
  return slots;
}

SeedRun run_seed(Seed seed, bool fails_test, std::optional<Trouble::Mixture> wanted) {
  Random random(seed.value * 2 + 1);
  const Trouble::Mixture mixture = wanted ? *wanted : draw_mixture(random);
  const bool has_overrides = random.one_in(3);
  const ClusterShape shape = draw_shape(random, mixture, has_overrides);
  Sim sim(seed);
  Trouble trouble(sim, random.next(), mixture);
  if (!has_overrides) trouble.forbid_overrides();
  const Cluster cluster = sim.cluster(shape);
  sim.count_misses(has_overrides);
  Clients clients(sim, random.next(), busy_slots(cluster));
  if (!clients.put_to_rest(kOldKeysPerSlot)) sim.journal().violation("the old keys could not be written");
  sim.data().allow_documented_key_loss();
  for (const auto& host : sim.hosts()) host->save_snapshot();
  clients.start(shape.primaries + 1);
  if (!sim.violation()) {
    const auto faults = draw_faults(random, mixture);
    const nanoseconds span = draw_between(random, kShortestSeed, 30s) + 2 * shape.node_timeout;
    trouble.aim_at_role_changes(4);
    trouble.plan(static_cast<std::uint32_t>(faults), span);
    sim.run_for(span);
  }
  // Some kinds need a victim that is up and find none.
  while (!sim.violation() && sim.journal().tally().all_faults() < kFewestFaults) {
    trouble.plan(1, 1s);
    sim.run_for(1s);
  }
  if (!sim.violation()) {
    trouble.end();
    calm_down(sim, trouble.moves());
    sim.run_for(1s);
    // Who was suspected when the faults ended may have been called failed since.
    if (!sim.violation()) sim.await(Agreement::kHealth, kCalmLimit);
  }
  if (!sim.violation()) {
    clients.stop();
    sim.run_for(200ms);
    sim.await_data(30s + shape.replication.timeout);
  }
  return summarize_run(sim, fails_test);
}

SeedRun summarize_run(Sim& sim, bool fails_test) {
  return {static_cast<std::uint32_t>(sim.hosts().size()), sim.elapsed(), sim.journal().tally(),
          fails_test ? sim.violation() : sim.take_violation(), sim.journal().fingerprint()};
}

std::optional<SeedTotals> run_seeds(std::uint64_t default_count, const std::function<SeedRun(Seed)>& run_one,
                                    std::vector<Exemption> own_limits) {
  constexpr int kMostFailures = 10;
  const std::uint64_t first = first_seed(1);
  SeedTotals sum;
  ExemptionRates rates(std::move(own_limits));
  MissRate misses;
  int failures = 0;
  for (; sum.seeds < seeds_wanted(default_count) && failures < kMostFailures; ++sum.seeds) {
    SeedRun run = run_one(Seed{first + sum.seeds});
    if (number_from("SKEIN_SIM_VERBOSE", 0) != 0)
      fmt::print("seed {}: {} nodes, {:.0f} s; {}\n", first + sum.seeds, run.nodes, in_seconds(run.span),
                 run.tally.line());
    failures += run.broken ? 1 : 0;
    rates.add_seed(run.tally);
    misses.add_seed(first + sum.seeds, run.tally.miss);
    run.tally.exemptions.clear();  // `rates` reports them.
    sum += run.tally;
  }
  fmt::print("{} seeds from {}; {}\n{}", sum.seeds, first, sum.line(), rates.report());
  if (const std::string exceeded = rates.exceeded(); !exceeded.empty())
    ADD_FAILURE() << "Exemptions applied more often than their limits allow:\n" << exceeded;
  EXPECT_FALSE(misses.is_exceeded()) << "Too many seeds have missed a best-effort check";
  if (sum.seeds < default_count || failures > 0) return std::nullopt;
  return sum;
}

std::uint64_t seeds_wanted(std::uint64_t otherwise) { return number_from("SKEIN_SIM_SEEDS", otherwise); }
std::uint64_t seeds_up_to(std::uint64_t most) { return std::min(most, seeds_wanted(most)); }
std::uint64_t first_seed(std::uint64_t otherwise) { return number_from("SKEIN_SIM_FIRST_SEED", otherwise); }

}  // namespace skein::sim
