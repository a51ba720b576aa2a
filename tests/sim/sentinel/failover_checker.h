// Checks every election and promotion against the invariants in docs/internals/sentinel.md. An apparent
// violation passes only if the simulated faults match one of the exceptions on that page, and is counted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <skein/sentinel/effects.h>

#include "machines/event_queue.h"
#include "rules/exemptions.h"

namespace skein::sim {

class SentinelWorld;

// The documented exceptions, with their limits in the random tests (rules/exemption_limits.h).
namespace sentinel_exception {
inline constexpr Exemption kVoterRestarted{"voter restarted", {.seeds = 1}};
inline constexpr Exemption kLeaderStalled{"leader stalled", {.seeds = 2}};
inline constexpr Exemption kReplicaUnreachable{"replica unreachable", {.seeds = 1}};
inline constexpr Exemption kSlowElection{"slow election", {.seeds = 1}};
inline constexpr Exemption kDataUnreachable{"data unreachable", {.seeds = 9}};
inline constexpr Exemption kReplicaUndiscovered{"replica undiscovered", {.seeds = 1}};
inline constexpr Exemption kEmptySync{"empty sync", {.seeds = 1}};
inline constexpr Exemption kUnrecognizedRestart{"unrecognized restart", {.seeds = 2}};
inline constexpr Exemption kUnannouncedFailover{"unannounced failover", {.seeds = 1}};
inline constexpr Exemption kSplitVote{"split vote", {.seeds = 1}};
}  // namespace sentinel_exception

// How often each exception applied.
using ExceptionCounts = std::map<Exemption, std::uint64_t>;

// Sentinels and servers are identified by machine number. Violations go to SentinelWorld::fail().
class FailoverChecker {
 public:
  explicit FailoverChecker(SentinelWorld& world) : world_(world) {}

  void on_event(std::size_t machine, const sentinel::Event& event);
  // `leader` is sending REPLICAOF NO ONE to `server`.
  void on_promotion(std::size_t leader, std::size_t server);
  // All faults have been repaired for minutes, but `server` is still a second primary.
  void on_second_primary(std::size_t server);
  // A failover that was possible has not happened in the time that one election takes.
  void on_late_failover();

  [[nodiscard]] const ExceptionCounts& exceptions() const { return exceptions_; }

 private:
  struct Vote {
    std::string candidate;  // a run ID
    WorldTime at;
    WorldTime voter_started;
  };
  // When a Sentinel last logged each of these events.
  struct Timeline {
    WorldTime primary_down;
    WorldTime election_started;
    WorldTime elected;
    WorldTime tilt_ended;
  };

  void on_elected(std::size_t leader);
  void on_empty_promotion(std::size_t leader, std::size_t server);
  [[nodiscard]] std::optional<Vote> vote_for(std::size_t leader, std::size_t voter);
  [[nodiscard]] std::optional<Exemption> explain_two_leaders(std::size_t first, std::size_t second);
  [[nodiscard]] std::optional<Exemption> explain_slow_leader(std::size_t leader);
  [[nodiscard]] bool is_unrecognized(std::size_t machine, std::size_t server) const;
  [[nodiscard]] bool knows(std::size_t leader, std::size_t server) const;

  SentinelWorld& world_;
  std::map<std::uint64_t, std::map<std::size_t, Vote>> votes_;  // by epoch and voter
  std::map<std::uint64_t, std::size_t> leaders_;                // by epoch
  std::map<std::size_t, Timeline> timelines_;
  // When a Sentinel promoted each server that no later failover has replaced.
  std::map<std::size_t, WorldTime> never_replaced_;
  ExceptionCounts exceptions_;
};

}  // namespace skein::sim
