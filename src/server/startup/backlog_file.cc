#include "backlog_file.h"

#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include <skein/config/config.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/new_file.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/saved_backlog.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>

#include "roles/role.h"

namespace skein {

namespace {

Result<void> write_backlog_file(const std::string& path, const SavedBacklog& backlog) {
  auto file = NewFile::create(path + ".new", false);
  if (!file) return file.error();
  if (auto written = file->write(encode_backlog_file(backlog)); !written) return written;
  return file->commit(path);
}

Result<SavedBacklog> read_backlog_file(const std::string& path) {
  const auto file = FileReader::open(path);
  if (!file) return file.error();
  if (file->size() > SavedBacklog::kMaxFileSize) return Error("it is too large");
  std::string bytes(file->size(), '\0');
  if (const auto size = file->read_at(0, bytes); !size) return size.error();
  return parse_backlog_file(bytes);
}

}  // namespace

std::string BacklogFile::path() const { return parts_.role.cluster().config_path() + ".backlog"; }

void BacklogFile::save() {
  const bool has_rdb = !parts_.settings.save.empty() && parts_.keyspace.context().unsaved.count() == 0;
  if (!parts_.role.is_in_cluster() || (!parts_.settings.appendonly && !has_rdb)) return;
  const auto backlog = parts_.replication.backlog_to_save();
  if (!backlog) return;
  if (const auto written = write_backlog_file(path(), *backlog); !written) {
    parts_.log.notice(fmt::format(
        "Cannot save the replication backlog: {}. No data is lost, but replicas may need a full sync after a restart.",
        written.error().message()));
  }
}

void BacklogFile::load() {
  std::error_code ignored;
  if (!parts_.role.is_on_bus() || !std::filesystem::is_regular_file(path(), ignored)) return;
  const auto backlog = read_backlog_file(path());
  std::filesystem::remove(path(), ignored);
  if (backlog && parts_.replication.restore(*backlog)) {
    parts_.log.notice(fmt::format("Restored {} bytes of the replication backlog", backlog->bytes.size()));
    return;
  }
  parts_.log.notice(
      fmt::format("Ignoring {}: {}. No data is lost, but replicas may need a full sync.", path(),
                  backlog ? "it does not end where the loaded data does" : backlog.error().message()));
}

}  // namespace skein
