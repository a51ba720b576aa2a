#include "failover_scenarios.h"

#include "world.h"

namespace skein::sim {

using sentinel::FailoverStep;

namespace {

// Returns the first Sentinel that reaches `step`. The limit leaves time for several split votes.
std::size_t await_step(SentinelWorld& world, FailoverStep step) {
  const auto leader = world.run_until_step(step, seconds{120});
  if (!leader) world.fail("no Sentinel reached the step");
  return leader.value_or(world.servers());
}

SentinelRun heal_and_finish(SentinelWorld& world) {
  world.mend_all();
  return summarize(world, world.run_until_agreed(seconds{120}));
}

// Server 2 misses the failover to server 1, and requests a sync from server 0, which has restarted empty.
void follow_empty_former_primary(SentinelWorld& world) {
  world.run_for(seconds{20});
  for (const std::size_t server : {0U, 2U}) world.kill(server);
  await_step(world, FailoverStep::kReconfigureReplicas);
  world.run_for(seconds{6});
  world.start(0, Server::Left::kNothing);
  world.start(2);
}

constexpr std::size_t kFirstCandidate = 3;
constexpr std::size_t kSharedVoter = 4;
constexpr std::size_t kThirdSentinel = 5;

SentinelRun run_competing_election(std::uint64_t seed, std::size_t second_candidate) {
  SentinelWorld world(seed, {.quorum = 1});
  world.run_for(seconds{20});
  // All three Sentinels become candidates, because no vote request arrives.
  world.cut(kFirstCandidate, kSharedVoter, true);
  world.cut(kFirstCandidate, kThirdSentinel, true);
  world.cut(kSharedVoter, kThirdSentinel, true);
  world.kill(0);
  world.run_for(seconds{3});
  world.raise_epoch(kFirstCandidate, 10);
  world.cut(kFirstCandidate, kSharedVoter, false);
  const std::size_t leader = await_step(world, FailoverStep::kWaitPromotion);
  for (const std::size_t replica : {1U, 2U}) world.cut(leader, replica, true);
  world.raise_epoch(second_candidate, 20);
  world.cut(kSharedVoter, kThirdSentinel, false);
  world.run_for(seconds{10});
  return heal_and_finish(world);
}

}  // namespace

SentinelRun run_slow_best_replica(std::uint64_t seed) {
  SentinelWorld world(seed, {});
  world.server(2).latency = milliseconds{120};
  world.run_for(seconds{20});
  // A partition delays the stream, so server 2 receives the last writes just before the election.
  world.cut(0, 2, true);
  world.run_for(seconds{1});
  world.cut(0, 1, true);
  world.run_for(seconds{1});
  world.server(0).has_clients = false;
  for (std::size_t machine = world.servers(); machine < world.machines(); ++machine)
    world.cut(0, machine, true);
  world.run_for(milliseconds{1800 + (20 * (seed % 10))});
  world.cut(0, 2, false);
  world.run_for(seconds{10});
  return heal_and_finish(world);
}

SentinelRun run_disconnected_best_replica(std::uint64_t seed) {
  SentinelWorld world(seed, {});
  world.server(1).priority = 1;
  world.run_for(seconds{20});
  world.cut(1, 2, true);
  world.kill(0);
  world.run_for(seconds{40});
  world.cut(0, 2, true);
  world.start(0, Server::Left::kNothing);
  world.server(0).write();
  world.run_for(seconds{2});
  world.kill(1);
  world.run_for(seconds{10});
  return heal_and_finish(world);
}

SentinelRun run_stalled_leader(std::uint64_t seed) {
  SentinelWorld world(seed, {});
  world.server(1).priority = 1;
  world.run_for(seconds{20});
  world.kill(0);
  const std::size_t leader =
      await_step(world, seed % 2 == 0 ? FailoverStep::kSelectReplica : FailoverStep::kSendPromotion);
  world.pause(leader, seconds{3});
  for (std::size_t other = 2; other < world.machines(); ++other) {
    if (other == leader) continue;
    world.cut(leader, other, true);
    world.cut(1, other, true);
  }
  world.run_for(seconds{40});
  if (world.server(1).is_primary()) world.fail("the stalled leader promoted its replica");
  return heal_and_finish(world);
}

SentinelRun run_selected_replica_restart(std::uint64_t seed) {
  SentinelWorld world(seed, {.failover_timeout = seconds{60}});
  world.server(1).priority = 1;
  world.run_for(seconds{20});
  world.kill(0);
  await_step(world, FailoverStep::kSendPromotion);
  world.kill(1);
  world.run_for(seconds{seed % 3});
  world.start(1, Server::Left::kNothing);
  world.run_for(seconds{3});
  if (world.primary() != 2) world.fail("the replica with the data was not promoted");
  return heal_and_finish(world);
}

SentinelRun run_sync_from_empty_former_primary(std::uint64_t seed) {
  SentinelWorld world(seed, {.failover_timeout = seconds{60}});
  follow_empty_former_primary(world);
  if (!world.run_until([&] { return world.server(2).is_empty(); }, seconds{10}))
    world.fail("the replica kept its data");
  world.kill(1);
  world.run_for(seconds{20});
  // If the primary stays down, an empty server takes over after failover-timeout.
  if (seed % 2 == 0) world.start(1);
  return heal_and_finish(world);
}

SentinelRun run_empty_sync_after_selection(std::uint64_t seed) {
  SentinelWorld world(seed, {.sentinels = 1, .quorum = 1, .failover_timeout = seconds{60}});
  follow_empty_former_primary(world);
  // The full sync arrives after 5 s, while the leader is paused.
  world.run_for(milliseconds{1500});
  world.kill(1);
  world.pause(await_step(world, FailoverStep::kSendPromotion), milliseconds{1500});
  world.run_for(seconds{10});
  if (world.primary() != 2 || world.server(2).is_empty())
    world.fail("the replica was not promoted with its data");
  return heal_and_finish(world);
}

SentinelRun run_empty_sync_during_selection(std::uint64_t seed) {
  SentinelWorld world(seed, {.sentinels = 1, .quorum = 1, .failover_timeout = seconds{60}});
  follow_empty_former_primary(world);
  world.server(2).latency = milliseconds{120};
  world.run_for(milliseconds(2700 + world.random().below(400)));
  world.kill(1);
  world.run_for(seconds{10});
  world.start(1);
  return heal_and_finish(world);
}

SentinelRun run_empty_restart_during_tilt(std::uint64_t seed) {
  constexpr std::size_t kSentinel = 2;
  SentinelWorld world(seed, {.servers = 2, .sentinels = 1, .quorum = 1});
  world.run_for(seconds{20});
  world.cut(kSentinel, 1, true);
  world.run_for(seconds{5});
  world.pause(kSentinel, seconds{3});
  world.run_for(seconds{4});
  world.cut(kSentinel, 1, false);
  world.run_for(seconds{26});
  world.kill(0);
  world.start(0, Server::Left::kNothing);
  if (!world.process(kSentinel).tilt_since()) world.fail("TILT has ended too early");
  world.run_until([&] { return !world.process(kSentinel).tilt_since(); }, seconds{5});
  if (!world.shard(kSentinel).primary->is_down) world.fail("the Sentinel has not noticed the loss");
  world.run_for(seconds{10});
  if (world.primary() != 1) world.fail("the replica with the data was not promoted");
  return heal_and_finish(world);
}

SentinelRun run_second_candidate(std::uint64_t seed) { return run_competing_election(seed, kThirdSentinel); }

SentinelRun run_voter_as_candidate(std::uint64_t seed) { return run_competing_election(seed, kSharedVoter); }

SentinelRun run_failure_after_aborted_attempt(std::uint64_t seed) {
  // Three consecutive seeds share their timing and lose a different Sentinel, so one loses the leader.
  SentinelWorld world(seed / 3, {.servers = 2, .failover_timeout = seconds{180}});
  world.run_for(seconds{30});
  for (const std::size_t server : {0U, 1U}) world.pause(server, seconds{5});
  // The failure comes either before or after the earliest time for a retry.
  world.run_for(seconds{seed / 3 % 2 == 0 ? 13 : 30});
  if (world.failovers() != 0) world.fail("a replica that stalled with its primary was promoted");
  world.kill(0);
  world.kill(2 + seed % 3);
  world.run_for(seconds{8});
  if (world.failovers() != 1) world.checker().on_late_failover();
  return heal_and_finish(world);
}

void promote_after_site_loss(SentinelWorld& world) {
  for (const std::size_t lost : {0U, 2U, 3U}) world.kill(lost);
  world.run_for(seconds{10});
  world.promote_by_hand(1);
  world.run_for(seconds{5});
}

SentinelRun run_stalled_comparison(std::uint64_t seed) {
  SentinelWorld world(seed, {.servers = 2});
  world.run_for(seconds{20});
  promote_after_site_loss(world);
  world.server(0).has_clients = false;
  for (const std::size_t lost : {0U, 2U, 3U}) world.start(lost);
  const std::size_t leader = await_step(world, FailoverStep::kDemotePrimary);
  const auto is_comparing = [&] {
    return world.shard(leader).demotion.phase == sentinel::Demotion::Phase::kComparing;
  };
  if (!world.run_until(is_comparing, seconds{1})) world.fail("the comparison did not start");
  world.pause(leader, seconds{3});
  world.server(0).has_clients = true;
  world.run_for(seconds{40});
  if (!world.decide_what_is_left()) world.fail("DOCTOR does not report the two primaries");
  return heal_and_finish(world);
}

std::size_t fail_over_and_cut_power(SentinelWorld& world) {
  const std::size_t replaced = world.primary();
  world.kill(replaced);
  if (!world.run_until([&] { return world.primary() != replaced; }, seconds{300})) world.fail("no failover");
  world.run_for(seconds{15});
  for (std::size_t machine = 0; machine < world.machines(); ++machine) {
    if (world.runs(machine)) world.kill(machine);
  }
  return replaced;
}

void boot_first(SentinelWorld& world, std::size_t server, nanoseconds head_start) {
  world.start(server);
  world.server(server).write();
  world.run_for(head_start);
  for (std::size_t machine = 0; machine < world.machines(); ++machine) {
    if (!world.runs(machine)) world.start(machine);
  }
}

SentinelRun run_replaced_primary_boots_first(std::uint64_t seed) {
  SentinelWorld world(seed, {.servers = 2});
  world.run_for(seconds{30});
  const std::size_t replaced = fail_over_and_cut_power(world);
  world.server(1).has_aof = seed % 2 == 0;
  boot_first(world, replaced, milliseconds(4000 + world.random().below(50'000)));
  world.run_for(seconds{40});
  if (world.server(replaced).is_primary()) world.fail("the replaced primary was not demoted");
  world.kill(1);
  if (!world.run_until([&] { return world.primary() == replaced; }, seconds{120}))
    world.fail("no second failover");
  world.start(1);
  return heal_and_finish(world);
}

SentinelRun run_replaced_primary_is_needed(std::uint64_t seed) {
  enum Reason : std::uint8_t {
    kEmptySuccessor,
    kStaleSuccessor,
    kLateSuccessor,
    kLateSentinels,
    kPromoted,
    kNoCopy,
    kReasons
  };
  const std::uint64_t reason = seed % kReasons;
  SentinelWorld world(seed, {.servers = 2});
  world.run_for(seconds{20});
  world.server(1).save();
  world.run_for(seconds{10});
  fail_over_and_cut_power(world);
  world.start(0);
  world.server(0).is_redis = reason == kNoCopy;
  if (reason == kPromoted) {
    world.decide(0, 1);
    world.promote_by_hand(0);
  }
  world.server(0).write();
  world.run_for(seconds{reason == kLateSuccessor ? 70 : 6});
  const auto left = reason == kStaleSuccessor ? Server::Left::kWhatWasSaved : Server::Left::kAll;
  world.server(1).has_aof = reason != kStaleSuccessor && seed / kReasons % 2 == 0;
  world.start(1, reason == kEmptySuccessor ? Server::Left::kNothing : left);
  world.server(1).write();
  if (reason == kLateSentinels) world.run_for(seconds{300});
  for (std::size_t machine = world.servers(); machine < world.machines(); ++machine) world.start(machine);
  world.run_for(seconds{40});
  if (!world.server(0).is_primary()) world.fail("the replaced primary's data was discarded");
  if (!world.decide_what_is_left()) world.fail("DOCTOR does not report the two primaries");
  return heal_and_finish(world);
}

}  // namespace skein::sim
