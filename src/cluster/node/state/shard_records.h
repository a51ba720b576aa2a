// Stores each shard's newest record (its primary and in-sync set) and this node's place in its own shard. It
// never proposes a change.
#pragma once

#include <map>

#include <skein/base/sync_token.h>
#include <skein/cluster/node/shard_record/message.h>

#include "member_part.h"
#include "state/data_origin.h"
#include "state/peer_reports.h"

namespace skein::member {

using insync::FailoverMode;

class ShardRecords final : public Part {
 public:
  struct Uses {
    DataOrigin& data_origin;
    PeerReports& reports;
  };

  ShardRecords(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void restore(const insync::SavedRecords& saved);
  [[nodiscard]] const insync::SavedRecords& saved() const {
    return saved_;
  }  // DataOrigin has the current lineage.
  // Returns whether nodes.conf has every change that must survive a restart, such as a new primary for this
  // shard.
  [[nodiscard]] bool is_saved() const { return outbox_.is_saved(barrier_); }
  // Returns false while neither this node nor any peer has used synchronous replication. Heartbeats then omit
  // the extension.
  [[nodiscard]] bool is_in_use() const { return incarnation_ != 0; }
  // Returns a counter that increases whenever this node learns a newer record of any shard.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

  void on_reset(bool is_hard);
  // Applies changes of the settings, the topology and the data. Called after each input.
  void update();
  void drop_unknown_nodes();

  [[nodiscard]] insync::ShardId shard_of(const NodeId& node) const;
  [[nodiscard]] const insync::ShardState* find(insync::ShardId shard) const;
  [[nodiscard]] insync::ShardState* find(insync::ShardId shard);

  // Returns the record of this node's shard, even if that record turns synchronous replication off. Returns
  // null if there is none.
  [[nodiscard]] const insync::Record* newest() const { return own_ == nullptr ? nullptr : &own_->record; }
  // These two return the shard record of this node and of `node`. If synchronous replication is off in that
  // shard, they return null.
  [[nodiscard]] const insync::Record* record() const { return is_synchronous() ? newest() : nullptr; }
  [[nodiscard]] const insync::Record* record_of(const NodeId& node) const;
  [[nodiscard]] FailoverMode mode() const { return failover_mode(newest()); }
  [[nodiscard]] bool is_synchronous() const { return mode() != FailoverMode::kElection; }
  [[nodiscard]] const insync::Vote& own_vote() const { return own_->vote; }

  [[nodiscard]] insync::Member me() const { return {self().id, incarnation_}; }
  [[nodiscard]] bool is_member() const { return is_synchronous() && own_->record.has(me()); }
  // Returns whether the shard record names this node as primary. The node may not own the slots yet.
  [[nodiscard]] bool leads() const { return is_synchronous() && own_->record.primary() == me(); }
  // Returns whether this node is fenced: it is a primary on the cluster bus, but the shard record names
  // another node or an earlier run of this one. A fenced node acknowledges no writes (rule 6).
  [[nodiscard]] bool is_fenced() const { return is_synchronous() && self().is_primary() && !leads(); }
  // Returns whether this replica may run an election for the slots of the node that it follows.
  [[nodiscard]] bool may_claim_slots() const { return leads() && data_.is_whole && follows_own_shard(); }
  // Returns the primary of a record that has ended its series, or kNoNode. That record dissolves a replica
  // group.
  [[nodiscard]] NodeIndex find_dissolver() const;
  [[nodiscard]] bool follows_own_shard() const;
  [[nodiscard]] bool is_in_shard(const NodeId& node) const;
  [[nodiscard]] bool is_supported(const NodeId& node) const;

  // Returns whether the node has reported the record of this node's shard, or a newer one.
  [[nodiscard]] bool knows_record(const NodeId& node) const;
  // Returns whether a member of this shard's in-sync set is known to have restarted or discarded its data
  // since it was added.
  [[nodiscard]] bool has_restarted(const insync::Member& member) const;

  // Returns the token that identifies a replication link to `source` in the shard's current term. The caller
  // must check is_synchronous() first.
  [[nodiscard]] SyncToken token_for(const insync::Member& source) const {
    return {own_->record.term ^ source.incarnation, incarnation_};
  }

  // Stores an agreed shard record if it is newer than the one that this node has for that shard.
  void learn(const insync::Record& record);
  void learn_shard(const Arrival& arrival, insync::ShardId shard);
  // Compares the incarnation that a peer has just reported with the one in the record.
  void detect_restart(const insync::Member& reported);
  // Creates a shard record without consensus, with this node as the primary and the only in-sync member.
  void begin_series(bool is_on, const std::optional<insync::ShardClaim>& claim = std::nullopt);
  // Returns the primaries of other shards whose config epoch is above that of the record's claim.
  [[nodiscard]] std::vector<NodeIndex> find_newer_owners(const insync::Record& record) const;
  // Returns whether nodes.conf has a claim, which keeps older releases from starting with it.
  [[nodiscard]] bool holds_claims() const {
    return std::ranges::any_of(saved_.shards, &insync::ShardState::has_claim);
  }
  // Drops the records with a claim whose shards have no nodes left to switch them back.
  void drop_unused_claims();
  // Gives this node a new random incarnation number, as a restart does. The node then no longer counts as a
  // member of any in-sync set (rule 7 in src/cluster/node/sync/README.md).
  void renew_incarnation();
  void join_shard_of_primary();
  [[nodiscard]] std::uint64_t random_number() { return random_.next() | 1; }

 private:
  [[nodiscard]] bool needs_protocol();
  void set_shard_of(const NodeId& node, insync::ShardId shard);
  void join_shard(insync::ShardId shard);
  void drop_unused_record();
  void save_before_sending();

  const Uses uses_;
  insync::SavedRecords saved_;
  insync::ShardState* own_ = nullptr;  // Points into `saved_`.
  std::vector<insync::Member> restarted_;
  insync::Incarnation incarnation_ = 0;
  std::uint64_t barrier_ = 0;
  std::uint64_t revision_ = 0;
  std::optional<std::uint64_t> seen_topology_;
  bool has_diverged_ = false;
};

}  // namespace skein::member
