// The primary's side of synchronous replication: turns the feature on and off, maintains the in-sync set (the
// replicas that every write waits for), and gives the server its commit offset.
#pragma once

#include <utility>

#include <skein/base/backoff.h>
#include <skein/cluster/node/sync/commit_tracker.h>

#include "lease_grants.h"
#include "proposals.h"
#include "state/data_origin.h"
#include "state/node_quorum.h"
#include "state/own_claim.h"
#include "state/own_seal.h"
#include "state/peer_reports.h"
#include "state/sync_policy.h"
#include "sync/path_check.h"
#include "sync/sickness_watch.h"

namespace skein::member {

class MarkStore;

class InSyncSet final : public Part {
 public:
  struct Uses {
    const ManualFailoverState& mf_state;
    Proposals& proposals;
    ShardRecords& records;
    const MarkStore& marks;
    const LeaseGrants& grants;
    OwnClaim& own_claim;
    const NodeQuorum& quorum;
    DataOrigin& data_origin;
    PeerReports& reports;
    const OwnSeal& seal;
    const SicknessWatch& sickness_watch;
    PathCheck& path_check;
    const SyncPolicy& policy;
  };
  // Why a replica is, or should be, outside the in-sync set. The more serious problems come first.
  enum class Problem : std::uint8_t {
    kNone,
    kForgotten,
    kRestarted,
    kUnsuitable,  // See SyncPolicy::find_unsuitability().
    kDown,
    kDisconnected,
    kStalled,  // It makes no progress.
    kLagging,  // It has left a write unacknowledged for too long.
    kSlow
  };

  InSyncSet(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Proposes any change that the in-sync set needs. Called after each input to the cluster state machine.
  void update(Now now);
  // Reports a client's command. Returns true if it is the first in this term and needs an update() to commit.
  bool on_command() { return !std::exchange(has_commands_, true) && is_serving() && !tracker_.committed(); }
  void on_read_refused() { has_refused_read_ = true; }
  [[nodiscard]] CommitState commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end,
                                   nanoseconds executed, MonoTime now);

  // Returns whether this primary must refuse clients because the shard record no longer names it as the
  // primary. If it was serving until just now, commands first wait for the election of its
  // successor and are then redirected, so that clients see no error in a manual failover.
  [[nodiscard]] bool refuses_clients(MonoTime now) const;
  // Returns whether this primary refuses clients, or cannot get a quorum to change the shard record. CLUSTER
  // FAILOVER TAKEOVER is then allowed on this node, although it is not a replica.
  [[nodiscard]] bool is_stuck(MonoTime now) const {
    return refuses_clients(now) || uses_.proposals.is_stalled(now) ||
           (uses_.records.mode() == FailoverMode::kRecord && uses_.quorum.is_cut_off());
  }
  [[nodiscard]] bool has_committed(ReplOffset offset) const {
    return is_serving() && !uses_.grants.awaits_predecessor() && tracker_.committed() >= offset;
  }
  // Calls `visit(insync::Member)` at least once for each replica that commits wait for. The shard record must
  // name this node as the primary.
  void for_each_awaited(const auto& visit) const {
    for (const auto* members : {&uses_.records.record()->members, &joining_, &proposed_}) {
      for (const insync::Member& member : *members) {
        if (member != uses_.records.me()) visit(member);
      }
    }
  }
  // Returns whether replies are waiting for a commit that can be expected soon.
  [[nodiscard]] bool has_pending_commits() const;
  [[nodiscard]] bool may_hand_over_to(const NodeId& replica) const;
  // Returns whether every member that could replace this primary has an unreachable client port, or any flaw
  // in an automatic shard, and min-sync-replicas allows removing them. A stopping primary does that, because
  // the members would otherwise replace it even if it restarts at once.
  [[nodiscard]] bool has_only_closed_successors() const;
  [[nodiscard]] Problem problem_of(const insync::Member& member) const;
  [[nodiscard]] bool is_connected(const NodeId& replica) const;
  // Returns whether this replica, which is not a member, is stalled or is waiting to rejoin after a stall.
  [[nodiscard]] bool is_out_for_stall(const NodeId& replica) const;
  // Returns how often this process has removed a stalled member.
  [[nodiscard]] std::uint64_t stalls() const { return stalls_; }
  [[nodiscard]] std::size_t count_replicas_in_sync() const;
  [[nodiscard]] bool lacks_replicas() const;
  // Returns whether this primary has members, and hears none of them on a replication link.
  [[nodiscard]] bool has_lost_members() const;
  [[nodiscard]] bool awaits_replica() const;
  // Lets each replica know if it is slow (rule H4) or its link is silent (rule H9). Called each tick.
  void report_to_replicas();
  // Returns a live node that prevents turning synchronous replication on, because it is not known to support
  // the feature. Only voters and this node's replicas are considered. Returns kNoNode if there is no such
  // node.
  [[nodiscard]] NodeIndex find_unsupported_node() const;

 private:
  struct Penalty {
    Backoff backoff{seconds{1}, seconds{16}};
    insync::Incarnation incarnation = 0;
    Problem cause = Problem::kNone;
    int removals = 0;
  };

  [[nodiscard]] bool is_serving() const { return uses_.records.leads() && self().is_primary(); }
  [[nodiscard]] nanoseconds lag_limit() const;
  [[nodiscard]] nanoseconds stall_limit() const;
  [[nodiscard]] bool should_start(MonoTime now) const;
  [[nodiscard]] bool is_first_record_known(MonoTime now) const;
  // While any shard with slots uses `cluster-quorum nodes`, all shards stay synchronous. Such a shard
  // replaces its primary without an election, so a majority of the primaries does not protect a write lease.
  [[nodiscard]] bool wants_sync() const {
    if (settings_.is_group()) return !shared_.wants_dissolution && uses_.records.find_dissolver().is_none();
    if (settings_.sync_replication == SyncMode::kAuto) return !uses_.policy.objection();
    return settings_.requires_sync() || uses_.records.mode() == FailoverMode::kRecord ||
           uses_.quorum.is_wanted() || uses_.quorum.is_used_by_a_shard();
  }
  [[nodiscard]] Problem failure_of(const insync::Member& member) const;
  [[nodiscard]] Problem failure_at_lag_limit(const insync::Member& member) const;
  [[nodiscard]] bool is_dispensable(const insync::Member& member) const;
  [[nodiscard]] bool could_take_over(const insync::Member& member) const;
  [[nodiscard]] bool can_do_without(const insync::Member& slow) const;
  [[nodiscard]] std::optional<PathCheck::Suspect> find_last_remote_member() const;
  [[nodiscard]] bool blocks_reads(const insync::Member& member) const;
  void remove_members(insync::Record& next) const;
  void choose_acceptors();
  void follow_record(MonoTime now);
  void find_joiners(MonoTime now);
  void delay_rejoin(const insync::Member& member, MonoTime now);
  [[nodiscard]] bool keeps_members_at_shutdown() const;
  [[nodiscard]] bool is_unwanted_successor(const insync::Member& member) const;
  [[nodiscard]] bool keeps_predecessor(const insync::Member& member) const;
  [[nodiscard]] insync::Record choose_next_record() const;
  void probe_acceptors(Now now);
  void propose_changes(Now now);
  void confirm_changes(Now now);
  void assert_awaited(const insync::Record& listed) const;
  void track_proposed(const insync::Record& next);
  [[nodiscard]] bool may_catch_up(const insync::Member& member) const;

  const Uses uses_;
  insync::CommitTracker tracker_;
  // The term that `tracker_` belongs to. Zero unless this node has served since it last became a primary.
  insync::Term tracked_term_ = 0;
  std::optional<Epoch> unheard_epoch_;
  MonoTime unheard_since_{};
  insync::RecordId seen_record_;
  // Replicas that are about to enter the in-sync set. Commits already wait for them (rule 5). A replica can
  // be dropped from `joining_` at any time, but stays in `proposed_` until the next shard record is chosen.
  std::vector<insync::Member> joining_;
  std::vector<insync::Member> proposed_;
  std::vector<insync::Incarnation> awaited_;
  std::map<NodeId, Penalty> penalties_;
  std::vector<insync::Member> removed_for_stall_;  // By the proposal that is under way.
  std::uint64_t stalls_ = 0;
  // When a member that may still catch up can be removed. It is set once per record, when the promises
  // arrive.
  std::optional<MonoTime> remove_at_;
  // When this node pinged the acceptors because a member began to lag, and whether a quorum answered late.
  std::optional<MonoTime> probed_at_;
  bool was_probe_slow_ = false;
  // The Paxos acceptors to use if the in-sync set includes a replica. Unset if too few are reachable.
  std::optional<std::vector<NodeId>> acceptors_;
  bool lists_nodes_ = false;  // `acceptors_` was chosen for `cluster-quorum nodes`.
  std::uint64_t acceptors_stamp_ = 0;
  MonoTime served_at_{};
  bool has_commands_ = false;
  bool has_refused_read_ = false;  // In this term.
};

}  // namespace skein::member
