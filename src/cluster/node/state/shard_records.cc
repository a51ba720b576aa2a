#include "shard_records.h"

#include <algorithm>
#include <utility>

#include <skein/cluster/node/rules/epochs.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::member {

namespace {

// At most this many records are kept for shards that no longer have any nodes; the oldest is dropped first.
// They are kept in case a stale node returns with an older record of such a shard.
constexpr std::size_t kMaxUnusedRecords = 16;

bool is_at_least(const insync::RecordId& known, const insync::RecordId& record) {
  return known.shard == record.shard && known >= record;
}

bool has_record(const std::optional<insync::PeerStatus>& status, const insync::RecordId& record) {
  return status && (is_at_least(status->own, record) || is_at_least(status->yours, record));
}

}  // namespace

void ShardRecords::restore(const insync::SavedRecords& saved) {
  saved_ = saved;
  own_ = find(shard_of(self().id));
  if (!saved_.shards.empty()) renew_incarnation();
}

insync::ShardId ShardRecords::shard_of(const NodeId& node) const {
  const auto found = saved_.shard_of.find(node);
  return found == saved_.shard_of.end() ? 0 : found->second;
}

const insync::ShardState* ShardRecords::find(insync::ShardId shard) const {
  for (const insync::ShardState& state : saved_.shards) {
    if (state.record.id.shard == shard) return &state;
  }
  return nullptr;
}

insync::ShardState* ShardRecords::find(insync::ShardId shard) {
  return const_cast<insync::ShardState*>(std::as_const(*this).find(shard));
}

const insync::Record* ShardRecords::record_of(const NodeId& node) const {
  const insync::ShardState* state = find(shard_of(node));
  return state != nullptr && state->record.is_on ? &state->record : nullptr;
}

const ShardRecords::Peer& ShardRecords::peer(const NodeId& node) const {
  static const Peer kUnheard;
  const auto found = peers_.find(node);
  return found == peers_.end() ? kUnheard : found->second;
}

bool ShardRecords::is_in_shard(const NodeId& node) const {
  return own_ != nullptr && shard_of(node) == own_->record.id.shard;
}

NodeIndex ShardRecords::find_dissolver() const {
  for (const insync::ShardState& state : saved_.shards) {
    if (!state.record.is_on && !state.record.members.empty())
      return topology_.find(state.record.primary().node);
  }
  return kNoNode;
}

bool ShardRecords::follows_own_shard() const {
  return !self().primary.is_none() && is_in_shard(topology_.node(self().primary).id);
}

bool ShardRecords::is_supported(const NodeId& node) const {
  return peer(node).status.has_value() || shard_of(node) != 0;
}

bool ShardRecords::knows_record(const NodeId& node) const {
  return own_ == nullptr || has_record(peer(node).status, own_->record.id);
}

bool ShardRecords::has_restarted(const insync::Member& member) const {
  if (member.node == self().id) return member.incarnation != incarnation_;
  return std::ranges::find(restarted_, member) != restarted_.end();
}

bool ShardRecords::is_down(const NodeId& node) const {
  const NodeIndex index = topology_.find(node);
  if (index.is_none() || topology_.node(index).has_failed()) return true;
  return links(index).in.is_none() && links(index).refused_at > health_.at(index).data_received;
}

bool ShardRecords::is_unreachable(const NodeId& node) const {
  return is_down(node) || topology_.node(topology_.find(node)).is_suspected();
}

void ShardRecords::on_seal_loaded(const Result<std::optional<insync::Seal>>& loaded) {
  if (loaded) {
    loaded_seal_ = *loaded;
    return;
  }
  seal_load_error_ = loaded.error().message();
  log(EventLevel::kWarning, "Ignoring the seal file: " + seal_load_error_);
}

// Only a member writes a seal. The seal from before a restart therefore stays until recovery has ended.
std::optional<insync::SealWrite> ShardRecords::update_seal(const insync::SealStatus& status, MonoTime now) {
  const bool is_needed = status.fsynced && is_member() &&
                         (own_->record.members.size() > 1 || !topology_.replicas_of(kSelf).empty());
  return seal_.update(incarnation_, is_needed, status, now);
}

bool ShardRecords::is_leaving(const insync::Member& member) const {
  const auto& status = peer(member.node).status;
  return status && status->incarnation == member.incarnation && status->is_leaving;
}

std::vector<NodeId> ShardRecords::find_older_nodes(const insync::Record& listed) const {
  std::vector<NodeId> older;
  const auto check = [&](const NodeId& node) {
    const Peer& known = peer(node);
    if ((known.is_unsupported || (known.status && !known.lease)) && std::ranges::count(older, node) == 0)
      older.push_back(node);
  };
  for (const insync::Member& member : listed.members) check(member.node);
  for (const NodeId& acceptor : listed.acceptors) check(acceptor);
  return older;
}

std::vector<NodeId> ShardRecords::find_dependents() const {
  std::vector<NodeId> dependents;
  if (saved_.shards.empty() || self().is_voter() || leads()) return dependents;
  const auto is_up = [&](const NodeId& id) { return !is_unreachable(id); };
  // If most primaries are down, as when the whole cluster stops, no shard can choose new acceptors.
  std::size_t voters_up = 0;
  topology_.for_each_node(
      [&](NodeIndex, const Node& node) { voters_up += node.is_voter() && is_up(node.id) ? 1 : 0; });
  if (2 * voters_up <= topology_.voter_count()) return dependents;
  for (const insync::ShardState& state : saved_.shards) {
    const insync::Record& record = state.record;
    if (&state == own_ || !record.is_on || record.claim || !record.has_acceptor(self().id) ||
        !record.is_quorum(is_up))
      continue;
    for (const insync::Member& member : record.members) {
      if (shard_of(member.node) == record.id.shard && is_up(member.node)) dependents.push_back(member.node);
    }
  }
  return dependents;
}

std::string ShardRecords::message_for(NodeIndex to, MonoTime now) {
  if (!is_in_use()) return {};
  const bool leaves = uses_.mf_state.is_handing_over() || !uses_.mf_state.successor().is_none();
  insync::Message message{{incarnation_, settings_.sync_replication, leaves}};
  if (own_ != nullptr) message.status.own = own_->record.id;
  message.lease.emplace();
  if (to.is_none()) return encode(message);
  const NodeId& id = topology_.node(to).id;
  Peer& receiver = peer(id);
  message.lease = receiver.lease_to_send;
  receiver.was_told_enabled = settings_.sync_replication;
  receiver.told_quorum = settings_.quorum;
  receiver.asked_at = receiver.asked_at.value_or(now);
  if (own_ != nullptr) {
    if (!has_record(receiver.status, own_->record.id)) message.own_record = own_->record;
    if (own_->record.has_acceptor(id)) message.request = request_;
  }
  if (const insync::ShardState* theirs = find(shard_of(id))) {
    message.status.yours = theirs->record.id;
    if (theirs->vote.promised != insync::Ballot{} && is_vote_saved(id)) message.vote = theirs->vote;
    if (theirs == own_) {
      message.status.candidacy = candidacy_;
      if (candidacy_) message.version = version_report_;
      if (candidacy_) message.seal = loaded_seal_;
    } else if (!has_record(receiver.status, theirs->record.id)) {
      message.your_record = theirs->record;
    }
  }
  return encode(message);
}

void ShardRecords::on_heartbeat(const Arrival& arrival) {
  conflicting_owner_ = kNoNode;
  if (arrival.packet.sync.empty() || !arrival.sender_is_settled || !settings_.mark_packets) return;
  auto message = insync::parse_message(arrival.packet.sync);
  if (!message || highest_claim_epoch(*message) > Epoch{voter_.current_epoch.value + kMaxEpochLead}) return;
  if (!is_in_use()) renew_incarnation();
  const NodeId& id = arrival.packet.sender;
  const insync::PeerStatus& status = message->status;
  // Ignore a delayed message from before the sender joined its current shard. Had the sender left that shard
  // since, it would report a different incarnation than the shard's record lists.
  if (const insync::Record* known = record_of(id);
      known != nullptr && known->id.shard != status.own.shard && known->has({id, status.incarnation}))
    return;

  if (message->your_record) learn(*message->your_record);
  if (message->own_record) learn(*message->own_record);
  if (status.own.shard == 0 || find(status.own.shard) != nullptr) learn_shard(arrival, status.own.shard);
  Peer& sender = peer(id);
  const auto as_acceptor = [](const insync::PeerStatus& one) {
    return std::tie(one.incarnation, one.yours.shard, one.is_leaving);
  };
  if (!sender.status || as_acceptor(*sender.status) != as_acceptor(status)) ++peers_revision_;
  sender.status = status;
  sender.lease = message->lease;
  sender.vote = std::move(message->vote);
  sender.seal = message->seal;
  sender.version = message->version;
  sender.is_unsupported = false;
  sender.asked_at.reset();
  // An in-sync member that reports a different incarnation than the shard record lists has restarted.
  // Conclude this only if the sender knows that record, because otherwise the message could be a delayed one
  // from an earlier incarnation.
  if (const insync::Member* listed = is_on() ? own_->record.find(id) : nullptr;
      listed != nullptr && listed->incarnation != status.incarnation && knows_record(id) &&
      !has_restarted(*listed))
    restarted_.push_back(*listed);
  if (!message->request) return;
  conflicting_owner_ = find_conflicting_owner(status.own, *message->request);
  if (!conflicting_owner_.is_none()) return;
  vote(status.own, *message->request);
  if (!is_vote_saved(id) && std::ranges::find(unanswered_, id) == unanswered_.end())
    unanswered_.push_back(id);
}

bool ShardRecords::is_vote_saved(const NodeId& node) const {
  return unsaved_votes_.empty() || !unsaved_votes_.contains(shard_of(node));
}

std::vector<NodeId> ShardRecords::take_answerable() {
  std::vector<NodeId> answerable;
  std::erase_if(unsaved_votes_, [&](const auto& entry) { return outbox_.is_saved(entry.second); });
  std::ranges::copy_if(unanswered_, std::back_inserter(answerable),
                       [&](const NodeId& id) { return is_vote_saved(id); });
  std::erase_if(unanswered_, [&](const NodeId& id) { return is_vote_saved(id); });
  return answerable;
}

// Detects peers that do not support synchronous replication. A peer that does would include the heartbeat
// extension in its answer to every ping that carried the extension.
void ShardRecords::on_answer(const Arrival& arrival) {
  if (!is_in_use() || !arrival.sender_is_settled || !arrival.packet.sync.empty()) return;
  Peer& sender = peer(arrival.packet.sender);
  if (arrival.packet.marked && (!sender.asked_at || lease_.answered(arrival.sender) < *sender.asked_at))
    return;
  sender.status.reset();
  sender.is_unsupported = true;
  learn_shard(arrival, 0);
}

// Records the sender's shard. If the sender is this node's primary, this node joins that shard too. Changing
// shards takes a replica out of the in-sync set, so an outdated heartbeat must not cause the change.
void ShardRecords::learn_shard(const Arrival& arrival, insync::ShardId shard) {
  set_shard_of(arrival.packet.sender, shard);
  if (arrival.sender == self().primary && arrival.packet.replica_of.is_none() &&
      arrival.packet.config_epoch >= topology_.node(arrival.sender).config_epoch)
    join_shard(shard);
}

void ShardRecords::set_shard_of(const NodeId& node, insync::ShardId shard) {
  if (shard_of(node) == shard) return;
  saved_.shard_of.erase(node);
  if (shard != 0) saved_.shard_of[node] = shard;
  save_lazily();
}

void ShardRecords::join_shard(insync::ShardId shard) {
  if (shard_of(self().id) == shard) return;
  has_foreign_data_ = own_ != nullptr;
  set_shard_of(self().id, shard);
  own_ = find(shard);
  renew_incarnation();
  restarted_.clear();
  request_.reset();
  candidacy_.reset();
  save_before_sending();
}

void ShardRecords::join_shard_of_primary() {
  if (!self().primary.is_none()) join_shard(shard_of(topology_.node(self().primary).id));
}

std::array<ReplicationId, 3> ShardRecords::replication_ids() const {
  return {loaded_position_ ? loaded_position_->history : ReplicationId{}, data_.former_replication_id,
          data_.replication_id};
}

void ShardRecords::on_data(const std::optional<SyncToken>& synced) {
  if (synced) {
    synced_token_ = *synced;
    has_foreign_data_ = false;
    loaded_position_.reset();
  }
  if (is_on() && data_.is_whole &&
      saved_.lineage.update(replication_ids(), synced || (leads() && self().is_primary())))
    save_lazily();
}

void ShardRecords::update() {
  if (settings_.sync_replication && !is_in_use()) renew_incarnation();
  if (!is_in_use()) return;
  if (!std::exchange(has_diverged_, data_.has_diverged) && has_diverged_) renew_incarnation();
  if (seal_.is_abandoned(incarnation_)) {
    log(EventLevel::kWarning,
        "The seal file can be neither written nor erased. This node leaves the in-sync set and rejoins it without a seal");
    renew_incarnation();
  }
  if (is_member()) seal_load_error_.clear();
  if (!is_on() && !self().primary.is_none() && record_of(topology_.node(self().primary).id) != nullptr)
    join_shard_of_primary();
}

// A soft reset keeps the node ID, so the node must also keep its promises as a Paxos acceptor.
void ShardRecords::on_reset(bool is_hard) {
  join_shard(0);
  saved_.shard_of.clear();
  peers_.clear();
  if (is_hard) saved_.shards.clear();
}

void ShardRecords::drop_unknown_nodes() {
  const auto is_unknown = [&](const auto& entry) { return topology_.find(entry.first).is_none(); };
  std::erase_if(peers_, is_unknown);
  std::erase_if(saved_.shard_of, is_unknown);
}

void ShardRecords::drop_unused_record() {
  std::vector<insync::ShardId> used;
  used.reserve(saved_.shard_of.size());
  for (const auto& entry : saved_.shard_of) used.push_back(entry.second);
  std::ranges::sort(used);
  const auto is_unused = [&](const insync::ShardState& state) {
    return !std::ranges::binary_search(used, state.record.id.shard);
  };
  if (static_cast<std::size_t>(std::ranges::count_if(saved_.shards, is_unused)) >= kMaxUnusedRecords)
    saved_.shards.erase(std::ranges::find_if(saved_.shards, is_unused));
}

void ShardRecords::drop_unused_claims() {
  const auto is_unused = [&](const insync::ShardState& state) {
    return state.has_claim() && std::ranges::none_of(saved_.shard_of, [&](const auto& entry) {
             return entry.second == state.record.id.shard;
           });
  };
  if (std::erase_if(saved_.shards, is_unused) == 0) return;
  own_ = find(shard_of(self().id));
  save_lazily();
}

void ShardRecords::learn(const insync::Record& record) {
  insync::ShardState* state = find(record.id.shard);
  if (state == nullptr) {
    drop_unused_record();
    state = &saved_.shards.emplace_back();
    state->record.id.shard = record.id.shard;
    own_ = find(shard_of(self().id));
  }
  if (record.id <= state->record.id) return;
  // Most shard records can be saved lazily. Two facts must survive a restart, and so are saved before any
  // packet is sent: that a shard has turned synchronous replication on, and that this node's shard has a new
  // primary. Otherwise this node could replicate from a replaced primary again.
  const bool starts = record.is_on && (!state->record.is_on || record.id.number == 0);
  starts || (state == own_ && record.term != state->record.term) ? save_before_sending() : save_lazily();
  *state = {record, {}};
  ++revision_;
  for (const insync::Member& member : record.members) {
    const NodeIndex index = topology_.find(member.node);
    if (!index.is_none() && index != kSelf && (state == own_ || shard_of(member.node) == 0))
      set_shard_of(member.node, record.id.shard);
  }
  if (state != own_) return;
  std::erase_if(restarted_, [&](const insync::Member& member) { return !record.has(member); });
  request_.reset();
  candidacy_.reset();
}

void ShardRecords::begin_series(bool is_on, const std::optional<insync::ShardClaim>& claim) {
  const insync::RecordId last = own_ == nullptr ? insync::RecordId{random_number()} : own_->record.id;
  // The record's ID becomes this node's generation, so it must exceed the asynchronous generations too.
  const Generation& highest = shared_.highest_generation;
  const insync::RecordId id{last.shard,
                            std::max({last.epoch, self().config_epoch.value, std::uint64_t{highest.epoch}}),
                            std::max<std::uint64_t>(last.series, highest.series) + 1, incarnation_};
  learn({id, random_number(), is_on, {me()}, {self().id}, claim});
  set_shard_of(self().id, id.shard);
  own_ = find(id.shard);
  has_foreign_data_ = false;
}

bool ShardRecords::knows_no_successor(const insync::RecordId& id) const {
  const insync::ShardState* state = find(id.shard);
  return state != nullptr && state->record.id == id && !state->vote.value;
}

std::vector<NodeIndex> ShardRecords::find_newer_owners(const insync::Record& record) const {
  std::vector<NodeIndex> owners;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (record.claim && node.is_voter() && node.config_epoch > record.claim->epoch &&
        shard_of(node.id) != record.id.shard)
      owners.push_back(index);
  });
  return owners;
}

// Returns a primary from which the proposer would take slots back. A slot that its owner no longer announces
// does not count, because the proposer might never learn of that claim.
NodeIndex ShardRecords::find_conflicting_owner(const insync::RecordId& base,
                                               const insync::Request& request) const {
  const insync::ShardState* state = find(base.shard);
  if (!request.claim || state == nullptr || state->record.id != base) return kNoNode;
  for (const NodeIndex owner : find_newer_owners(state->record)) {
    bool conflicts = false;
    (topology_.slots_of(owner) & request.claim->slots).for_each([&](Slot slot) {
      conflicts = conflicts || !links(owner).has_given_up(slot, topology_.node(owner).config_epoch);
    });
    if (conflicts) return owner;
  }
  return kNoNode;
}

void ShardRecords::vote_on_own_request() {
  if (request_) vote(own_->record.id, *request_);
}

// Handles a Paxos request as an acceptor. An unforced prepare request is ignored while this node can reach
// the shard's primary, so that one replica that has lost contact cannot cause a failover. Ignoring a request
// is always safe.
void ShardRecords::vote(const insync::RecordId& base, const insync::Request& request) {
  insync::ShardState* state = find(base.shard);
  if (state == nullptr || state->record.id != base || !state->record.has_acceptor(self().id)) return;
  if (!request.is_forced && !request.value && !is_unreachable(state->record.primary().node)) return;
  if (!state->vote.apply(request.ballot, request.value)) return;
  // Withhold only the vote until nodes.conf is saved. Holding all packets, as save_first() does, would stop
  // the heartbeats of a node whose disk is full.
  save_lazily();
  unsaved_votes_[base.shard] = outbox_.next_save();
}

void ShardRecords::save_before_sending() {
  save_first();
  barrier_ = outbox_.last_barrier();
}

}  // namespace skein::member
