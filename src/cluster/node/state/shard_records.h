// This node's knowledge for synchronous replication: the newest record of every shard, its own votes as an
// acceptor, and what each peer last reported. It reads and writes the heartbeat extension, and starts nothing
// by itself.
#pragma once

#include <map>

#include <skein/base/sync_token.h>
#include <skein/cluster/node/shard_record/message.h>

#include "manual_failover_state.h"
#include "member_part.h"

namespace skein::member {

class ShardRecords final : public Part {
 public:
  struct Uses {
    const ManualFailoverState& mf_state;
  };
  struct Peer {
    std::optional<insync::PeerStatus> status;
    std::optional<insync::Vote> vote;
    bool is_unsupported = false;       // The peer is a Redis or an older Skein.
    bool was_told_enabled = false;     // The setting, as last sent to the peer.
    std::optional<MonoTime> asked_at;  // When the first message since the peer's last one was sent.
    MonoTime pinged_at{};
  };

  ShardRecords(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void restore(const insync::SavedRecords& saved);
  [[nodiscard]] const insync::SavedRecords& saved() const { return saved_; }
  // Returns whether every new term and series is in nodes.conf.
  [[nodiscard]] bool is_saved() const { return outbox_.is_saved(barrier_); }
  // Returns whether this node's vote for the given node's shard is in nodes.conf, and so may be reported.
  [[nodiscard]] bool is_vote_saved(const NodeId& node) const;
  // Returns the proposers whose requests could not be answered until the save that has just completed.
  [[nodiscard]] std::vector<NodeId> take_answerable();
  // Returns false while neither this node nor any peer has used the feature, which then costs nothing.
  [[nodiscard]] bool is_in_use() const { return incarnation_ != 0; }
  // Grows with every record that this node learns.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

  // Returns the extension for a heartbeat to a Skein node, or an empty string. `to` may be none.
  [[nodiscard]] std::string message_for(NodeIndex to, MonoTime now);
  // Must be called before the heartbeat is answered, so that the answer reflects it.
  void on_heartbeat(const Arrival& arrival);
  void on_answer(const Arrival& arrival);
  void on_reset(bool is_hard);
  // Applies changes of the settings, the topology and the data. Called after each input.
  void update();
  void drop_unknown_nodes();

  // Returns the record of this node's shard, even if it turns synchronous replication off.
  [[nodiscard]] const insync::Record* newest() const { return own_ == nullptr ? nullptr : &own_->record; }
  // These two return null unless synchronous replication is on in the shard.
  [[nodiscard]] const insync::Record* record() const { return is_on() ? newest() : nullptr; }
  [[nodiscard]] const insync::Record* record_of(const NodeId& node) const;
  [[nodiscard]] bool is_on() const { return own_ != nullptr && own_->record.is_on; }
  [[nodiscard]] const insync::Vote& own_vote() const { return own_->vote; }

  [[nodiscard]] insync::Member me() const { return {self().id, incarnation_}; }
  [[nodiscard]] bool is_member() const { return is_on() && own_->record.has(me()); }
  // Returns whether the record names this node as primary. The node may not own the slots yet.
  [[nodiscard]] bool leads() const { return is_on() && own_->record.primary() == me(); }
  // A fenced node has the primary role on the bus but not in the record, and acknowledges nothing (rule 6).
  [[nodiscard]] bool is_fenced() const { return is_on() && self().is_primary() && !leads(); }
  // Returns whether this replica may run an election for the slots of the node that it follows.
  [[nodiscard]] bool may_claim_slots() const { return leads() && data_.is_whole && follows_own_shard(); }
  [[nodiscard]] bool follows_own_shard() const;
  [[nodiscard]] bool is_in_shard(const NodeId& node) const;
  [[nodiscard]] bool is_supported(const NodeId& node) const;

  [[nodiscard]] Peer& peer(const NodeId& node) { return peers_[node]; }
  [[nodiscard]] const Peer& peer(const NodeId& node) const;
  // Returns whether the node has reported the record of this node's shard, or a newer one.
  [[nodiscard]] bool knows_record(const NodeId& node) const;
  // Returns whether a member of this shard's record has confirmed that its listed incarnation has ended.
  [[nodiscard]] bool has_restarted(const insync::Member& member) const;
  // Returns whether the node is marked FAIL, refuses connections or is unknown.
  [[nodiscard]] bool is_down(const NodeId& node) const;
  // Like is_down(), but PFAIL counts too.
  [[nodiscard]] bool is_unreachable(const NodeId& node) const;

  // Returns the token for replicating from `source` in the current term. Requires is_on().
  [[nodiscard]] SyncToken token_for(const insync::Member& source) const {
    return {own_->record.term ^ source.incarnation, incarnation_};
  }
  // The token of the last link on which this node has completed a sync.
  [[nodiscard]] const SyncToken& synced_token() const { return synced_token_; }
  // Called with each new DataStatus. `synced` is the token of the replication link, if that is up.
  void on_data(const std::optional<SyncToken>& synced);
  // Returns whether this node has loaded a file from before one of its full syncs.
  [[nodiscard]] bool has_abandoned_data() const { return saved_.lineage.is_abandoned(replication_ids()); }
  // Returns whether this node has changed shards and still has the data of the former one.
  [[nodiscard]] bool has_foreign_data() const { return has_foreign_data_; }
  // Where the files that a restarted primary has loaded end.
  [[nodiscard]] const std::optional<DataPosition>& loaded_position() const { return loaded_position_; }
  void set_loaded_position(const std::optional<DataPosition>& position) { loaded_position_ = position; }

  // Adopts a chosen record if it is newer than the known one.
  void learn(const insync::Record& record);
  // Starts a series of records with this node as the only member, without consensus.
  void begin_series(bool is_on);
  // Gives up any membership (rule 7).
  void renew_incarnation() { incarnation_ = random_number(); }
  void join_shard_of_primary();
  [[nodiscard]] std::uint64_t random_number() { return random_.next() | 1; }

  // The request goes out with every heartbeat to an acceptor, until it is cleared or the record changes.
  void set_request(const std::optional<insync::Request>& request) { request_ = request; }
  void vote_on_own_request();
  [[nodiscard]] const std::optional<insync::Candidacy>& candidacy() const { return candidacy_; }
  void set_candidacy(const std::optional<insync::Candidacy>& candidacy) { candidacy_ = candidacy; }

 private:
  [[nodiscard]] insync::ShardId shard_of(const NodeId& node) const;
  [[nodiscard]] const insync::ShardState* find(insync::ShardId shard) const;
  [[nodiscard]] insync::ShardState* find(insync::ShardId shard);
  void set_shard_of(const NodeId& node, insync::ShardId shard);
  void learn_shard(const Arrival& arrival, insync::ShardId shard);
  void join_shard(insync::ShardId shard);
  void drop_unused_record();
  [[nodiscard]] std::array<ReplicationId, 3> replication_ids() const;
  void vote(const insync::RecordId& base, const insync::Request& request);
  void save_before_sending();

  const Uses uses_;
  insync::SavedRecords saved_;
  insync::ShardState* own_ = nullptr;  // Points into `saved_`.
  std::map<NodeId, Peer> peers_;
  std::vector<insync::Member> restarted_;
  std::map<insync::ShardId, SaveTicket> unsaved_votes_;
  std::vector<NodeId> unanswered_;
  insync::Incarnation incarnation_ = 0;
  std::optional<insync::Request> request_;
  std::optional<insync::Candidacy> candidacy_;
  std::optional<DataPosition> loaded_position_;
  SyncToken synced_token_;
  std::uint64_t barrier_ = 0;
  std::uint64_t revision_ = 0;
  bool has_diverged_ = false;
  bool has_foreign_data_ = false;
};

}  // namespace skein::member
