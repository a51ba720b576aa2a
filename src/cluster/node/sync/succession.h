// Decides when this node proposes itself as its shard's primary under synchronous replication: in a failover
// if it is in the in-sync set (rule 6), or as the winner of a recovery (rule 10). Also
// corrects this node's role if it disagrees with the agreed shard record.
#pragma once

#include <set>

#include <skein/cluster/node/rules/recovery.h>

#include "elections/elections.h"
#include "elections/roles.h"
#include "proposals.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/bans.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/node_quorum.h"
#include "state/own_claim.h"
#include "state/versions.h"

namespace skein::member {

class Succession final : public Part {
 public:
  struct Uses {
    const Bans& bans;
    Decisions& decisions;
    Elections& elections;
    const ManualFailoverState& mf_state;
    const SlotMoves& moves;
    Owners& owners;
    Proposals& proposals;
    ShardRecords& records;
    Roles& roles;
    const Versions& versions;
    const OwnClaim& own_claim;
    const NodeQuorum& quorum;
    const GuardState& guard_state;
  };
  Succession(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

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
  // Returns whether this node may serve a replication link that has this token (rule 8).
  [[nodiscard]] bool accepts(const SyncToken& token) const;
  // Returns whether the member may still have every acknowledged write in memory.
  [[nodiscard]] bool may_be_intact(const insync::Member& member, MonoTime now) const;
  // Returns the state of the shard's recovery, or null if the shard has a primary or an intact member
  // answers.
  [[nodiscard]] const RecoveryDecision* recovery() const {
    return recovery_ ? &recovery_->decision() : nullptr;
  }

 private:
  struct Candidate {
    insync::Member member;
    insync::Candidacy data;
  };
  enum class Action : std::uint8_t { kWait, kFailOver, kRecover };

  [[nodiscard]] bool is_forgotten(const NodeId& node, MonoTime now) const;
  [[nodiscard]] bool seems_down(const insync::Record& record) const;
  [[nodiscard]] bool has_slots_to_claim() const;
  [[nodiscard]] std::optional<Candidate> candidate(const NodeId& node) const;
  [[nodiscard]] insync::Candidacy own_candidacy(MonoTime now);
  [[nodiscard]] Action fill_vacancy(Now now);
  [[nodiscard]] Action choose_among_members(Now now);
  [[nodiscard]] bool answers(const NodeId& node, MonoTime now) const;
  [[nodiscard]] ShardCopy copy_of(const NodeId& node, MonoTime now) const;
  [[nodiscard]] Action recover(Now now);
  void log_proposal(Action action, Now now);
  void copy_from(const Candidate& source, Now now);
  void propose_self(Action action, bool is_forced, Now now);
  void align_roles(Now now);

  const Uses uses_;
  insync::RecordId seen_record_;
  std::optional<MonoTime> vacant_since_;
  std::optional<Recovery> recovery_;
  std::optional<MonoTime> misaligned_since_;
  std::optional<insync::Member> copy_source_;
  // In-sync members that were removed with CLUSTER FORGET. They are remembered here because their ban can
  // expire before the shard has a new primary.
  std::set<NodeId> forgotten_;
  bool was_claiming_ = false;
};

}  // namespace skein::member
