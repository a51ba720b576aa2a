// Checks every election and promotion against the invariants in docs/internals/sentinel.md. An apparent
// violation passes only if the simulated faults match one of the exceptions on that page, and is counted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <skein/sentinel/effects.h>

#include "machines/event_queue.h"

namespace skein::sim {

class SentinelWorld;

// The names of the documented exceptions.
namespace sentinel_exception {
inline constexpr std::string_view kVoterRestarted = "voter restarted";
inline constexpr std::string_view kLeaderStalled = "leader stalled";
inline constexpr std::string_view kReplicaUnreachable = "replica unreachable";
inline constexpr std::string_view kSlowElection = "slow election";
inline constexpr std::string_view kDataUnreachable = "data unreachable";
inline constexpr std::string_view kReplicaUndiscovered = "replica undiscovered";
inline constexpr std::string_view kEmptySync = "empty sync";
inline constexpr std::string_view kUnrecognizedRestart = "unrecognized restart";
inline constexpr std::string_view kUnannouncedFailover = "unannounced failover";
inline constexpr std::string_view kSplitVote = "split vote";
}  // namespace sentinel_exception

// How often each exception applied.
using ExceptionCounts = std::map<std::string_view, std::uint64_t>;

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
  [[nodiscard]] std::optional<std::string_view> explain_two_leaders(std::size_t first, std::size_t second);
  [[nodiscard]] std::optional<std::string_view> explain_slow_leader(std::size_t leader);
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
