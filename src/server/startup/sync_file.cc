#include "sync_file.h"

#include <utility>

#include <fmt/format.h>

#include <skein/config/config.h>
#include <skein/disk/directory_sync.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/log/log.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/snapshots.h>

namespace skein {

bool SyncFile::is_cache() const { return parts_.config->save.empty() && !parts_.config->appendonly; }

void SyncFile::watch(std::uint64_t missing) {
  changes_ = parts_.keyspace.context().unsaved.total() - missing;
}

void SyncFile::check_changes() {
  if (parts_.keyspace.context().unsaved.total() == changes_) return;
  changes_.reset();
  if (!is_cache()) return;
  parts_.snapshots.dumps().record_outdated_sync(parts_.snapshots.path());
  // The record must survive a power failure.
  parts_.jobs.submit([path = parts_.snapshots.path()] { (void)sync_folder_of(path); });
}

bool SyncFile::admit_at_startup(bool as_replica) {
  const std::string path = parts_.snapshots.path();
  if (!is_cache() || parts_.snapshots.dumps().origin_of(path) != DumpOrigin::kOutdatedSync) return true;
  has_outdated_data_ = as_replica;
  if (as_replica) {
    parts_.log.notice(fmt::format(
        "{} is left over from a full sync, and is outdated because this replica has no persistence. It is loaded "
        "for a partial resync, but an automatic failover would discard its keys",
        path));
    return true;
  }
  parts_.snapshots.dumps().claim(path);
  parts_.log.warning(fmt::format(
      "Not loading {}: it is left over from a full sync, and is outdated because this server has no persistence. "
      "To serve its keys, which may have been changed or deleted since, start the server with --save '3600 1'",
      path));
  return false;
}

void SyncFile::on_promoted() {
  if (!std::exchange(has_outdated_data_, false)) return;
  parts_.log.warning(fmt::format(
      "Discarding the {} keys from the outdated {}, because this node has become a primary before it has synced. "
      "The file is not changed",
      parts_.keyspace.total_keys(), parts_.snapshots.path()));
  parts_.replication.flush_dataset();
}

}  // namespace skein
