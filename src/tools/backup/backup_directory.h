// The directory that --backup writes. Files keep temporary names until all of them have been verified.
#pragma once

#include <filesystem>

#include <skein/disk/descriptor.h>
#include <skein/tools/manifest/manifest.h>

namespace skein {

class BackupDirectory {
 public:
  explicit BackupDirectory(std::filesystem::path path) : path_(std::move(path)) {}
  // Removes the downloads unless they were committed.
  ~BackupDirectory();

  // Creates and locks the directory. It may contain only lost+found and the files of an interrupted backup.
  Result<void> open();
  [[nodiscard]] std::filesystem::path download_path(std::size_t shard) const;
  // Verifies the checksums of the downloaded files on disk, deletes any files of an interrupted backup, gives
  // the downloads their final names, and writes the manifest.
  Result<void> commit(const backup::Manifest& manifest, UnixMillis created);

 private:
  Result<void> remove_backup_files(std::string_view suffix) const;

  std::filesystem::path path_;
  Descriptor descriptor_;
  bool is_open_ = false;
};

}  // namespace skein
