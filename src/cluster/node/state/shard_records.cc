#include "shard_records.h"

#include <skein/base/assert.h>
#include <algorithm>
#include <utility>

namespace skein::member {

namespace {

// At most this many records are kept for shards that no longer have any nodes; the oldest is dropped first.
// They are kept in case a stale node returns with an older record of such a shard.
constexpr std::size_t kMaxUnusedRecords = 16;

}  // namespace

void ShardRecords::restore(const insync::SavedRecords& saved) {
  saved_ = saved;
  uses_.data_origin.restore(saved.lineage);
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
  return uses_.reports.peer(node).status.has_value() || shard_of(node) != 0;
}

bool ShardRecords::knows_record(const NodeId& node) const {
  return own_ == nullptr || uses_.reports.has_record(node, own_->record.id);
}

bool ShardRecords::has_restarted(const insync::Member& member) const {
  if (member.node == self().id) return member.incarnation != incarnation_;
  return std::ranges::find(restarted_, member) != restarted_.end();
}

// The sender must know the record, because otherwise its message could be a delayed one from an earlier
// incarnation.
void ShardRecords::detect_restart(const insync::Member& reported) {
  const insync::Member* listed = is_synchronous() ? own_->record.find(reported.node) : nullptr;
  if (listed != nullptr && *listed != reported && knows_record(reported.node) && !has_restarted(*listed))
    restarted_.push_back(*listed);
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

void ShardRecords::renew_incarnation() {
  const insync::Incarnation former = std::exchange(incarnation_, random_number());
  SKEIN_ASSERT(incarnation_ != former && is_in_use());  // Rule 7.
}

void ShardRecords::join_shard(insync::ShardId shard) {
  if (shard_of(self().id) == shard) return;
  uses_.data_origin.set_foreign_data(own_ != nullptr);
  set_shard_of(self().id, shard);
  own_ = find(shard);
  renew_incarnation();
  restarted_.clear();
  uses_.reports.own().request.reset();
  uses_.reports.own().candidacy.reset();
  save_before_sending();
}

void ShardRecords::join_shard_of_primary() {
  if (!self().primary.is_none()) join_shard(shard_of(topology_.node(self().primary).id));
}

// With `auto`, a cluster without replicas does none of the work of synchronous replication.
bool ShardRecords::needs_protocol() {
  if (settings_.sync_replication != SyncMode::kAuto) return settings_.requires_sync();
  if (std::exchange(seen_topology_, topology_.revision()) == topology_.revision()) return false;
  bool has_replica = false;
  topology_.for_each_node(
      [&](NodeIndex, const Node& node) { has_replica = has_replica || node.is_replica(); });
  return has_replica;
}

void ShardRecords::update() {
  if (!is_in_use() && needs_protocol()) renew_incarnation();
  if (!is_in_use()) return;
  if (!std::exchange(has_diverged_, data_.has_diverged) && has_diverged_) renew_incarnation();
  if (!is_synchronous() && !self().primary.is_none() &&
      record_of(topology_.node(self().primary).id) != nullptr)
    join_shard_of_primary();
}

// A soft reset keeps the node ID, so the node must also keep its promises as a Paxos acceptor.
void ShardRecords::on_reset(bool is_hard) {
  join_shard(0);
  saved_.shard_of.clear();
  uses_.reports.clear();
  if (is_hard) saved_.shards.clear();
}

void ShardRecords::drop_unknown_nodes() {
  const auto is_unknown = [&](const auto& entry) { return topology_.find(entry.first).is_none(); };
  uses_.reports.drop_unknown_nodes();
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
  uses_.reports.own().request.reset();
  uses_.reports.own().candidacy.reset();
}

void ShardRecords::begin_series(bool is_on, const std::optional<insync::ShardClaim>& claim) {
  const insync::RecordId last = own_ == nullptr ? insync::RecordId{random_number()} : own_->record.id;
  // The record's ID becomes this node's generation, so it must exceed the asynchronous generations too.
  const Generation& highest = shared_.highest_generation;
  const insync::RecordId id{last.shard,
                            std::max({last.epoch, self().config_epoch.value, std::uint64_t{highest.epoch}}),
                            std::max<std::uint64_t>(last.series, highest.series) + 1, incarnation_};
  // A serving primary that turns its shard off stays in its term, so that it sends the replies that it holds.
  const insync::Term term = !is_on && leads() ? own_->record.term : random_number();
  learn({id, term, is_on, {me()}, {self().id}, claim});
  set_shard_of(self().id, id.shard);
  own_ = find(id.shard);
  uses_.data_origin.set_foreign_data(false);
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

void ShardRecords::save_before_sending() {
  save_first();
  barrier_ = outbox_.last_barrier();
}

}  // namespace skein::member
