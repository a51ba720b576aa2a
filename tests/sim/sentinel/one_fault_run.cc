#include "one_fault_run.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "world.h"

namespace skein::sim {

namespace one_sentinel_fault {
namespace {

using Write = WriteTree::Write;

// The faults up to kCleanStop end the process.
enum class Fault : std::uint8_t {
  kCrash,
  kStaleRestart,
  kEmptyRestart,
  kCleanStop,
  kFreeze,
  kPartition,
  kFailover
};
constexpr auto kFaultNames =
    std::to_array<std::string_view>({"a crash", "a stale restart", "an empty restart", "a clean stop",
                                     "a freeze", "a partition", "a requested failover"});

std::string_view name_of(Fault fault) { return kFaultNames.at(static_cast<std::size_t>(fault)); }

// Waits until all agree, all replicas are streaming, and every Sentinel knows them and is out of TILT.
bool await_health(SentinelWorld& world) {
  const auto are_sentinels_ready = [&] {
    for (std::size_t machine = world.servers(); machine < world.machines(); ++machine) {
      if (world.process(machine).tilt_since() ||
          world.replicas_known(machine - world.servers()) + 1 < world.servers())
        return false;
    }
    return true;
  };
  if (!are_sentinels_ready() && !world.run_until(are_sentinels_ready, seconds{60}))
    world.fail("the deployment is not healthy: a Sentinel is in TILT or does not know all replicas");
  if (const auto reason = world.run_until_agreed(seconds{120}))
    world.fail("the deployment is not healthy: " + *reason);
  return world.broken().empty();
}

// SHUTDOWN pauses the writers until the replicas have caught up, and then saves the data. Its request for a
// failover is left out, as if no Sentinel had accepted it.
void stop_cleanly(SentinelWorld& world, std::size_t server) {
  world.server(server).has_clients = false;
  world.run_for(milliseconds{10});
  world.kill(server);
}

// After such a stop, a primary rejects writes until it is made a replica, for up to 30 s.
void resume_writes(SentinelWorld& world, std::size_t server) {
  world.run_until([&] { return !world.server(server).is_primary(); }, seconds{30});
  world.server(server).has_clients = true;
}

// Runs the fault from its start to its end. The first victim is a server.
void inject(SentinelWorld& world, const std::vector<std::size_t>& victims, Fault fault,
            milliseconds duration) {
  world.note(victims.front(), fmt::format("SUFFERS {} FOR {} ms", name_of(fault), duration.count()));
  if (fault == Fault::kFailover)
    static_cast<void>(world.fail_over(world.random().below(world.machines() - world.servers())));
  if (fault == Fault::kCleanStop) stop_cleanly(world, victims.front());
  for (const std::size_t victim : victims) {
    if (fault <= Fault::kCleanStop) world.kill(victim);
    if (fault == Fault::kFreeze) world.pause(victim, duration);
    for (std::size_t other = 0; fault == Fault::kPartition && other < world.machines(); ++other) {
      if (std::ranges::count(victims, other) == 0) world.cut(victim, other, true);
    }
  }
  world.run_for(duration);
  world.mend_all();
  if (fault == Fault::kStaleRestart) world.start(victims.front(), Server::Left::kWhatWasSaved);
  if (fault == Fault::kEmptyRestart) world.start(victims.front(), Server::Left::kNothing);
  for (const std::size_t victim : victims) {
    if (!world.runs(victim)) world.start(victim);
  }
  if (fault == Fault::kCleanStop) resume_writes(world, victims.front());
  world.run_for(seconds{3});
}

// Returns, for each write, whether the current primary has it.
std::vector<bool> find_surviving_writes(SentinelWorld& world) {
  const WriteTree& tree = world.losses().tree();
  std::vector<bool> survives(tree.last() + 1);
  for (Write write = world.server(world.primary()).last_write(); write != 0; write = tree.previous(write))
    survives[write] = true;
  return survives;
}

void run_episode(SentinelWorld& world, Random& random) {
  const auto fault = static_cast<Fault>(random.below(kFaultNames.size()));
  const std::size_t victim = random.one_in(3) ? random.below(world.servers()) : world.primary();
  std::vector<std::size_t> victims{victim};
  if (world.servers() + victim < world.machines() && random.one_in(2))
    victims.push_back(world.servers() + victim);

  // A snapshot can be many seconds old, but an AOF is fsynced every second.
  Server& server = world.server(victim);
  world.run_for(seconds{1});
  server.save();
  const Write saved = server.last_write();
  world.run_for(milliseconds(random.below(server.has_aof || random.one_in(2) ? 1000 : 12'000)));
  Write must_survive = 0;
  for (std::size_t other = 0; other < world.servers(); ++other) {
    if (other != victim) must_survive = std::max(must_survive, world.server(other).last_write());
  }
  if (fault == Fault::kStaleRestart && server.has_aof) must_survive = std::min(must_survive, saved);
  const std::vector<bool> before = find_surviving_writes(world);

  inject(world, victims, fault, milliseconds(random.below(random.one_in(2) ? 2500 : 25'000)));
  if (!await_health(world)) return;

  const bool may_lose = fault != Fault::kCleanStop && fault != Fault::kFailover;
  const std::vector<bool> after = find_surviving_writes(world);
  for (Write write = 1; write < after.size(); ++write) {
    const bool was_lost_before = write < before.size() && !before[write];
    const std::size_t writer = world.losses().tree().writer(write);
    if (after[write] || was_lost_before || (may_lose && writer == victim && write > must_survive)) continue;
    return world.fail(fmt::format("{} loses write {} of {}, which it acknowledged {} the fault began",
                                  name_of(fault), write, world.ip(writer),
                                  write < before.size() ? "before" : "after"));
  }
}

SentinelRun run(std::uint64_t seed) {
  constexpr int kEpisodes = 5;
  Random random(seed);
  SentinelWorld::Size size{.servers = 2 + random.below(3), .sentinels = random.one_in(4) ? 5U : 3U};
  size.quorum = static_cast<unsigned>((size.sentinels / 2) + 1);
  if (random.one_in(4)) size.replication.transfer_time = milliseconds(random.below(4000));
  if (random.one_in(4)) size.replication.load_time = milliseconds(random.below(3000));
  SentinelWorld world(seed, size);
  world.set_on_miss(OnMiss::kCount);
  const bool has_aof = random.one_in(2);
  for (std::size_t server = 0; server < world.servers(); ++server) world.server(server).has_aof = has_aof;
  world.run_for(seconds{15});
  await_health(world);
  for (int episode = 0; episode < kEpisodes && world.broken().empty(); ++episode) run_episode(world, random);
  return summarize(world, world.broken().empty() ? std::nullopt : std::optional(world.broken()));
}

}  // namespace
}  // namespace one_sentinel_fault

SentinelRun run_sentinel_fault_seed(std::uint64_t seed) { return one_sentinel_fault::run(seed); }

}  // namespace skein::sim
