#include "abandoned_aof.h"

#include <utility>

#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>

namespace skein {

void AbandonedAof::begin(const AofDirectory& folder, const append_only::Manifest& manifest) {
  aof_ = Aof{folder, folder.stamp(manifest), parts_.snapshots.dumps().last(), parts_.snapshots.is_saving()};
}

void AbandonedAof::resume() {
  const AofDirectory folder(parts_.config.settings());
  const auto record = folder.peek_record();
  if (record && record->continued && record->continued->rdb == FileStamp::of(parts_.snapshots.path()))
    aof_ = Aof{folder, record->continued->files, parts_.snapshots.dumps().last()};
}

// Loading an AOF counts no changes, so the counter refers to the RDB file only after a save.
bool AbandonedAof::is_all_saved() const {
  return parts_.snapshots.completed_saves() > 0 && parts_.keyspace.context().unsaved.count() == 0;
}

void AbandonedAof::update() {
  if (!aof_) return;
  const auto rdb = parts_.snapshots.dumps().last();
  const auto before = std::exchange(aof_->last_rdb, rdb);
  // FileStamp's comparison alone would miss saves that follow each other closely.
  if (!rdb || (before && rdb == before && rdb->changed == before->changed)) {
    aof_->has_earlier_save = aof_->has_earlier_save && parts_.snapshots.is_saving();
    return;
  }
  if (std::exchange(aof_->has_earlier_save, false) && !is_all_saved()) return;
  const LockRecord::Continued marker{.files = aof_->stamp, .rdb = *rdb, .is_later = true};
  if (lock_.holds(aof_->folder)) return lock_.mark_continued(marker);
  // Give up if the directory has been deleted, or if another server uses it.
  AofLock lock(parts_.snapshots, parts_.logger);
  if (!FileStamp::of(aof_->folder.lock_path()) || !lock.take(aof_->folder)) return end();
  lock.mark_continued(marker);
}

void AbandonedAof::on_shutdown(const AofDirectory& folder) {
  const auto rdb = parts_.snapshots.dumps().last();
  if (!rdb || !is_all_saved()) return;
  end();
  if (const auto manifest = folder.read(); manifest && *manifest)
    lock_.mark_continued({.files = folder.stamp(**manifest), .rdb = *rdb});
}

}  // namespace skein
