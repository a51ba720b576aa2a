#include "seed_run.h"

#include <array>
#include <utility>
#include <vector>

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

Server::Left draw_files(Random& chance) {
  if (chance.one_in(4)) return Server::Left::kNothing;
  return chance.one_in(3) ? Server::Left::kWhatWasSaved : Server::Left::kAll;
}

// The primary crashes, and is back before it counts as down.
void restart_primary(SentinelWorld& world, Random& chance) {
  const std::size_t primary = world.primary();
  world.server(primary).save();
  world.run_for(milliseconds(chance.below(chance.one_in(2) ? 2000 : 12'000)));
  world.kill(primary);
  world.run_for(milliseconds(chance.below(1500)));
  world.start(primary, draw_files(chance));
}

// The primary fails together with some other machines. Its successor fails soon after they have returned,
// while the servers still have different histories.
void fail_twice(SentinelWorld& world, Random& chance) {
  const std::size_t first = world.primary();
  const std::uint64_t before = world.failovers();
  const bool is_partition = chance.one_in(2);
  std::vector<bool> is_lost(world.machines());
  for (std::size_t i = 0; i < world.machines(); ++i)
    is_lost[i] = i == first || chance.one_in(i < world.servers() ? 3 : 8);
  for (std::size_t lost = 0; lost < world.machines(); ++lost) {
    if (is_lost[lost] && !is_partition) world.kill(lost);
    for (std::size_t other = 0; other < world.machines(); ++other) {
      if (is_partition && is_lost[lost] && !is_lost[other]) world.cut(lost, other, true);
    }
  }
  if (!world.run_until([&] { return world.failovers() > before; }, seconds{6})) return;
  world.run_for(milliseconds(chance.below(10'000)));
  world.mend_all();
  if (chance.one_in(3)) {
    world.kill(first);
    world.start(first, Server::Left::kNothing);
  }
  for (std::size_t i = 0; i < world.machines(); ++i) {
    if (!world.runs(i)) world.start(i, draw_files(chance));
  }
  world.run_for(milliseconds(chance.below(chance.one_in(2) ? 4000 : 14'000)));
  if (chance.one_in(3)) return interrupt_failover(world, chance);
  world.kill(world.primary());
  // The stall is too short for TILT, so the leader goes on with INFO replies that are out of date.
  if (const auto leader = world.run_until_step(sentinel::FailoverStep::kSendPromotion, seconds{5}))
    world.pause(*leader, milliseconds(chance.below(1900)));
}

SentinelWorld::Size draw_size(Random& chance) {
  SentinelWorld::Size size{.servers = 2 + chance.below(4),
                           .sentinels = 3 + 2 * chance.below(chance.one_in(4) ? 4 : 1)};
  size.quorum = static_cast<unsigned>(1 + chance.below(size.sentinels));
  ReplicationSettings& replication = size.replication;
  if (chance.one_in(4)) replication.full_sync.delay = seconds(chance.below(15));
  if (chance.one_in(4)) replication.transfer_time = milliseconds(chance.below(4000));
  if (chance.one_in(4)) replication.load_time = milliseconds(chance.below(3000));
  if (chance.one_in(4)) replication.value_size = 1000;
  return size;
}

void draw_servers(SentinelWorld& world, Random& chance) {
  const bool has_aof = chance.one_in(2);
  const bool has_redis = !has_aof && chance.one_in(2);
  world.set_on_miss(has_redis ? OnMiss::kIgnore : OnMiss::kCount);
  for (std::size_t i = 0; i < world.servers(); ++i) {
    Server& server = world.server(i);
    server.has_aof = has_aof;
    server.is_redis = has_redis && chance.one_in(2);
    if (chance.one_in(10)) server.priority = 50;
    if (chance.one_in(10)) server.latency = milliseconds{120};
  }
}

}  // namespace

SentinelRun summarize(SentinelWorld& world, std::optional<std::string> broken) {
  std::string last_lines = broken ? world.last_lines() : "";
  return {world.failovers(), world.checker().exceptions(), std::move(broken), std::move(last_lines),
          world.first_miss()};
}

SentinelRun run_sentinels(std::uint64_t seed) {
  Random chance(seed);
  const SentinelWorld::Size size = draw_size(chance);
  SentinelWorld world(seed, size);
  draw_servers(world, chance);
  world.run_for(seconds{15});
  // The random faults begin just after the Sentinels have demoted a replaced primary that has booted first.
  // They leave it to the operator if it keeps no copy, or if no replica had synced.
  if (seed % 8 == 0 && !world.server(0).is_redis && !world.run_until_agreed(seconds{30})) {
    const std::size_t replaced = fail_over_and_cut_power(world);
    boot_first(world, replaced, milliseconds(chance.below(50'000)));
    world.run_for(seconds{15});
  }
  world.let_crash(chance.one_in(2) ? 5000 : 0);
  for (int round = 0; round < 14 && world.broken().empty(); ++round) {
    const std::size_t one = chance.below(world.machines());
    world.server(chance.below(world.servers())).save();
    switch (chance.below(11)) {
      case 0:
        if (world.runs(world.primary())) world.kill(world.primary());
        break;
      case 1:
        if (world.runs(one)) world.kill(one);
        break;
      case 2: world.pause(one, milliseconds(chance.below(8000))); break;
      case 3:
        world.set_clock(chance.below(size.sentinels),
                        seconds{static_cast<std::int64_t>(chance.below(200'000)) - 100'000});
        break;
      case 4: world.announce(chance.below(world.servers()), chance.one_in(2)); break;
      case 5: interrupt_failover(world, chance); break;
      case 6: restart_primary(world, chance); break;
      case 7:
      case 8: fail_twice(world, chance); break;
      default: world.cut(one, chance.below(world.machines()), true); break;
    }
    world.run_for(milliseconds(chance.below(20'000)));
    if (chance.one_in(2)) world.mend_all();
    for (std::size_t i = 0; i < world.machines(); ++i) {
      // Some lose their data with their disk.
      if (!world.runs(i) && chance.one_in(2)) world.start(i, draw_files(chance));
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
