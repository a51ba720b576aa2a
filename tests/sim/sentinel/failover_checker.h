// Checks every election and promotion against the invariants in src/sentinel/README.md. An apparent
// violation passes only if the simulated faults match one of the exceptions on that page, and is counted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <skein/sentinel/effects.h>

#include "machines/event_queue.h"
#include "rules/exemptions.h"
#include "write_tree.h"

namespace skein::sim {

class SentinelWorld;

// The documented exceptions, with their limits in the random tests (rules/exemption_limits.h).
namespace sentinel_exception {
inline constexpr Exemption kLeaderStalled{"leader stalled", {.seeds = 2}};
inline constexpr Exemption kReplicaUnreachable{"replica unreachable", {.seeds = 1}};
inline constexpr Exemption kSlowElection{"slow election", {.seeds = 1}};
inline constexpr Exemption kLeaderUninformed{"leader uninformed", {.seeds = 3}};
inline constexpr Exemption kResyncBeforeFailover{"resync before failover", {.seeds = 35}};
inline constexpr Exemption kUnrecognizedRestart{"unrecognized restart", {.seeds = 2}};
inline constexpr Exemption kUnannouncedFailover{"unannounced failover", {.seeds = 2}};
inline constexpr Exemption kSplitVote{"split vote", {.seeds = 1}};
}  // namespace sentinel_exception

// A Sentinel reconnects, pings and requests INFO once a second each.
inline constexpr seconds kRediscoveryTime{3};

// How often each exception applied.
using ExceptionCounts = std::map<Exemption, std::uint64_t>;

// Sentinels and servers are identified by machine number. Findings go to SentinelWorld::fail() and miss().
class FailoverChecker {
 public:
  explicit FailoverChecker(SentinelWorld& world) : world_(world) {}

  void on_event(std::size_t machine, const sentinel::Event& event);
  void on_info(std::size_t machine, std::size_t server, std::string_view info);
  // `leader` is sending REPLICAOF NO ONE to `server`.
  void on_promotion(std::size_t leader, std::size_t server);
  // All faults have been repaired for minutes, but `server` is still a second primary.
  void on_second_primary(std::size_t server);
  // A failover that was possible has not happened in the time that one election takes.
  void on_late_failover();

  void count(const Exemption& exception) { ++exceptions_[exception]; }
  // Returns whether the INFO replies that a Sentinel has received link the server's replication ID to `id`.
  [[nodiscard]] bool can_relate(std::size_t machine, std::size_t server, const std::string& id);
  [[nodiscard]] const ExceptionCounts& exceptions() const { return exceptions_; }

 private:
  struct Vote {
    std::string candidate;  // a run ID
    WorldTime at;
  };
  // When a Sentinel last logged each of these events.
  struct Timeline {
    WorldTime primary_down;
    WorldTime election_started;
    WorldTime elected;
    WorldTime tilt_ended;
    std::vector<WriteTree::Write> data_when_elected;  // by server
  };
  // What INFO has shown to the current process of a Sentinel.
  struct Knowledge {
    std::string primary_id;
    std::map<std::string, std::set<std::string>> earlier_ids;
  };

  void on_elected(std::size_t leader);
  void check_best_candidate(std::size_t leader, std::size_t chosen);
  void check_wait_for_data(std::size_t leader, std::size_t chosen);
  [[nodiscard]] bool is_better_candidate(std::size_t leader, std::size_t server, std::size_t chosen);
  [[nodiscard]] std::optional<Vote> vote_for(std::size_t leader, std::size_t voter);
  [[nodiscard]] std::optional<Exemption> explain_two_leaders(std::size_t first, std::size_t second);
  [[nodiscard]] std::optional<Exemption> explain_slow_leader(std::size_t leader);
  [[nodiscard]] bool is_left_to_operator(std::size_t machine, std::size_t server) const;
  [[nodiscard]] bool is_unrecognized(std::size_t machine, std::size_t server) const;
  [[nodiscard]] bool is_informed(std::size_t leader, std::size_t better, std::size_t chosen);
  [[nodiscard]] bool knows(std::size_t leader, std::size_t server) const;

  SentinelWorld& world_;
  std::map<std::uint64_t, std::map<std::size_t, Vote>> votes_;  // by epoch and voter
  std::map<std::uint64_t, std::size_t> leaders_;                // by epoch
  std::map<std::size_t, Timeline> timelines_;
  std::map<std::size_t, Knowledge> knowledge_;
  // When a Sentinel promoted each server that no later failover has replaced.
  std::map<std::size_t, WorldTime> never_replaced_;
  ExceptionCounts exceptions_;
};

}  // namespace skein::sim
