// Stores this node's state for synchronous replication: each shard's newest record (its primary and in-sync
// set), this node's Paxos votes, and what each peer last reported. This class reads and writes the heartbeat
// extension, but never proposes a change.
#pragma once

#include <map>

#include <skein/base/sync_token.h>
#include <skein/cluster/node/shard_record/message.h>
#include <skein/cluster/node/shard_record/seal_machine.h>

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
    std::optional<insync::Seal> seal;
    std::optional<insync::VersionReport> version;
    bool is_unsupported = false;    // The peer is a Redis or an older Skein.
    bool was_told_enabled = false;  // The value of sync-replication that was last sent to the peer.
    ClusterQuorum told_quorum{};    // The same for cluster-quorum.
    // When this node sent the oldest message that the peer has not answered.
    std::optional<MonoTime> asked_at;
    MonoTime pinged_at{};
    std::optional<insync::LeaseMessage> lease;  // From the same message as `status`.
    insync::LeaseMessage lease_to_send;
  };

  ShardRecords(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void restore(const insync::SavedRecords& saved);
  [[nodiscard]] const insync::SavedRecords& saved() const { return saved_; }
  // Returns whether nodes.conf has every change that must survive a restart, such as a new primary for this
  // shard.
  [[nodiscard]] bool is_saved() const { return outbox_.is_saved(barrier_); }
  // Returns whether this node's vote for the given node's shard is in nodes.conf, and so may be reported.
  [[nodiscard]] bool is_vote_saved(const NodeId& node) const;
  // Returns the proposers that can now be answered, because this node's vote has been saved. Each is returned
  // once.
  [[nodiscard]] std::vector<NodeId> take_answerable();
  // Returns false while neither this node nor any peer has used synchronous replication. Heartbeats then omit
  // the extension.
  [[nodiscard]] bool is_in_use() const { return incarnation_ != 0; }
  // Returns a counter that increases whenever this node learns a newer record of any shard.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  // Returns a counter that increases when a peer restarts, learns of this shard or begins to shut down.
  [[nodiscard]] std::uint64_t peers_revision() const { return peers_revision_; }

  // Returns the synchronous replication extension for a heartbeat to a Skein node, or an empty string. `to`
  // may be kNoNode.
  [[nodiscard]] std::string message_for(NodeIndex to, MonoTime now);
  // Reads the heartbeat's synchronous replication extension. Call this before sending the PONG, so that the
  // PONG reflects what was received.
  void on_heartbeat(const Arrival& arrival);
  void on_answer(const Arrival& arrival);
  void on_reset(bool is_hard);
  // Applies changes of the settings, the topology and the data. Called after each input.
  void update();
  void drop_unknown_nodes();

  // Returns the record of this node's shard, even if that record turns synchronous replication off. Returns
  // null if there is none.
  [[nodiscard]] const insync::Record* newest() const { return own_ == nullptr ? nullptr : &own_->record; }
  // These two return the shard record of this node and of `node`. If synchronous replication is off in that
  // shard, they return null.
  [[nodiscard]] const insync::Record* record() const { return is_on() ? newest() : nullptr; }
  [[nodiscard]] const insync::Record* record_of(const NodeId& node) const;
  [[nodiscard]] bool is_on() const { return own_ != nullptr && own_->record.is_on; }
  // Returns whether this node's shard uses `cluster-quorum nodes`.
  [[nodiscard]] bool has_claim() const { return is_on() && own_->record.claim; }
  [[nodiscard]] const insync::Vote& own_vote() const { return own_->vote; }

  [[nodiscard]] insync::Member me() const { return {self().id, incarnation_}; }
  [[nodiscard]] bool is_member() const { return is_on() && own_->record.has(me()); }
  // Returns whether the shard record names this node as primary. The node may not own the slots yet.
  [[nodiscard]] bool leads() const { return is_on() && own_->record.primary() == me(); }
  // Returns whether this node is fenced: it is a primary on the cluster bus, but the shard record names
  // another node or an earlier run of this one. A fenced node acknowledges no writes (rule 6).
  [[nodiscard]] bool is_fenced() const { return is_on() && self().is_primary() && !leads(); }
  // Returns whether this replica may run an election for the slots of the node that it follows.
  [[nodiscard]] bool may_claim_slots() const { return leads() && data_.is_whole && follows_own_shard(); }
  // Returns the primary of a record that has ended its series, or kNoNode. That record dissolves a replica
  // group.
  [[nodiscard]] NodeIndex find_dissolver() const;
  [[nodiscard]] bool follows_own_shard() const;
  [[nodiscard]] bool is_in_shard(const NodeId& node) const;
  [[nodiscard]] bool is_supported(const NodeId& node) const;

  [[nodiscard]] Peer& peer(const NodeId& node) { return peers_[node]; }
  [[nodiscard]] const Peer& peer(const NodeId& node) const;
  // Returns whether the node has reported the record of this node's shard, or a newer one.
  [[nodiscard]] bool knows_record(const NodeId& node) const;
  // Returns whether a member of this shard's in-sync set is known to have restarted or discarded its data
  // since it was added.
  [[nodiscard]] bool has_restarted(const insync::Member& member) const;
  // Returns the seal that a node of this shard found at its startup. A peer reports it with its candidacy.
  [[nodiscard]] std::optional<insync::Seal> seal_of(const NodeId& node) const {
    return node == self().id ? loaded_seal_ : peer(node).seal;
  }
  void on_seal_loaded(const Result<std::optional<insync::Seal>>& loaded);
  // Returns why the seal file could not be read at startup, until this node is a member again.
  [[nodiscard]] const std::string& seal_load_error() const { return seal_load_error_; }
  [[nodiscard]] const insync::SealMachine& seal() const { return seal_; }
  [[nodiscard]] std::optional<insync::SealWrite> update_seal(const insync::SealStatus& status, MonoTime now);
  void on_seal_written(const Result<void>& outcome, MonoTime now) { seal_.on_written(outcome, now); }
  // Returns the reachable members of the shards that still list this former primary as an acceptor, and that
  // can be expected to replace it. Such a shard could lose its quorum if this node stopped.
  [[nodiscard]] std::vector<NodeId> find_dependents() const;
  // Returns whether the member hands over, or has handed over, in order to shut down.
  [[nodiscard]] bool is_leaving(const insync::Member& member) const;
  // Returns the members and acceptors that run a release without read leases and seals.
  [[nodiscard]] std::vector<NodeId> find_older_nodes(const insync::Record& listed) const;
  // Returns whether the node is marked FAIL, refuses connections or is unknown.
  [[nodiscard]] bool is_down(const NodeId& node) const;
  // Like is_down(), but PFAIL counts too.
  [[nodiscard]] bool is_unreachable(const NodeId& node) const;

  // Returns the token that identifies a replication link to `source` in the shard's current term. The caller
  // must check is_on() first.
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
  // Returns the replication ID and offset of the data that this primary loaded from disk at startup.
  [[nodiscard]] const std::optional<DataPosition>& loaded_position() const { return loaded_position_; }
  void set_loaded_position(const std::optional<DataPosition>& position) { loaded_position_ = position; }

  // Stores an agreed shard record if it is newer than the one that this node has for that shard.
  void learn(const insync::Record& record);
  // Creates a shard record without consensus, with this node as the primary and the only in-sync member.
  void begin_series(bool is_on, const std::optional<insync::ShardClaim>& claim = std::nullopt);
  // Returns the primaries of other shards whose config epoch is above that of the record's claim.
  [[nodiscard]] std::vector<NodeIndex> find_newer_owners(const insync::Record& record) const;
  // Returns the primary whose newer claim made this node refuse a promise in the last heartbeat, or kNoNode.
  [[nodiscard]] NodeIndex conflicting_owner() const { return conflicting_owner_; }
  // Returns whether nodes.conf has a claim, which keeps older releases from starting with it.
  [[nodiscard]] bool holds_claims() const {
    return std::ranges::any_of(saved_.shards, &insync::ShardState::has_claim);
  }
  // Drops the records with a claim whose shards have no nodes left to switch them back.
  void drop_unused_claims();
  // Gives this node a new random incarnation number, as a restart does. The node then no longer counts as a
  // member of any in-sync set (rule 7 in docs/internals/sync-replication.md).
  void renew_incarnation() { incarnation_ = random_number(); }
  void join_shard_of_primary();
  [[nodiscard]] std::uint64_t random_number() { return random_.next() | 1; }

  // Sets the Paxos request to send in every heartbeat to an acceptor, until the request is cleared or the
  // shard record changes.
  void set_request(const std::optional<insync::Request>& request) { request_ = request; }
  void vote_on_own_request();
  [[nodiscard]] bool is_proposing() const { return request_.has_value(); }
  // Returns whether this node has that record, and has neither accepted nor learned a later one of its shard.
  [[nodiscard]] bool knows_no_successor(const insync::RecordId& id) const;
  [[nodiscard]] const std::optional<insync::Candidacy>& candidacy() const { return candidacy_; }
  void set_candidacy(const std::optional<insync::Candidacy>& candidacy) { candidacy_ = candidacy; }
  [[nodiscard]] const insync::VersionReport& version_report() const { return version_report_; }
  void set_version_report(const insync::VersionReport& report) { version_report_ = report; }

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
  [[nodiscard]] NodeIndex find_conflicting_owner(const insync::RecordId& base,
                                                 const insync::Request& request) const;
  void save_before_sending();

  const Uses uses_;
  insync::SavedRecords saved_;
  insync::ShardState* own_ = nullptr;  // Points into `saved_`.
  std::map<NodeId, Peer> peers_;
  std::vector<insync::Member> restarted_;
  std::map<insync::ShardId, SaveTicket> unsaved_votes_;
  std::vector<NodeId> unanswered_;
  NodeIndex conflicting_owner_ = kNoNode;
  insync::Incarnation incarnation_ = 0;
  std::optional<insync::Request> request_;
  std::optional<insync::Seal> loaded_seal_;
  std::string seal_load_error_;
  insync::SealMachine seal_;
  std::optional<insync::Candidacy> candidacy_;
  insync::VersionReport version_report_;
  std::optional<DataPosition> loaded_position_;
  SyncToken synced_token_;
  std::uint64_t barrier_ = 0;
  std::uint64_t revision_ = 0;
  std::uint64_t peers_revision_ = 0;
  bool has_diverged_ = false;
  bool has_foreign_data_ = false;
};

}  // namespace skein::member
