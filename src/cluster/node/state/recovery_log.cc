#include "recovery_log.h"

#include <utility>

namespace skein::member {

void RecoveryLog::restore(const RecoveryPoints& saved) {
  points_ = saved;
  is_recovering_ = true;
}

void RecoveryLog::on_shard_recovers() {
  if (self().is_replica()) is_recovering_ = true;
}

void RecoveryLog::replace(RecoveryPoints points) {
  pending_.reset();
  if (points == points_) return;
  points_ = std::move(points);
  save_lazily();
}

// Anything beyond the saved offset counts as a client's write, so a crash cannot hide one.
void RecoveryLog::on_data() {
  if (is_recovering_ && data_.uses_granted_id) {
    if (pending_ && pending_->idle_until) open_ = pending_->next;
    points_ = points();
    pending_.reset();
    is_recovering_ = false;
  }
  if (data_.has_client_writes || !data_.uses_granted_id) open_.reset();
  if (open_ && points_.set_idle_until(*open_, data_.offset)) save_lazily();
}

void RecoveryLog::update(RecoveryProgress progress) {
  if (open_ && progress == RecoveryProgress::kFinished) {
    // The generation of a finished recovery counts even without a write (R3), unless another node has won.
    if (self().is_voter() && points_.set_idle_until(*open_, std::nullopt)) save_lazily();
    open_.reset();
  }
  const bool has_synced =
      self().is_replica() && data_.primary_link_up && data_.primary_silence != milliseconds::max();
  track_source(has_synced);
  if (!is_recovering_) return;
  const auto& chosen = uses_.versions.chosen();
  if (has_synced || chosen == Generation{}) {
    pending_.reset();
    is_recovering_ = false;
    return;
  }
  std::optional<RecoveryPoints::Point> point;
  if (chosen) point = {data_.stamp.id, data_.stamp.offset, *chosen, std::nullopt, is_proven_};
  if (point && progress == RecoveryProgress::kOpen && !data_.has_client_writes)
    point->idle_until = data_.offset;
  if (std::exchange(pending_, point) != point) save_lazily();
}

RecoveryPoints RecoveryLog::points() const {
  RecoveryPoints all = points_;
  if (pending_) all.add(*pending_);
  return all;
}

void RecoveryLog::track_source(bool has_synced) {
  // Just after a change of primary, the link's status is still that of the previous link.
  const bool has_new_link = has_synced && !was_synced_;
  was_synced_ = has_synced;
  const NodeIndex primary = self().primary;
  if (primary.is_none()) return source_.reset();
  const NodeId& id = topology_.node(primary).id;
  if (source_ && source_->id == id) source_->last_packet_before_leaving.reset();
  const bool has_advanced =
      has_synced && source_ && source_->id == id && source_->received < data_.stamp.offset;
  if (has_new_link || has_advanced)
    source_ = Source{id, data_.stamp.offset, links(primary).in, links(primary).out};
}

NodeIndex RecoveryLog::find_running_former_source() const {
  const NodeIndex primary = self().primary;
  if (!source_ || primary.is_none() || topology_.node(primary).id == source_->id) return kNoNode;
  const NodeIndex source = topology_.find(source_->id);
  if (source.is_none()) return kNoNode;
  // A new connection can mean a restart. The source's offset cannot show that it has kept its data, because
  // it may have synced or accepted writes since.
  const NodeLinks& link = links(source);
  const bool may_have_restarted = link.in != source_->in || link.out != source_->out;
  const Node& node = topology_.node(source);
  return !may_have_restarted && !node.has_failed() && !node.is_suspected() && link.can_send() ? source
                                                                                              : kNoNode;
}

NodeIndex RecoveryLog::take_source_to_ping() {
  if (!source_ || source_->last_packet_before_leaving) return kNoNode;
  const NodeIndex source = find_running_former_source();
  if (!source.is_none()) source_->last_packet_before_leaving = health_.at(source).data_received;
  return source;
}

// A host that loses power closes no connection, and is suspected only after the node timeout.
bool RecoveryLog::is_data_held_elsewhere() const {
  const NodeIndex source = find_running_former_source();
  return !source.is_none() && source_ && source_->last_packet_before_leaving &&
         health_.at(source).data_received > *source_->last_packet_before_leaving;
}

}  // namespace skein::member
