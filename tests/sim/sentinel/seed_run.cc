#include "seed_run.h"

#include <array>
#include <utility>

#include "failover_scenarios.h"
#include "world.h"

namespace skein::sim {

namespace {

// Kills the primary and injects faults at one step of the failover. A step lasts about 100 ms, so faults at
// random times rarely hit one.
void interrupt_failover(SentinelWorld& world, Random& chance) {
  using sentinel::FailoverStep;
  constexpr std::array kSteps{FailoverStep::kWaitStart, FailoverStep::kSelectReplica,
                              FailoverStep::kSendPromotion, FailoverStep::kWaitPromotion,
                              FailoverStep::kReconfigureReplicas};
  world.kill(world.primary());
  const auto leader = world.run_until_step(kSteps[chance.below(kSteps.size())], seconds{5});
  if (!leader) return;
  const auto* selected = world.shard(*leader).promoted.get();
  const std::size_t replica =
      selected != nullptr ? world.machine_of(*selected) : chance.below(world.servers());
  do {
    world.run_for(milliseconds(chance.below(5)));
    switch (chance.below(5)) {
      case 0: world.pause(chance.one_in(2) ? *leader : replica, milliseconds(chance.below(8000))); break;
      case 1: world.cut(*leader, replica, true); break;
      case 2:
        world.kill(replica);
        world.start(replica, chance.one_in(2) ? Server::Left::kNothing : Server::Left::kAll);
        break;
      case 3:
        for (std::size_t i = world.servers(); i < world.machines(); ++i) {
          if (chance.one_in(2)) continue;
          world.kill(i);
          world.start(i);
        }
        break;
      default:
        for (std::size_t i = 0; i < world.machines(); ++i) {
          if (i == *leader || i == replica) continue;
          world.cut(*leader, i, true);
          world.cut(replica, i, true);
        }
        break;
    }
  } while (chance.one_in(3));
}

}  // namespace

SentinelRun summarize(SentinelWorld& world, std::optional<std::string> broken) {
  std::string last_lines = broken ? world.last_lines() : "";
  return {world.failovers(), world.checker().exceptions(), std::move(broken), std::move(last_lines)};
}

SentinelRun run_sentinels(std::uint64_t seed) {
  Random chance(seed);
  const std::size_t sentinels = 3 + 2 * chance.below(4);
  SentinelWorld world(seed, {.servers = 2 + chance.below(4),
                             .sentinels = sentinels,
                             .quorum = static_cast<unsigned>(1 + chance.below(sentinels))});
  world.run_for(seconds{15});
  // The random faults begin just after the Sentinels have demoted a replaced primary that has booted first.
  if (seed % 8 == 0) {
    const std::size_t replaced = fail_over_and_cut_power(world);
    boot_first(world, replaced, milliseconds(chance.below(50'000)));
    world.run_for(seconds{15});
  }
  world.let_crash(chance.one_in(2) ? 5000 : 0);
  for (int round = 0; round < 14 && world.broken().empty(); ++round) {
    const std::size_t one = chance.below(world.machines());
    switch (chance.below(8)) {
      case 0:
        if (world.runs(world.primary())) world.kill(world.primary());
        break;
      case 1:
        if (world.runs(one)) world.kill(one);
        break;
      case 2: world.pause(one, milliseconds(chance.below(8000))); break;
      case 3:
        world.set_clock(chance.below(sentinels),
                        seconds{static_cast<std::int64_t>(chance.below(200'000)) - 100'000});
        break;
      case 4: world.announce(chance.below(world.servers()), chance.one_in(2)); break;
      case 5: interrupt_failover(world, chance); break;
      default: world.cut(one, chance.below(world.machines()), true); break;
    }
    world.run_for(milliseconds(chance.below(20'000)));
    if (chance.one_in(2)) world.mend_all();
    for (std::size_t i = 0; i < world.machines(); ++i) {
      // Some lose their data with their disk.
      if (!world.runs(i) && chance.one_in(2))
        world.start(i, i < world.servers() && chance.one_in(4) ? Server::Left::kNothing : Server::Left::kAll);
    }
  }
  world.mend_all();
  world.let_crash(0);
  for (std::size_t i = 0; i < world.machines(); ++i) {
    if (!world.runs(i)) world.start(i);
  }
  auto broken = world.run_until_agreed(seconds{300});
  for (std::size_t server = 0; broken && server < world.servers(); ++server) {
    if (server == world.primary() || !world.server(server).is_primary() || !world.broken().empty()) continue;
    // The operator follows DOCTOR's advice.
    world.checker().on_second_primary(server);
    world.decide(server, world.primary());
    broken = world.run_until_agreed(seconds{300});
  }
  return summarize(world, std::move(broken));
}

}  // namespace skein::sim
