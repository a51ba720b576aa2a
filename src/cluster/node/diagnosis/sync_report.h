// Describes the state of synchronous replication for INFO, CLUSTER DOCTOR and the log.
#pragma once

#include <optional>
#include <span>

#include <skein/cluster/node/diagnosis/doctor_report.h>
#include <skein/doctor/finding.h>

#include "failover/sync_exits.h"
#include "state/node_quorum.h"
#include "state/own_seal.h"
#include "state/peer_reports.h"
#include "state/sync_policy.h"
#include "state/vote_release.h"
#include "sync/candidates.h"
#include "sync/guarantee_watch.h"
#include "sync/in_sync_set.h"
#include "sync/read_lease.h"
#include "sync/succession.h"

namespace skein::member {

class SyncReport final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    const InSyncSet& in_sync;
    const ReadLease& read_lease;
    const Proposals& proposals;
    const ShardRecords& records;
    const Succession& succession;
    const NodeQuorum& quorum;
    const Candidates& candidates;
    const PeerReports& reports;
    const OwnSeal& seal;
    const VoteRelease& vote_release;
    const PathCheck& path_check;
    const SyncPolicy& policy;
    const SyncExits& exits;
    const GuaranteeWatch& guarantees;
  };
  SyncReport(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] SyncInfo info() const;
  [[nodiscard]] QuorumInfo quorum_info() const;
  [[nodiscard]] std::vector<Diagnosis> findings(MonoTime now) const;
  // Returns the finding that explains why this node's shard commits no writes, if that is the case.
  [[nodiscard]] std::optional<Diagnosis> own_outage(MonoTime now) const;
  // Returns the finding for a shard whose acceptors are unreachable or do not answer a proposal.
  [[nodiscard]] Diagnosis describe_lost_quorum(const insync::Record& record) const;
  // Returns whether the replica refuses CLUSTER FAILOVER FORCE, because it is outside the in-sync set.
  [[nodiscard]] bool refuses_force(NodeIndex replica) const;
  // Logs changes to the shard's primary and in-sync set. Called after each input.
  void log_record(Now now);
  // Logs each finding once, when it has lasted for some seconds. Called once a second.
  void log_findings(Now now);

  // These are in guarantee_report.cc.
  [[nodiscard]] ShardGuarantee describe_guarantee(NodeIndex primary) const;
  [[nodiscard]] std::vector<ShardGuarantee> guarantees() const;
  // Returns kSyncNotActive for each reason that keeps shards asynchronous, if this node has `auto`.
  [[nodiscard]] std::vector<Diagnosis> find_asynchronous_shards() const;
  // Returns whether the shard of these nodes follows the rules of `sync-replication auto`.
  [[nodiscard]] bool is_automatic(NodeIndex primary, std::span<const NodeIndex> replicas) const;
  // Returns whether this node's automatic shard has turned synchronous replication on or off a moment ago.
  // That changes the replication ID, so its replicas reconnect.
  [[nodiscard]] bool is_switching() const;

 private:
  using Findings = std::vector<Diagnosis>;

  [[nodiscard]] std::string name(const NodeId& node) const;
  [[nodiscard]] std::string names(const std::vector<NodeId>& nodes) const;
  [[nodiscard]] bool is_forgotten_by_primary() const;
  [[nodiscard]] std::string_view state_of(const NodeId& replica) const;
  [[nodiscard]] std::vector<NodeId> find_unready_nodes() const;
  void check_own_primary(Findings& found, MonoTime now) const;
  void check_other_shards(Findings& found) const;
  void check_quorum(Findings& found, MonoTime now) const;
  void check_read_lease(Findings& found) const;
  [[nodiscard]] std::optional<std::string> find_link_fault() const;
  void check_replicas(Findings& found) const;
  void check_activation(Findings& found) const;
  void check_seal(Findings& found) const;
  void check_dependents(Findings& found) const;
  // These are in guarantee_report.cc.
  [[nodiscard]] insync::GuaranteeStatus guarantee_of(NodeIndex node) const;
  // Returns whether a replica outside this record may take over when its primary has failed (rule A3).
  [[nodiscard]] bool may_end_series(const insync::Record& record) const;
  [[nodiscard]] bool needs_fix(NodeIndex primary, const insync::GuaranteeStatus& status) const;
  [[nodiscard]] Diagnosis describe_asynchronous(insync::Guarantee state, const std::vector<NodeId>& primaries,
                                                const std::vector<NodeId>& nodes) const;
  // Logs why this node's automatic shard is asynchronous, once for each reason.
  void log_guarantee();
  // These are in quorum_report.cc.
  [[nodiscard]] std::string_view describe_majority() const;
  // Returns whether this node sends nothing because it is sick. The other nodes then only seem to be absent.
  [[nodiscard]] bool is_silenced() const;
  void check_cut_off(Findings& found) const;
  void check_acceptor_count(Findings& found) const;
  void check_quorum_setting(Findings& found) const;
  void check_unsupported_nodes(Findings& found, MonoTime now) const;

  const Uses uses_;
  insync::Record logged_;
  std::map<FindingId, int> seconds_found_;  // How many seconds each finding has lasted.
  std::optional<MonoTime> switched_at_;
  NodeIndex primary_at_switch_ = kNoNode;
  insync::GuaranteeStatus seen_guarantee_;
  int seconds_in_state_ = 0;  // How long `seen_guarantee_` has lasted, up to the longest time that matters.
  insync::GuaranteeStatus logged_guarantee_;
};

}  // namespace skein::member
