// Describes the copies of the data in a synchronous shard that has lost its primary: this node's for the
// other nodes, and all of them for Succession.
#pragma once

#include <set>

#include <skein/cluster/node/rules/recovery.h>

#include "slots/slot_moves.h"
#include "state/bans.h"
#include "state/data_origin.h"
#include "state/guard_state.h"
#include "state/member_part.h"
#include "state/own_claim.h"
#include "state/own_seal.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"
#include "state/sync_policy.h"
#include "state/versions.h"

namespace skein::member {

class Candidates final : public Part {
 public:
  struct Uses {
    const Bans& bans;
    const DataOrigin& data_origin;
    const GuardState& guard_state;
    const SlotMoves& moves;
    const OwnClaim& own_claim;
    const ShardRecords& records;
    PeerReports& reports;
    const OwnSeal& seal;
    const Versions& versions;
    const SyncPolicy& policy;
  };
  Candidates(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  struct Candidate {
    insync::Member member;
    insync::Candidacy data;
  };
  // Returns whether the member may still have every acknowledged write in memory.
  [[nodiscard]] bool may_be_intact(const insync::Member& member, MonoTime now) const;
  [[nodiscard]] bool has_slots_to_claim() const;
  [[nodiscard]] std::optional<Candidate> candidate(const NodeId& node) const;
  [[nodiscard]] std::vector<ShardCopy> list_copies(MonoTime now) const;

  // Updates this node's candidacy, which heartbeats carry until withdraw() is called.
  void announce(MonoTime now);
  void withdraw();

 private:
  [[nodiscard]] bool is_forgotten(const NodeId& node, MonoTime now) const;
  [[nodiscard]] insync::Candidacy own_candidacy(MonoTime now);
  [[nodiscard]] ShardCopy copy_of(const NodeId& node, MonoTime now) const;
  void prefer_placed_file(std::vector<ShardCopy>& copies) const;

  const Uses uses_;
  // In-sync members that were removed with CLUSTER FORGET. They are remembered here because their ban can
  // expire before the shard has a new primary.
  std::set<NodeId> forgotten_;
};

}  // namespace skein::member
