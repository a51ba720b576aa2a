#include "failover_checker.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/sentinel/promotion.h>

#include "world.h"

namespace skein::sim {

using sentinel::FailoverStep;

namespace {

// These are the documented times. They are not read from the product, whose mistakes they must not share.
constexpr seconds kVoteHold{5};
constexpr seconds kEarliestRetry{20};
// A leader selects, promotes and confirms a replica within this time, if all replicas answer within 120 ms.
constexpr milliseconds kPromotionTime{600};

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
    votes_[std::stoull(event.text.substr(space + 1))][machine] = {event.text.substr(0, space), world_.now()};
  } else if (event.type == "+sdown" && event.text.starts_with("master ")) {
    timeline.primary_down = world_.now();
  } else if (event.type == "+try-failover") {
    timeline.election_started = world_.now();
  } else if (event.type == "+monitor") {
    knowledge_.erase(machine);
  } else if (event.type == "+switch-master") {
    knowledge_[machine].primary_id.clear();
  } else if (event.type == "-tilt") {
    timeline.tilt_ended = world_.now();
  } else if (event.type == "+elected-leader") {
    timeline.elected = world_.now();
    timeline.data_when_elected.clear();
    for (std::size_t server = 0; server < world_.servers(); ++server)
      timeline.data_when_elected.push_back(world_.server(server).last_write());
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
      return world_.miss(fmt::format("two leaders at once: {} and {}", world_.ip(other), world_.ip(leader)));
    ++exceptions_[*exception];
  }
}

std::optional<FailoverChecker::Vote> FailoverChecker::vote_for(std::size_t leader, std::size_t voter) {
  const auto& votes = votes_[world_.shard(leader).failover_epoch.value];
  const auto vote = votes.find(voter);
  if (vote == votes.end() || vote->second.candidate != world_.process(leader).run_id()) return std::nullopt;
  return vote->second;
}

// Two majorities share a voter. Every shared voter must have waited between its two votes.
std::optional<Exemption> FailoverChecker::explain_two_leaders(std::size_t first, std::size_t second) {
  std::optional<std::size_t> slow_leader;
  for (std::size_t voter = world_.servers(); voter < world_.machines(); ++voter) {
    const auto one = vote_for(first, voter);
    const auto other = vote_for(second, voter);
    if (!one || !other) continue;
    if (std::chrono::abs(one->at - other->at) < kVoteHold) return std::nullopt;
    slow_leader = one->at < other->at ? first : second;
  }
  return slow_leader ? explain_slow_leader(*slow_leader) : std::nullopt;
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
                                      !sentinel::has_answered_selection(*replica));
    if (is_awaited && world_.reachable_since(leader, world_.machine_of(*replica)) >= timeline.elected)
      return sentinel_exception::kReplicaUnreachable;
  }
  return std::nullopt;
}

void FailoverChecker::on_promotion(std::size_t leader, std::size_t server) {
  never_replaced_[server] = world_.now();
  if (!world_.shard(leader).is_forced && world_.now() - timelines_[leader].election_started >= kEarliestRetry)
    return world_.fail(fmt::format("expired election: {} promotes {}", world_.ip(leader), world_.ip(server)));
  check_best_candidate(leader, server);
  if (world_.server(server).is_empty()) check_wait_for_data(leader, server);
}

// Returns whether `server` was running, reachable, allowed to take over and ahead throughout the selection.
bool FailoverChecker::is_better_candidate(std::size_t leader, std::size_t server, std::size_t chosen) {
  const Timeline& timeline = timelines_[leader];
  const std::size_t failed = world_.machine_of(*world_.shard(leader).primary);
  if (timeline.elected - std::max(world_.reachable_since(leader, server), world_.server(server).loaded_at()) <
      kRediscoveryTime)
    return false;
  const Server& candidate = world_.server(server);
  // A server in the primary role reports no priority, so the leader may assume the default.
  const int priority = candidate.is_primary() ? std::max(candidate.priority, 100) : candidate.priority;
  const bool is_allowed =
      server != failed && candidate.priority != 0 && priority <= world_.server(chosen).priority;
  if (!is_allowed && !world_.server(chosen).is_empty()) return false;
  return world_.losses().is_ahead(timeline.data_when_elected[server], chosen, failed) &&
         world_.losses().is_ahead(candidate.last_write(), chosen, failed);
}

void FailoverChecker::check_best_candidate(std::size_t leader, std::size_t chosen) {
  const std::size_t failed = world_.machine_of(*world_.shard(leader).primary);
  for (std::size_t other = 0; other < world_.servers(); ++other) {
    if (!is_better_candidate(leader, other, chosen)) continue;
    if (!is_informed(leader, other, chosen)) {
      count(sentinel_exception::kLeaderUninformed);
    } else if (is_unrecognized(leader, other)) {
      count(sentinel_exception::kUnrecognizedRestart);
    } else if (is_left_to_operator(leader, other) ||
               world_.machine_at(world_.server(failed).primary_ip()) == chosen) {
      count(sentinel_exception::kUnannouncedFailover);
    } else if (world_.losses().flushed_at(chosen, failed) >= timelines_[leader].elected) {
      count(sentinel_exception::kResyncBeforeFailover);
    } else {
      world_.miss(
          fmt::format("{}: {} promotes {} although {} is ahead",
                      world_.server(chosen).is_empty() ? "empty replica promoted" : "not the best candidate",
                      world_.ip(leader), world_.ip(chosen), world_.ip(other)));
    }
  }
}

// An empty server may replace a primary only after failover-timeout, unless it got that dataset from the
// primary.
void FailoverChecker::check_wait_for_data(std::size_t leader, std::size_t chosen) {
  const sentinel::Shard& shard = world_.shard(leader);
  const std::size_t failed = world_.machine_of(*shard.primary);
  if (world_.server(failed).is_empty() ||
      world_.losses().flushed_at(chosen, failed) > world_.started_at(chosen))
    return;
  if (world_.server(chosen).replication_id() == world_.server(failed).replication_id()) return;
  if (world_.now() - timelines_[leader].primary_down >= shard.settings.failover_timeout || shard.is_forced)
    return;
  if (world_.server(chosen).has_history() && !shard.primary->has_keys)
    return count(sentinel_exception::kLeaderUninformed);
  world_.miss(fmt::format("no wait for the data: {} promotes the empty {} before failover-timeout",
                          world_.ip(leader), world_.ip(chosen)));
}

void FailoverChecker::on_info(std::size_t machine, std::size_t server, std::string_view info) {
  if (info.find("loading:1") != std::string_view::npos) return;
  const auto field = [&](std::string_view name) {
    const std::size_t at = info.find(name);
    return std::string(at == std::string_view::npos ? ""
                                                    : info.substr(at + name.size(), ReplicationId::kSize));
  };
  Knowledge& known = knowledge_[machine];
  const std::string id = field("master_replid:");
  if (server == world_.machine_of(*world_.shard(machine).primary) &&
      info.find("role:master") != std::string_view::npos)
    known.primary_id = id;
  for (const std::string& earlier : {field("master_replid2:"), field("dataset_origin_replid:")}) {
    if (earlier.find_first_not_of('0') != std::string::npos) known.earlier_ids[id].insert(earlier);
  }
}

bool FailoverChecker::can_relate(std::size_t machine, std::size_t server, const std::string& id) {
  const auto lineage_of = [&](const std::string& newest) {
    std::vector<std::string> ids{newest};
    for (std::size_t i = 0; i < ids.size(); ++i) {
      for (const std::string& earlier : knowledge_[machine].earlier_ids[ids[i]]) {
        if (std::ranges::count(ids, earlier) == 0) ids.push_back(earlier);
      }
    }
    return ids;
  };
  const auto own = lineage_of(world_.server(server).replication_id());
  return knows(machine, server) && std::ranges::find_first_of(own, lineage_of(id)) != own.end();
}

// Returns whether INFO has shown the leader that `better` is ahead of `chosen`.
bool FailoverChecker::is_informed(std::size_t leader, std::size_t better, std::size_t chosen) {
  const std::string id = world_.server(world_.machine_of(*world_.shard(leader).primary)).replication_id();
  if (world_.server(chosen).is_empty() && !can_relate(leader, chosen, id)) return knows(leader, better);
  if (world_.server(better).replication_id() == world_.server(chosen).replication_id())
    return knows(leader, better);
  return knowledge_[leader].primary_id == id && can_relate(leader, better, id);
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

// Returns whether the Sentinel takes the server for manually promoted, and neither promotes nor demotes it.
bool FailoverChecker::is_left_to_operator(std::size_t machine, std::size_t server) const {
  return world_.server(server).was_primary_at() > world_.now() - seconds{1} &&
         std::ranges::any_of(world_.shard(machine).replicas, [&](const auto& replica) {
           return world_.machine_of(*replica) == server && replica->conflict == sentinel::Conflict::kDiverged;
         });
}

// Promise 3 accepts a conflict that DOCTOR reports.
void FailoverChecker::on_second_primary(std::size_t server) {
  for (std::size_t machine = world_.servers(); machine < world_.machines(); ++machine) {
    const std::vector<std::string> findings = world_.findings(machine - world_.servers());
    if (std::ranges::count(findings, "kTwoPrimaries") > 0)
      return count(sentinel_exception::kUnannouncedFailover);
    if (std::ranges::count(findings, "kUnrelatedServer") > 0 && is_unrecognized(machine, server))
      return count(sentinel_exception::kUnrecognizedRestart);
  }
  world_.fail(fmt::format("two primaries remain: {} and {}", world_.primary_shown(), world_.ip(server)));
}

void FailoverChecker::on_late_failover() {
  for (std::size_t machine = world_.servers(); machine < world_.machines(); ++machine) {
    if (!world_.runs(machine)) continue;
    const sentinel::Shard& shard = world_.shard(machine);
    if (shard.step != FailoverStep::kWaitStart || !vote_for(machine, machine) ||
        shard.failover_epoch.value != votes_.rbegin()->first)
      return world_.miss("late failover without a split vote");
  }
  ++exceptions_[sentinel_exception::kSplitVote];
}

}  // namespace skein::sim
