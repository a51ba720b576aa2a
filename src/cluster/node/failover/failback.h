// Failback: a replica starts a manual failover by itself if that evens out the primaries across hosts.
//
// Replicas announce in their heartbeats whether they are ready. rules/host_balance.h chooses one of them,
// which acts once the cluster has been stable for a while and it has caught up with its primary.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <skein/base/backoff.h>
#include <skein/cluster/node/types/saved_state.h>

#include "state/member_part.h"
#include "state/peer_reports.h"

namespace skein::member {

class Decisions;
class Heartbeats;
class ManualFailoverState;
class ManualFailover;
class ShardRecords;

class Failback final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Heartbeats& heartbeats;
    const ManualFailoverState& mf_state;
    ManualFailover& manual_failover;
    const ShardRecords& records;
    const PeerReports& reports;
  };
  Failback(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(Now now);
  // Records which replica took over in a shutdown handover, or while this node restarted. Called after each
  // input, before nodes.conf is saved.
  void remember_handover(MonoTime now);
  // Applies `availability-zone` and `cluster-host-name`. Called at startup and when the settings change.
  void apply_location();

  // Returns the node that holds the primary role which this node had before its restart, or an empty ID.
  // The value is saved in nodes.conf.
  [[nodiscard]] const NodeId& handed_over_to() const { return handed_over_to_; }
  // Returns whether that node took the role without a handover, as after a crash.
  [[nodiscard]] bool was_replaced() const { return was_replaced_; }
  // The shard records must have been restored first.
  void restore(const SavedState& saved);
  // The value of `cluster_failback_state` in INFO.
  [[nodiscard]] std::string_view state_name() const;

 private:
  enum class State : std::uint8_t { kNone, kSyncing, kBalanced, kWaiting, kInProgress, kBackoff };

  void remember_replacement(MonoTime now);
  void review_handover(Now now);
  void forget_handover();
  [[nodiscard]] FailbackMode applicable_mode() const;
  [[nodiscard]] bool is_in_sync() const;
  [[nodiscard]] bool is_cluster_stable();
  [[nodiscard]] std::optional<NodeId> choose_replica(FailbackMode widest) const;
  [[nodiscard]] State advance(Now now);
  [[nodiscard]] State back_off(std::string_view reason, Now now);
  void announce(Now now);

  const Uses uses_;
  State state_ = State::kNone;
  // The synchronous shard whose slots this node had at startup, until this node serves it again or is
  // demoted.
  std::optional<insync::ShardId> restarted_in_;
  NodeId handed_over_to_;
  bool was_replaced_ = false;
  MonoTime handed_over_at_{};  // When this node handed over; zero if that was before this process started.
  MonoTime followed_at_{};     // When `handed_over_to_` was last seen to be this node's primary.
  std::uint64_t stable_revision_ = 0;
  MonoTime stable_since_{};
  MonoTime chosen_since_{};
  // A failed attempt pauses writes on the primary for five seconds, so retries are far apart.
  Backoff backoff_{std::chrono::minutes{1}, std::chrono::hours{1}};
};

}  // namespace skein::member
