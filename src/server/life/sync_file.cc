#include "sync_file.h"

#include <filesystem>

#include <skein/config/config.h>
#include <skein/disk/save_record.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/snapshots.h>

#include "role.h"

namespace skein {

bool SyncFile::is_cache() const {
  return parts_.role.is_in_cluster() && parts_.config->save.empty() && !parts_.config->appendonly;
}

bool SyncFile::is_outdated() const {
  return find_dump_origin(parts_.snapshots.path()) == DumpOrigin::kOutdatedSync;
}

void SyncFile::watch() { changes_ = parts_.keyspace.context().unsaved.total(); }

void SyncFile::check_changes() {
  if (parts_.keyspace.context().unsaved.total() == changes_) return;
  changes_.reset();
  const std::string path = parts_.snapshots.path();
  if (is_cache() && find_dump_origin(path) == DumpOrigin::kFullSync)
    record_dump(path, DumpOrigin::kOutdatedSync);
}

void SyncFile::yield_to_empty_primary() {
  yields_ = true;
  parts_.log.notice(
      "The RDB file is left over from an earlier full sync, and this replica has no persistence. With asynchronous "
      "replication, it does not replace a primary that has restarted empty");
}

void SyncFile::before_exit() {
  if (!is_cache() || !is_outdated() ||
      !parts_.role.cluster().node().shutdown.has_just_replaced_stopped_primary())
    return;
  parts_.log.notice(
      "Removing the outdated RDB file of an earlier full sync, because this node has no persistence");
  std::error_code ignored;
  std::filesystem::remove(parts_.snapshots.path(), ignored);
}

}  // namespace skein
