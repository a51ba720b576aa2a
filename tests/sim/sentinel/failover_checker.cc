#include "failover_checker.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "world.h"

namespace skein::sim {

using sentinel::FailoverStep;

namespace {

// These are the documented times. They are not read from the product, whose mistakes they must not share.
constexpr seconds kVoteHold{5};
constexpr seconds kEarliestRetry{20};
// A leader selects, promotes and confirms a replica that answers within this time.
constexpr milliseconds kPromotionTime{300};
// A Sentinel reconnects, pings and requests INFO once a second each.
constexpr seconds kRediscoveryTime{3};

// SENTINEL FAILOVER needs no votes, so it does not count.
bool is_elected_leader(const sentinel::Shard& shard) {
  return !shard.is_forced && shard.step > FailoverStep::kWaitStart &&
         shard.step < FailoverStep::kReconfigureReplicas;
}

}  // namespace

void FailoverChecker::on_event(std::size_t machine, const sentinel::Event& event) {
  Timeline& timeline = timelines_[machine];
  if (event.type == "+vote-for-leader") {
    const std::size_t space = event.text.find(' ');
    votes_[std::stoull(event.text.substr(space + 1))][machine] = {event.text.substr(0, space), world_.now(),
                                                                  world_.started_at(machine)};
  } else if (event.type == "+sdown" && event.text.starts_with("master ")) {
    timeline.primary_down = world_.now();
  } else if (event.type == "+try-failover") {
    timeline.election_started = world_.now();
  } else if (event.type == "-tilt") {
    timeline.tilt_ended = world_.now();
  } else if (event.type == "+elected-leader") {
    timeline.elected = world_.now();
    on_elected(machine);
  } else if (event.type == "+promoted-slave") {
    never_replaced_.erase(world_.machine_of(*world_.shard(machine).primary));
  }
}

void FailoverChecker::on_elected(std::size_t leader) {
  const sentinel::Shard& shard = world_.shard(leader);
  if (leaders_.emplace(shard.failover_epoch.value, leader).first->second != leader)
    return world_.fail(fmt::format("two leaders in epoch {}", shard.failover_epoch.value));
  if (shard.is_forced) return;
  for (std::size_t other = world_.servers(); other < world_.machines(); ++other) {
    if (other == leader || !world_.runs(other) || !is_elected_leader(world_.shard(other))) continue;
    const auto exception = explain_two_leaders(other, leader);
    if (!exception)
      return world_.fail(fmt::format("two leaders at once: {} and {}", world_.ip(other), world_.ip(leader)));
    ++exceptions_[*exception];
  }
}

std::optional<FailoverChecker::Vote> FailoverChecker::vote_for(std::size_t leader, std::size_t voter) {
  const auto& votes = votes_[world_.shard(leader).failover_epoch.value];
  const auto vote = votes.find(voter);
  if (vote == votes.end() || vote->second.candidate != world_.process(leader).run_id()) return std::nullopt;
  return vote->second;
}

// Two majorities share a voter. Every shared voter must have restarted or waited between its two votes.
std::optional<Exemption> FailoverChecker::explain_two_leaders(std::size_t first, std::size_t second) {
  bool has_restarted = false;
  std::optional<std::size_t> slow_leader;
  for (std::size_t voter = world_.servers(); voter < world_.machines(); ++voter) {
    const auto one = vote_for(first, voter);
    const auto other = vote_for(second, voter);
    if (!one || !other) continue;
    if (std::chrono::abs(one->at - other->at) >= kVoteHold) {
      slow_leader = one->at < other->at ? first : second;
    } else if (one->voter_started != other->voter_started) {
      has_restarted = true;
    } else {
      return std::nullopt;
    }
  }
  if (slow_leader) return explain_slow_leader(*slow_leader);
  if (has_restarted) return sentinel_exception::kVoterRestarted;
  return std::nullopt;
}

// Returns why `leader` has not finished its promotion although it received a vote at least kVoteHold ago.
std::optional<Exemption> FailoverChecker::explain_slow_leader(std::size_t leader) {
  const Timeline& timeline = timelines_[leader];
  const sentinel::Shard& shard = world_.shard(leader);
  if (world_.now() - timeline.elected < kPromotionTime) return sentinel_exception::kSlowElection;
  if (world_.now() - world_.paused_until(leader) < kPromotionTime) return sentinel_exception::kLeaderStalled;
  const bool was_in_tilt =
      world_.process(leader).tilt_since() || world_.now() - timeline.tilt_ended < kRediscoveryTime;
  if (was_in_tilt && shard.step >= FailoverStep::kWaitPromotion) return sentinel_exception::kLeaderStalled;
  for (const auto& replica : shard.replicas) {
    const bool is_awaited =
        replica == shard.promoted || (shard.step == FailoverStep::kSelectReplica && !replica->is_down &&
                                      replica->info_at <= shard.step_since);
    if (is_awaited && world_.reachable_since(leader, world_.machine_of(*replica)) >= timeline.elected)
      return sentinel_exception::kReplicaUnreachable;
  }
  return std::nullopt;
}

void FailoverChecker::on_promotion(std::size_t leader, std::size_t server) {
  never_replaced_[server] = world_.now();
  if (!world_.shard(leader).is_forced && world_.now() - timelines_[leader].election_started >= kEarliestRetry)
    return world_.fail(fmt::format("expired election: {} promotes {}", world_.ip(leader), world_.ip(server)));
  if (world_.server(server).data().is_empty()) on_empty_promotion(leader, server);
}

void FailoverChecker::on_empty_promotion(std::size_t leader, std::size_t server) {
  const sentinel::Shard& shard = world_.shard(leader);
  if (world_.server(server).has_synced() && !shard.primary->has_keys) {
    ++exceptions_[sentinel_exception::kEmptySync];
    return;
  }
  std::set<Exemption> causes;
  for (std::size_t other = 0; other < world_.servers(); ++other) {
    if (world_.server(other).data().is_empty()) continue;
    if (world_.now() - world_.reachable_since(leader, other) < kRediscoveryTime) {
      causes.insert(sentinel_exception::kDataUnreachable);
    } else if (is_unrecognized(leader, other)) {
      causes.insert(sentinel_exception::kUnrecognizedRestart);
    } else if (!knows(leader, other)) {
      causes.insert(sentinel_exception::kReplicaUndiscovered);
    } else {
      return world_.fail(fmt::format("empty replica promoted: {} promotes {} although {} has data",
                                     world_.ip(leader), world_.ip(server), world_.ip(other)));
    }
  }
  const bool has_waited = world_.now() - timelines_[leader].primary_down >= shard.settings.failover_timeout;
  if (!causes.empty() && !has_waited && !shard.is_forced)
    return world_.fail(fmt::format("no wait for the data: {} promotes the empty {} before failover-timeout",
                                   world_.ip(leader), world_.ip(server)));
  for (const Exemption& cause : causes) ++exceptions_[cause];
}

bool FailoverChecker::knows(std::size_t leader, std::size_t server) const {
  const sentinel::Shard& shard = world_.shard(leader);
  const auto is_server = [&](const auto& instance) { return world_.machine_of(*instance) == server; };
  return is_server(shard.primary) || std::ranges::any_of(shard.replicas, is_server) ||
         std::ranges::any_of(shard.aliases, is_server);
}

// A promotion and a restart each change the replication ID, and INFO shows only the last two IDs.
bool FailoverChecker::is_unrecognized(std::size_t machine, std::size_t server) const {
  const auto promotion = never_replaced_.find(server);
  if (promotion == never_replaced_.end() || promotion->second > world_.started_at(server)) return false;
  return std::ranges::any_of(world_.shard(machine).replicas, [&](const auto& replica) {
    return world_.machine_of(*replica) == server && replica->membership.is_excluded();
  });
}

void FailoverChecker::on_second_primary(std::size_t server) {
  const std::size_t primary = world_.primary();
  const bool has_diverged = !world_.server(primary).data().holds(world_.server(server).data());
  for (std::size_t machine = world_.servers(); machine < world_.machines(); ++machine) {
    const bool is_reported =
        std::ranges::count(world_.findings(machine - world_.servers()), "kTwoPrimaries") > 0;
    if (is_reported && has_diverged && never_replaced_.contains(server)) {
      ++exceptions_[sentinel_exception::kUnannouncedFailover];
      return;
    }
    if (is_unrecognized(machine, server)) {
      ++exceptions_[sentinel_exception::kUnrecognizedRestart];
      return;
    }
  }
  world_.fail(fmt::format("two primaries remain: {} and {}", world_.ip(primary), world_.ip(server)));
}

void FailoverChecker::on_late_failover() {
  for (std::size_t machine = world_.servers(); machine < world_.machines(); ++machine) {
    if (!world_.runs(machine)) continue;
    const sentinel::Shard& shard = world_.shard(machine);
    if (shard.step != FailoverStep::kWaitStart || !vote_for(machine, machine) ||
        shard.failover_epoch.value != votes_.rbegin()->first)
      return world_.fail("late failover without a split vote");
  }
  ++exceptions_[sentinel_exception::kSplitVote];
}

}  // namespace skein::sim
