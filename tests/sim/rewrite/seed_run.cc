#include "seed_run.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "process.h"

namespace skein::rewrite_sim {

namespace {

// An operator, a primary or the hardware does something.
void disturb(World& world, Process& process) {
  Random& random = world.random;
  switch (random.below(12)) {
    case 0:
    case 1: return process.set_append_only(!process.is_on(), random.one_in(4));
    case 2: return process.set_append_only(true, false);
    case 3: return process.set_keeps_history(random.one_in(2));
    case 4: return process.begin_snapshot();
    case 5: return process.begin_new_data();
    case 6: return process.leave_primary();
    case 7: return process.stream().fail_next_sync(true);
    case 8: return process.stream().cap_file(!random.one_in(4));
    default: (void)process.ask_rewrite(random.one_in(4));
  }
}

void act(World& world, Process& process) {
  Random& random = world.random;
  switch (random.below(12)) {
    case 0:
    case 1: return process.write();
    case 2: world.now += seconds{random.below(8)}; return process.cron();
    case 3: return process.advance_child();
    case 4:
    case 5: return process.advance_jobs();
    case 6: return process.advance_loop();
    case 7:
    case 8: return process.stream().advance();
    case 9:
      if (random.one_in(3)) world.disk.is_full = false;
      return process.end_new_data(!random.one_in(4));
    default: return disturb(world, process);
  }
}

// A first base waits for a minute at most.
void come_to_rest(World& world, Process& process) {
  for (int second = 0; second < 120; ++second) {
    world.now += seconds{1};
    process.cron();
    process.advance_child();
    process.advance_jobs();
    process.advance_loop();
    process.stream().advance();
    if (process.is_at_rest()) return;
  }
  throw Broken{"the file does not come to rest without faults"};
}

void rewrite_in_calm(World& world, Process& process) {
  world.fault = {};
  world.disk.is_full = false;
  process.stream().fail_next_sync(false);
  process.stream().cap_file(false);
  process.end_new_data(true);
  process.leave_primary();
  process.set_append_only(true, false);
  come_to_rest(world, process);

  const std::string old_base = world.disk.manifest()->base()->name;
  process.write();
  (void)process.ask_rewrite(false);
  process.write();
  come_to_rest(world, process);
  process.stream().wait();
  process.stream().on_end_of_turn();
  world.check();
  const Manifest& manifest = *world.disk.manifest();
  if (manifest.base()->name == old_base || manifest.increments().size() != 1)
    throw Broken{"a rewrite fails without faults"};
  if (world.acknowledged != world.data.size()) throw Broken{"writes are not acknowledged without faults"};
}

std::string describe(const World& world, std::uint64_t seed, Fault fault, const Broken& broken) {
  constexpr std::size_t kLastPoints = 40;
  std::string text = fmt::format("{}\nseed {}, fault {} at point {}; the last points:\n", broken.rule, seed,
                                 static_cast<int>(fault.kind), fault.point);
  for (std::size_t i = world.points.size() - std::min(world.points.size(), kLastPoints);
       i < world.points.size(); ++i)
    text += fmt::format("  {} {}\n", i, world.points[i]);
  return text;
}

}  // namespace

SeedOutcome run_seed(std::uint64_t seed, std::size_t actions, Fault fault) {
  World world(seed, fault);
  SeedOutcome outcome;
  try {
    auto process = std::make_unique<Process>(world);
    for (std::size_t i = 0; i < actions; ++i) {
      try {
        act(world, *process);
      } catch (const Killed&) {
        process = std::make_unique<Process>(world);
      }
      world.check();
    }
    outcome.points = world.points;
    rewrite_in_calm(world, *process);
  } catch (const Broken& broken) {
    outcome.broken = describe(world, seed, fault, broken);
  }
  return outcome;
}

}  // namespace skein::rewrite_sim
