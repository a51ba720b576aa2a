#include "sync/candidates.h"

#include <algorithm>

namespace skein::member {

// Returns whether the node was removed with CLUSTER FORGET, by which the operator declares that the node and
// its data are gone.
bool Candidates::is_forgotten(const NodeId& node, MonoTime now) const {
  return topology_.find(node).is_none() && (uses_.bans.has(node, now) || forgotten_.contains(node));
}

bool Candidates::may_be_intact(const insync::Member& member, MonoTime now) const {
  return !uses_.records.has_restarted(member) && !is_forgotten(member.node, now);
}

bool Candidates::has_slots_to_claim() const {
  if (!uses_.records.follows_own_shard()) return false;
  const bool has_slots = uses_.records.mode() == FailoverMode::kRecord
                             ? uses_.own_claim.inherited_slots() != SlotBitmap{}
                             : topology_.node(self().primary).is_voter();
  return has_slots || uses_.moves.has_arriving_slots_shown();
}

std::optional<Candidates::Candidate> Candidates::candidate(const NodeId& node) const {
  const ShardRecords& records = uses_.records;
  if (node == self().id && uses_.reports.own().candidacy)
    return Candidate{records.me(), *uses_.reports.own().candidacy};
  const auto& status = uses_.reports.peer(node).status;
  if (!status || status->own != records.record()->id || !status->candidacy) return std::nullopt;
  return Candidate{{node, status->incarnation}, *status->candidacy};
}

insync::Candidacy Candidates::own_candidacy(MonoTime now) {
  const ShardRecords& records = uses_.records;
  const insync::Record& record = *records.record();
  const bool has_shard_keys = uses_.guard_state.count_shard_keys() > 0;
  // A restarted primary reports the offset that it loaded from disk. Its current offset can be higher merely
  // because it has propagated the deletion of expired keys.
  const auto& loaded = uses_.data_origin.loaded_position();
  const ReplOffset offset = loaded ? loaded->offset : data_.offset;
  insync::Candidacy own{.offset = offset > DataStatus::kUnknownOffset ? offset : ReplOffset{},
                        .is_loading = data_.is_loading || shared_.ticks == 0,
                        .is_comparable = record.find(self().id) != nullptr ||
                                         uses_.data_origin.synced_token().source ==
                                             records.token_for(record.primary()).source,
                        .can_be_elected =
                            self().is_primary() || (!settings_.replica_no_failover && has_slots_to_claim()),
                        .is_recovering = true,
                        .loaded_position = loaded};
  for (const insync::Member& member : record.members) {
    const auto other = member.node == self().id ? std::nullopt : candidate(member.node);
    const bool is_unheard = member.node != self().id && !other && records.is_in_shard(member.node) &&
                            !is_forgotten(member.node, now);
    if (may_be_intact(member, now) || is_unheard || (other && other->data.is_loading))
      own.is_recovering = false;
    if (other && other->data.loaded_position && other->data.is_comparable &&
        keys_.is_ahead_of(*other->data.loaded_position))
      own.is_comparable = true;
  }
  own.is_comparable = own.is_comparable && !data_.has_diverged && !data_.has_outdated_file &&
                      !uses_.data_origin.has_abandoned_data() &&
                      (has_shard_keys || !uses_.data_origin.has_foreign_data());
  const bool is_of_shard = own.is_comparable || uses_.reports.own().version.stamp;
  own.has_data = data_.is_whole && !data_.has_outdated_file &&
                 (has_shard_keys || (is_of_shard && own.offset != ReplOffset{}));
  return own;
}

ShardCopy Candidates::copy_of(const NodeId& node, MonoTime now) const {
  using State = ShardCopy::State;
  const ShardRecords& records = uses_.records;
  const insync::Member* member = records.record()->find(node);
  const bool is_up = conditions_.is_running(node, now);
  ShardCopy copy{.node = node,
                 .state = is_up ? State::kUnreported : State::kSilent,
                 .is_member = member != nullptr};
  const NodeIndex index = topology_.find(node);
  if (index.is_none()) return copy;
  copy.is_owner = topology_.node(index).is_primary();
  copy.is_failed = topology_.node(index).has_failed();

  // An intact member may have acknowledged more writes since its last report.
  const auto reported = candidate(node);
  if (!reported || (member != nullptr ? !records.has_restarted(*member) : !is_up)) return copy;
  const insync::Candidacy& data = reported->data;
  if (is_up) copy.state = data.is_loading ? State::kLoading : State::kLoaded;
  copy.can_be_elected = data.can_be_elected;
  copy.incarnation = reported->member.incarnation;
  copy.has_reported = !data.is_loading;
  copy.has_data = data.has_data;
  copy.is_placed =
      index == kSelf ? uses_.reports.own().is_placed : uses_.reports.peer(node).automatic.is_placed;
  copy.fallback = {data.is_comparable ? 1 : 0, data.offset};
  copy.is_fallback_pending = !data.is_recovering && !data.is_comparable;
  const auto report = index == kSelf ? uses_.reports.own().version : uses_.reports.peer(node).version;
  if (report.stamp) {
    copy.version = uses_.versions.version_of(report.stamp->id, report.stamp->offset);
    copy.last_write = report.stamp->last_write;
  }
  if (const auto seal = index == kSelf ? uses_.seal.loaded() : uses_.reports.peer(node).seal;
      seal && member != nullptr && seal->incarnation == member->incarnation)
    copy.sealed = seal->version;
  return copy;
}

std::vector<ShardCopy> Candidates::list_copies(MonoTime now) const {
  const ShardRecords& records = uses_.records;
  std::vector<ShardCopy> copies;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    // An adopted replica has the group's data before it learns of the first record.
    const bool is_adopted = settings_.is_group() && !node.primary.is_none();
    // So has any replica while synchronous replication is being turned on. A node that has just been
    // demoted may not have announced the shard's ID yet.
    const bool is_of_shard =
        health_.at(index).last_shard == shared_.own_shard_id() ||
        (!node.primary.is_none() && records.is_in_shard(topology_.node(node.primary).id));
    const bool is_joining = !settings_.is_group() && is_of_shard && records.record_of(node.id) == nullptr &&
                            !announced(index).is_redis_or_valkey();
    if (records.is_in_shard(node.id) || is_joining || uses_.guard_state.awaits_lent_replica(index) ||
        is_adopted)
      copies.push_back(copy_of(node.id, now));
  });
  for (const insync::Member& member : records.record()->members) {
    if (may_be_intact(member, now) && std::ranges::count(copies, member.node, &ShardCopy::node) == 0)
      copies.push_back(copy_of(member.node, now));
  }
  prefer_placed_file(copies);
  return copies;
}

// Rule A6: a dataset that writes have emptied does not count beside a file that an operator has restored.
void Candidates::prefer_placed_file(std::vector<ShardCopy>& copies) const {
  const PeerReports& reports = uses_.reports;
  if (std::ranges::none_of(copies, [](const ShardCopy& copy) {
        return copy.is_placed && copy.state != ShardCopy::State::kSilent;
      }))
    return;
  for (ShardCopy& copy : copies) {
    const bool is_empty =
        copy.node == self().id ? reports.own().is_empty : reports.peer(copy.node).automatic.is_empty;
    if (!is_empty || !copy.has_reported) continue;
    copy.has_data = false;
    copy.version.reset();
  }
}

void Candidates::announce(MonoTime now) {
  const ShardRecords& records = uses_.records;
  for (const insync::Member& member : records.record()->members) {
    if (is_forgotten(member.node, now)) forgotten_.insert(member.node);
  }
  const bool has_version = uses_.versions.own() && !data_.has_diverged && !data_.has_outdated_file &&
                           (data_.is_whole || data_.is_loading);
  uses_.reports.own().version = {has_version ? std::optional(data_.stamp) : std::nullopt};
  uses_.reports.own().candidacy = own_candidacy(now);
  const bool is_empty = !data_.is_loading && uses_.guard_state.count_shard_keys() == 0;
  uses_.reports.own().is_empty = is_empty;
  uses_.reports.own().is_placed = data_.is_placed_file && !is_empty && uses_.policy.is_automatic();
}

void Candidates::withdraw() {
  uses_.reports.own().candidacy.reset();
  forgotten_.clear();
}

}  // namespace skein::member
