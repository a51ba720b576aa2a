// Decides when this node proposes itself as its shard's primary under synchronous replication: in a failover
// if it is in the in-sync set (rule 6), or as the winner of a recovery (rule 10).
#pragma once

#include <skein/cluster/node/rules/recovery.h>

#include "proposals.h"
#include "state/data_origin.h"
#include "state/decisions.h"
#include "state/node_quorum.h"
#include "state/own_claim.h"
#include "state/own_seal.h"
#include "state/peer_reports.h"
#include "state/sync_policy.h"
#include "sync/candidates.h"
#include "sync/sickness_watch.h"

namespace skein::member {

class Succession final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    const ManualFailoverState& mf_state;
    Proposals& proposals;
    ShardRecords& records;
    const OwnClaim& own_claim;
    const NodeQuorum& quorum;
    Candidates& candidates;
    const DataOrigin& data_origin;
    const PeerReports& reports;
    const OwnSeal& seal;
    const SicknessWatch& sickness_watch;
    const SyncPolicy& policy;
  };
  Succession(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Starts or withdraws this node's proposal to become the primary. Called after each input to the cluster
  // state machine.
  void update(Now now);

  // Returns when this node noticed that the shard's primary is down or has restarted, or nullopt if the
  // primary is working.
  [[nodiscard]] std::optional<MonoTime> vacant_since() const { return vacant_since_; }
  // Returns the node from which this restarted primary is restoring its data, if any. That happens if the
  // node with the newest data cannot be promoted.
  [[nodiscard]] const std::optional<insync::Member>& copy_source() const { return copy_source_; }
  [[nodiscard]] bool gives_data_to_primary() const;
  // Returns whether this member has a flaw, and still leaves the failover to a member without one.
  [[nodiscard]] bool is_yielding(MonoTime now) const { return yields_until_ && now < *yields_until_; }
  // Returns whether this node may serve a replication link that has this token (rule 8).
  [[nodiscard]] bool accepts(const SyncToken& token) const;
  // Returns the state of the shard's recovery, or null if the shard has a primary or an intact member
  // answers.
  [[nodiscard]] const RecoveryDecision* recovery() const {
    return recovery_ ? &recovery_->decision() : nullptr;
  }
  // Returns whether this node leads the shard, and had every acknowledged write when it proposed itself.
  [[nodiscard]] bool is_proven() const {
    return uses_.records.leads() && uses_.records.record()->term == proven_term_;
  }
  // Returns whether this restarted primary has waited as long as rule A4 allows, and no other node of its
  // shard answers. It then proposes nothing, and SyncExits ends the series.
  [[nodiscard]] bool is_left_alone() const { return is_left_alone_; }
  // Returns how often this process has proposed itself without a member for which the wait had timed out.
  [[nodiscard]] std::uint64_t timed_out_recoveries() const { return timed_out_recoveries_; }

 private:
  using Candidate = Candidates::Candidate;
  enum class Action : std::uint8_t { kWait, kFailOver, kRecover, kRestore };

  [[nodiscard]] bool seems_down(const insync::Record& record) const;
  [[nodiscard]] Action fill_vacancy(Now now);
  [[nodiscard]] Action choose_among_members(Now now);
  [[nodiscard]] bool prefers_placed_file_to(const Candidate& member) const;
  void yield_to_fit_member(Now now);
  [[nodiscard]] Action recover(Now now);
  void keep_restarted_replicas(Action action, insync::Record& next) const;
  void log_proposal(Action action, Now now);
  void copy_from(const Candidate& source, Now now);
  void propose_self(Action action, bool is_forced, Now now);

  const Uses uses_;
  insync::RecordId seen_record_;
  std::optional<MonoTime> vacant_since_;
  std::optional<MonoTime> yields_until_;
  std::optional<insync::Term> proven_term_;
  std::optional<Recovery> recovery_;
  std::optional<insync::Member> copy_source_;
  bool is_left_alone_ = false;
  std::uint64_t timed_out_recoveries_ = 0;
  ReplOffset copy_offset_;  // The highest offset that copy_source_ has reported.
};

}  // namespace skein::member
