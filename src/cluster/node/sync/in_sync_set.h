// The primary's side of synchronous replication: turns it on and off, adds and removes members, and gives the
// server its commit offset.
#pragma once

#include <skein/base/backoff.h>
#include <skein/cluster/node/sync/commit_tracker.h>

#include "proposals.h"

namespace skein::member {

class MarkStore;

class InSyncSet final : public Part {
 public:
  struct Uses {
    const ManualFailoverState& mf_state;
    Proposals& proposals;
    ShardRecords& records;
    const MarkStore& marks;
  };
  // Why a replica is, or should be, outside the in-sync set.
  enum class Problem : std::uint8_t { kNone, kForgotten, kRestarted, kDown, kDisconnected, kLagging };

  InSyncSet(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Called after each input.
  void update(Now now);
  [[nodiscard]] CommitState commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end,
                                   MonoTime now);

  // A primary that has just lost the role in the record keeps serving committed keys until it hears of the
  // election, so that clients see no error in a manual failover. Any other fenced primary refuses clients.
  [[nodiscard]] bool refuses_clients(MonoTime now) const;
  // Returns whether this primary is fenced or cannot reach its acceptors, so that TAKEOVER applies to it.
  [[nodiscard]] bool is_stuck(MonoTime now) const {
    return refuses_clients(now) || uses_.proposals.is_stalled(now);
  }
  // With min-sync-replicas, a new primary takes no write until its members have answered. It can therefore
  // still
  // drop a dead one, commit what it has inherited and serve reads.
  [[nodiscard]] bool blocks_writes() const {
    return uses_.records.is_on() && self().is_primary() &&
           (!uses_.records.leads() || (settings_.min_sync_replicas > 0 && !tracker_.committed()));
  }
  [[nodiscard]] bool has_committed(ReplOffset offset) const {
    return is_serving() && tracker_.committed() >= offset;
  }
  // Returns whether replies are waiting for a commit that can be expected soon.
  [[nodiscard]] bool has_pending_commits() const;
  [[nodiscard]] bool may_hand_over_to(const NodeId& replica) const;
  [[nodiscard]] Problem problem_of(const insync::Member& member) const;
  [[nodiscard]] bool is_connected(const NodeId& replica) const;
  [[nodiscard]] std::size_t count_replicas_in_sync() const;
  [[nodiscard]] bool lacks_replicas() const;
  // Returns a reachable voter or replica that keeps this primary from starting, or none.
  [[nodiscard]] NodeIndex find_unsupported_node() const;

 private:
  struct Penalty {
    Backoff backoff{seconds{1}, seconds{16}};
    insync::Incarnation incarnation = 0;
  };

  [[nodiscard]] bool is_serving() const { return uses_.records.leads() && self().is_primary(); }
  [[nodiscard]] nanoseconds lag_limit() const;
  [[nodiscard]] bool should_start(MonoTime now) const;
  [[nodiscard]] bool is_first_record_known(MonoTime now) const;
  void follow_record(MonoTime now);
  void find_joiners(MonoTime now);
  void delay_rejoin(const insync::Member& member, MonoTime now);
  [[nodiscard]] insync::Record choose_next_record() const;
  void propose_changes(Now now);

  const Uses uses_;
  insync::CommitTracker tracker_;
  insync::Term tracked_term_ = 0;  // Zero unless this node has served since it last became a primary.
  insync::RecordId seen_record_;
  // Commits wait for these replicas as well as for the members (rule 5). A joiner may be given up. A replica
  // that was proposed may not, until the next record is chosen.
  std::vector<insync::Member> joining_;
  std::vector<insync::Member> proposed_;
  std::vector<insync::Incarnation> awaited_;
  std::map<NodeId, Penalty> penalties_;
  std::optional<std::vector<NodeId>> acceptors_;  // For a record with several members.
  std::uint64_t acceptors_stamp_ = 0;
  MonoTime served_at_{};
  bool has_admitted_writes_ = false;  // In the tracked term.
};

}  // namespace skein::member
