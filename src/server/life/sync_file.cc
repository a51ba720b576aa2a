#include "sync_file.h"

#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/snapshots.h>

#include "role.h"

namespace skein {

bool SyncFile::is_cache() const {
  return parts_.role.is_in_cluster() && parts_.config->save.empty() && !parts_.config->appendonly;
}

// The time must match exactly, because a file that SAVE or an operator has written must never pass.
bool SyncFile::is_in_place() const {
  const auto found = FileStamp::of(parts_.snapshots.path());
  return file_ && found && found->size == file_->size && found->changed == file_->changed;
}

std::string SyncFile::marker_path() const {
  std::filesystem::path path = parts_.snapshots.path();
  return path.replace_filename("." + path.filename().string() + ".synced");
}

// Errors are ignored, because without a marker the file merely ranks like any other snapshot.
void SyncFile::write_marker() const {
  if (file_)
    std::ofstream(marker_path()) << fmt::format("{} {} {:d}\n", file_->size, file_->changed, is_outdated_);
}

void SyncFile::on_loaded() {
  std::ifstream marker(marker_path());
  if (FileStamp file; marker >> file.size >> file.changed >> is_outdated_) file_ = file;
  changes_ = parts_.keyspace.context().unsaved.total();
  if (is_in_place()) return;
  file_.reset();
  is_outdated_ = false;
}

void SyncFile::on_received() {
  file_ = is_cache() && !parts_.config->rdb_del_sync_files ? FileStamp::of(parts_.snapshots.path())
                                                           : std::nullopt;
  changes_ = parts_.keyspace.context().unsaved.total();
  is_outdated_ = false;
  write_marker();
}

void SyncFile::check_changes() {
  if (parts_.keyspace.context().unsaved.total() == changes_) return;
  is_outdated_ = true;
  if (is_in_place()) write_marker();
}

void SyncFile::yield_to_empty_primary() {
  yields_ = true;
  parts_.log.notice(
      "The RDB file is left over from an earlier full sync, and this replica has no persistence. With asynchronous "
      "replication, it does not replace a primary that has restarted empty");
}

void SyncFile::before_exit() {
  if (!is_outdated_ || !is_cache() || !is_in_place() ||
      !parts_.role.cluster().node().has_just_replaced_stopped_primary())
    return;
  parts_.log.notice(
      "Removing the outdated RDB file of an earlier full sync, because this node has no persistence");
  std::error_code ignored;
  if (std::filesystem::remove(parts_.snapshots.path(), ignored))
    std::filesystem::remove(marker_path(), ignored);
}

}  // namespace skein
