// Holds the lock on the AOF directory and maintains the record in the lock file, which the next process
// reads. It also preserves copies of AOF files that are about to be replaced.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <skein/append_only/manifest.h>
#include <skein/disk/lock_file.h>
#include <skein/replication/startup_choice.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/snapshots.h>

#include "aof_directory.h"
#include "lock_record.h"

namespace skein {

class AofLock {
 public:
  AofLock(Snapshots& snapshots, Log& logger) : snapshots_(snapshots), logger_(logger) {}

  // Locks the directory and reads the lock file's record. Fails if another server holds the lock.
  [[nodiscard]] Result<void> take(const AofDirectory& folder);
  void release();
  [[nodiscard]] bool holds(const AofDirectory& folder) const {
    return lock_ && dir_->path() == folder.path();
  }

  // Allows saves to overwrite, without a backup copy, the RDB file that the lock file records as this
  // server's. If the lock file has no record, this applies to the existing RDB file, because an older Skein
  // version may have written it.
  void adopt_rdb();
  // Records the most recently saved RDB file in the lock file.
  void record_rdb();

  // Returns what the record says about these AOF files and the RDB file.
  [[nodiscard]] StartupFiles describe(const append_only::Manifest& manifest) const;
  // Marks the files as outdated and fsyncs the marker. `is_in_dump` means that the RDB file has the new
  // dataset.
  void mark_outdated(const append_only::Manifest& manifest, bool is_in_dump);
  // Clears the outdated marker once the new dataset has its own AOF.
  void clear_outdated();
  // Sets the marker for an RDB file that continues the AOF, and fsyncs it if the AOF is outdated.
  void mark_continued(const LockRecord::Continued& marker);
  // Sets or clears LockRecord::stays_on, and fsyncs a change.
  void set_stays_on(bool stays_on);

  // Keeps a backup of the AOF files in `manifest` under other names, unless such a backup already exists.
  void preserve_once(const append_only::Manifest& manifest, CopyKind kind = CopyKind::kLastCopy);
  // Returns true if an attempt to preserve the files has failed, usually because the disk is full.
  [[nodiscard]] bool preserve_failed() const { return unpreserved_.has_value(); }
  // Retries a failed `preserve_once`, just before the manifest `next` replaces the old one. If the retry
  // fails too, the old AOF files are dropped from the history entries of `next`, so that cleanup does not
  // delete them.
  void retry_preserve(append_only::Manifest& next);
  // Returns the path prefixes of the preserved copies that still exist, oldest first.
  [[nodiscard]] std::vector<std::string> kept() const;

 private:
  [[nodiscard]] bool is_rdb_newer() const;
  void write(bool sync);
  [[nodiscard]] bool keep(const append_only::Manifest& manifest);

  Snapshots& snapshots_;
  Log& logger_;
  std::optional<AofDirectory> dir_;
  std::optional<LockFile> lock_;
  bool has_record_ = false;  // The lock file contained a valid record when the lock was acquired.
  LockRecord record_;
  std::vector<std::string> kept_;
  std::optional<append_only::Manifest> unpreserved_;
  CopyKind kind_ = CopyKind::kLastCopy;  // The kind that `preserve_once` was last called with.
};

}  // namespace skein
