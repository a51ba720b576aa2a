// Describes the files of a backup. docs/guide/backup.md gives the format.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

struct BackupFile {
  std::filesystem::path path;
  SlotBitmap slots{};  // Only the file's keys in these slots belong to the backup.
  // The remaining fields are known only for Skein's own backups.
  std::string node{};
  std::uint64_t keys = 0;
  std::optional<std::uint64_t> bytes{};
  std::optional<std::uint32_t> crc32c{};
};

[[nodiscard]] std::string name_of_shard_file(std::size_t shard);
Result<void> write_manifest(const std::filesystem::path& directory, const std::vector<BackupFile>& files,
                            UnixMillis created);

// Lists the files at `path`, which is a directory from --backup or from redis-cli --cluster backup, another
// directory of RDB files, or one RDB file. Fails if a cluster's backup does not cover all slots.
[[nodiscard]] Result<std::vector<BackupFile>> find_backup_files(const std::filesystem::path& path);

}  // namespace skein
