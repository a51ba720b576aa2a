// Decides when this node proposes itself as its shard's primary: in an automatic or manual failover as a
// member (rule 6), or after all members have restarted (rule 10). It also brings the roles on the bus into
// line with the record.
#pragma once

#include <set>

#include "elections/elections.h"
#include "elections/roles.h"
#include "proposals.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/bans.h"
#include "state/decisions.h"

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
  };
  Succession(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Called after each input.
  void update(Now now);

  // Returns since when the record's primary has been down or restarted, if it is.
  [[nodiscard]] std::optional<MonoTime> vacant_since() const { return vacant_since_; }
  // If the node with the best data cannot be elected, the restarted owner of the slots copies from it.
  [[nodiscard]] const std::optional<insync::Member>& copy_source() const { return copy_source_; }
  [[nodiscard]] bool gives_data_to_primary() const;
  // Returns whether this node may serve a replication link that has this token (rule 8).
  [[nodiscard]] bool accepts(const SyncToken& token) const;
  // Returns whether the member may still have every acknowledged write in memory.
  [[nodiscard]] bool may_be_intact(const insync::Member& member, MonoTime now) const;
  // Returns the node whose data the shard is waiting for after all members have restarted, or none.
  [[nodiscard]] const NodeId& awaited_node() const { return awaited_; }

 private:
  struct Candidate {
    insync::Member member;
    insync::Candidacy data;
  };
  enum class Action : std::uint8_t { kWait, kFailOver, kRecover };

  [[nodiscard]] bool is_forgotten(const NodeId& node, MonoTime now) const;
  [[nodiscard]] bool has_slots_to_claim() const;
  [[nodiscard]] std::optional<Candidate> candidate(const NodeId& node) const;
  [[nodiscard]] insync::Candidacy own_candidacy(MonoTime now);
  [[nodiscard]] Action fill_vacancy(Now now);
  [[nodiscard]] Action choose_among_members(Now now);
  [[nodiscard]] Action choose_after_restarts(Now now);
  void copy_from(const Candidate& source, Now now);
  void propose_self(Action action, bool is_forced, Now now);
  void align_roles(Now now);

  const Uses uses_;
  insync::RecordId seen_record_;
  std::optional<MonoTime> vacant_since_;
  std::optional<MonoTime> recovering_since_;
  std::optional<MonoTime> misaligned_since_;
  std::optional<insync::Member> copy_source_;
  NodeId awaited_;
  std::set<NodeId> forgotten_;  // The ban that follows CLUSTER FORGET can end before the vacancy does.
  bool was_claiming_ = false;
  bool has_shard_keys_ = false;
  std::optional<std::pair<std::uint64_t, std::uint64_t>>
      keys_stamp_;  // What `has_shard_keys_` was derived from.
};

}  // namespace skein::member
