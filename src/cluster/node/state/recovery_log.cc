#include "recovery_log.h"

#include <utility>

namespace skein::member {

void RecoveryLog::restore(const RecoveryPoints& saved) {
  points_ = saved;
  is_restarted_ = true;
  was_primary_ = self().is_primary();
}

void RecoveryLog::replace(RecoveryPoints points) {
  pending_.reset();
  if (points == points_) return;
  points_ = std::move(points);
  save_lazily();
}

void RecoveryLog::update() {
  if (!is_restarted_) return;
  const auto& chosen = uses_.versions.chosen();
  const bool has_synced =
      self().is_replica() && data_.primary_link_up && data_.primary_silence != milliseconds::max();
  if (data_.uses_granted_id || has_synced || chosen == Generation{}) {
    if (data_.uses_granted_id) points_ = points();
    pending_.reset();
    is_restarted_ = false;
    return;
  }
  std::optional<RecoveryPoints::Point> point;
  if (chosen) point = {data_.stamp.id, data_.stamp.offset, *chosen};
  if (std::exchange(pending_, point) != point) save_lazily();
}

RecoveryPoints RecoveryLog::points() const {
  RecoveryPoints all = points_;
  if (pending_) all.add(*pending_);
  return all;
}

bool RecoveryLog::is_discarded_by(const DataStamp& own, const SyncOrigin& origin) const {
  if (uses_.versions.generation_of(own.id)) return origin.recoveries.skip_writes_of(own);
  if (points_.include(own) || origin.recoveries.include(own)) return false;
  // A primary whose files have no version has given way to a node that does not continue their stream.
  if (is_restarted_ && was_primary_ && !origin.former_id.is_none() && origin.former_id != own.id) return true;
  // Another shard's data and a replica's own changes are not writes of this shard.
  return !VersionedId::decode(own.id) && !data_.has_diverged && origin.recoveries.skip_writes_of(own);
}

}  // namespace skein::member
