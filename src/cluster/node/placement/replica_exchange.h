// Implements `cluster-replica-exchange`: replicas change shards until no shard is on one host.
//
// Every node computes the same next move (rules/exchange_plan.h). A replica moves only if its primary has
// released it. Rule numbers refer to src/cluster/node/placement/README.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/backoff.h>
#include <skein/cluster/node/rules/exchange_plan.h>

#include "state/member_part.h"

namespace skein::member {

class Decisions;
class Forming;
class Heartbeats;
class InSyncSet;
class ManualFailoverState;
class MigrationJobs;
class Roles;
class ShardRecords;

class ReplicaExchange final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    const Forming& forming;
    Heartbeats& heartbeats;
    const InSyncSet& in_sync;
    const ManualFailoverState& mf_state;
    const MigrationJobs& migrations;
    Roles& roles;
    const ShardRecords& records;
  };
  ReplicaExchange(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(Now now);
  // Returns a lent replica to its former primary if either has failed, before a full sync can overwrite what
  // may be the last copy (rule X9). Called after each input.
  void protect_former_shard(Now now);

  // The value of `cluster_replica_exchange_state` in INFO.
  [[nodiscard]] std::string_view state_name() const;

  // This is longer than the pause between two restarts of a rollout, or between two migrations of a
  // rebalance.
  static constexpr seconds kStableBeforeExchange{30};
  [[nodiscard]] bool is_on() const { return settings_.replica_exchange && !settings_.is_group(); }
  // The node that holds up the next move most. An unreachable node counts as kStopping.
  struct Obstacle {
    ExchangeStatus::State state = ExchangeStatus::State::kReady;
    NodeId node{};
  };
  [[nodiscard]] const Obstacle& obstacle() const { return obstacle_; }
  [[nodiscard]] replica_exchange::Verdict verdict() const { return choice_.verdict; }
  // Returns whether a primary has lent its only replica, and has not got another yet.
  [[nodiscard]] bool has_lender() const;

 private:
  using State = ExchangeStatus::State;
  using Move = replica_exchange::Move;
  // Kept by a replica that has left its primary with one copy, until that primary has a replica again.
  struct Departure {
    NodeId origin;
    MonoTime at;
    MonoTime progress_at;
    DataAge data_age;
    bool has_synced = false;
    bool has_sync_failed = false;
  };

  [[nodiscard]] std::vector<NodeIndex> live_replicas(NodeIndex primary) const;
  [[nodiscard]] bool has_copy(MonoTime now) const;
  [[nodiscard]] bool was_just_reassigned(MonoTime now) const;
  [[nodiscard]] State own_state(MonoTime now) const;
  [[nodiscard]] State shard_state() const;
  void ping(NodeIndex index, Now now);
  void announce(Now now);
  void watch_cluster(MonoTime now);
  [[nodiscard]] replica_exchange::Layout read_layout() const;
  [[nodiscard]] std::optional<Move> choose_due_move(MonoTime now);
  [[nodiscard]] bool confirm_shard(NodeIndex primary, Now now);
  void take_part(const Move& move, Now now);
  void change_primary(NodeIndex primary, Now now);
  void set_partner(const NodeId& partner);
  void review_lending(MonoTime now);
  [[nodiscard]] std::optional<Move> review_departure(MonoTime now);
  void go_back(NodeIndex origin, bool has_synced, Now now);

  const Uses uses_;
  Obstacle obstacle_;
  std::pair<std::uint64_t, std::size_t> stable_stamp_;
  MonoTime stable_since_{};
  replica_exchange::Layout layout_;
  replica_exchange::Choice choice_;  // The result for `layout_`.
  std::optional<Move> due_;
  MonoTime due_since_{};
  MonoTime moved_at_{};
  std::optional<Departure> departure_;
  bool is_going_back_ = false;
  std::optional<MonoTime> lent_at_;  // When this primary last released its only replica.
  // A failed exchange has left this shard with one copy for nothing, so retries are far apart.
  Backoff lending_backoff_{std::chrono::minutes{5}, std::chrono::hours{24}};
};

}  // namespace skein::member
