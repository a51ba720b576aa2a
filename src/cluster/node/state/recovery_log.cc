#include "recovery_log.h"

#include <utility>

namespace skein::member {

void RecoveryLog::restore(const RecoveryPoints& saved) {
  points_ = saved;
  is_recovering_ = true;
  was_primary_ = self().is_primary();
}

void RecoveryLog::on_shard_recovers() {
  if (self().is_replica() && !std::exchange(is_recovering_, true)) was_primary_ = false;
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
  if (!is_recovering_) return;
  const auto& chosen = uses_.versions.chosen();
  const bool has_synced =
      self().is_replica() && data_.primary_link_up && data_.primary_silence != milliseconds::max();
  if (has_synced || chosen == Generation{}) {
    pending_.reset();
    is_recovering_ = false;
    return;
  }
  std::optional<RecoveryPoints::Point> point;
  if (chosen) point = {data_.stamp.id, data_.stamp.offset, *chosen};
  if (point && progress == RecoveryProgress::kOpen && !data_.has_client_writes)
    point->idle_until = data_.offset;
  if (std::exchange(pending_, point) != point) save_lazily();
}

RecoveryPoints RecoveryLog::points() const {
  RecoveryPoints all = points_;
  if (pending_) all.add(*pending_);
  return all;
}

bool RecoveryLog::is_discarded_by(DataStamp own, const SyncOrigin& origin) const {
  own = origin.recoveries.ranked(points_.ranked(own));
  if (uses_.versions.generation_of(own.id)) return origin.recoveries.skip_writes_of(own);
  if (points_.include(own) || origin.recoveries.include(own)) return false;
  // A primary whose files have no version has given way to a node that does not continue their stream.
  if (is_recovering_ && was_primary_ && !origin.former_id.is_none() && origin.former_id != own.id)
    return true;
  // Another shard's data and a replica's own changes are not writes of this shard. The incoming data
  // identifies the shard, because this node only guesses its shard ID until a new primary has announced it.
  const auto held = VersionedId::decode(own.id);
  const auto incoming = VersionedId::decode(origin.id);
  const bool is_other_shard = held && (!incoming || held->shard_hash != incoming->shard_hash);
  return !is_other_shard && !data_.has_diverged && origin.recoveries.skip_writes_of(own);
}

}  // namespace skein::member
