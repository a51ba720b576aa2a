#include "backup_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <skein/base/text.h>
#include <skein/disk/new_file.h>

#include "dump_scanner.h"
#include "file_input.h"

namespace skein {

namespace {

constexpr std::string_view kDownloadSuffix = ".tmp";

bool belongs_to_unfinished_backup(std::string_view name) {
  if (name.ends_with(kDownloadSuffix)) {
    name.remove_suffix(kDownloadSuffix.size());
    if (name == backup::kManifestName) return true;
  }
  if (!name.starts_with(backup::kShardFilePrefix)) return false;
  const auto shard = parse_uint64(name.substr(0, name.find('.')).substr(backup::kShardFilePrefix.size()));
  return shard && name == backup::name_of_shard_file(*shard);
}

}  // namespace

BackupDirectory::~BackupDirectory() {
  if (is_open_) static_cast<void>(remove_backup_files(kDownloadSuffix));
}

Result<void> BackupDirectory::open() {
  std::error_code error;
  // Make a new directory accessible only to its owner, because the backup contains the whole dataset.
  if (std::filesystem::create_directories(path_, error))
    std::filesystem::permissions(path_, std::filesystem::perms::owner_all, error);
  if (error) return Error(error.message()).within("cannot use " + path_.string());
  descriptor_ = Descriptor(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!descriptor_.is_open()) return Error(std::strerror(errno)).within("cannot use " + path_.string());
  // Fail only if another process holds the lock. Other flock errors are ignored, because some network file
  // systems cannot lock a directory.
  if (::flock(descriptor_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return Error("another backup is writing to " + path_.string());
  const auto names = list_directory(path_);
  if (!names) return names.error();
  if (!std::ranges::all_of(*names, belongs_to_unfinished_backup))
    return Error(path_.string() + " is not empty. Name a new directory");
  is_open_ = true;
  return remove_backup_files(kDownloadSuffix);
}

std::filesystem::path BackupDirectory::download_path(std::size_t shard) const {
  return path_ / backup::name_of_shard_file(shard).append(kDownloadSuffix);
}

Result<void> BackupDirectory::remove_backup_files(std::string_view suffix) const {
  const auto names = list_directory(path_);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    std::error_code error;
    if (name.ends_with(suffix) && belongs_to_unfinished_backup(name))
      std::filesystem::remove(path_ / name, error);
    if (error) return Error(error.message()).within("cannot remove " + (path_ / name).string());
  }
  return {};
}

Result<void> BackupDirectory::commit(const backup::Manifest& manifest, UnixMillis created) {
  for (std::size_t i = 0; i < manifest.size(); ++i) {
    DumpSummary stored;
    if (auto read = add_file_checksum(download_path(i), stored); !read) return read;
    if (stored.bytes != manifest[i].bytes || stored.crc32c != manifest[i].crc32c)
      return Error(download_path(i).string() + " differs from the snapshot that was received");
  }
  const std::string text = backup::encode_manifest(manifest, created);
  if (const auto parsed = backup::parse_manifest(text); !parsed)
    return parsed.error().within(backup::kManifestName);
  const std::string manifest_path = (path_ / backup::kManifestName).string();
  auto file = NewFile::create(manifest_path + std::string(kDownloadSuffix), false);
  if (!file) return file.error();
  if (auto written = file->write(text); !written) return written;
  if (auto removed = remove_backup_files(".rdb"); !removed) return removed;
  for (std::size_t i = 0; i < manifest.size(); ++i) {
    std::error_code error;
    std::filesystem::rename(download_path(i), path_ / manifest[i].name, error);
    if (error) return Error(error.message()).within("cannot rename " + download_path(i).string());
  }
  return file->commit(manifest_path);
}

}  // namespace skein
