// Encodes and parses the list of a backup's files, without I/O. docs/reference/tools.md#backup-and-restore
// gives the format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein::backup {

inline constexpr std::string_view kManifestName = "manifest.json";
inline constexpr std::string_view kShardFilePrefix = "shard-";
// redis-cli --cluster backup uses these names.
inline constexpr std::string_view kRedisManifestName = "nodes.json";
inline constexpr std::string_view kRedisFilePrefix = "redis-node-";

inline constexpr std::size_t kMaxManifestBytes = std::size_t{4} << 20;
inline constexpr int kMaxManifestDepth = 16;

struct ShardFile {
  std::string name{};  // The file name, without a directory.
  SlotBitmap slots{};  // Only the file's keys in these slots belong to the backup.
  // The remaining fields are known only for Skein's own backups.
  std::string node{};
  std::optional<std::uint64_t> keys{};  // The number of unexpired keys in `slots` at the time of the backup.
  // The number of keys outside `slots`. This field is missing in backups from the first release of --backup,
  // which did not verify which node sent each file (see check_origins).
  std::optional<std::uint64_t> foreign_keys{};
  std::optional<std::uint64_t> bytes{};
  std::optional<std::uint64_t> crc32c{};

  bool operator==(const ShardFile&) const = default;
};
using Manifest = std::vector<ShardFile>;

[[nodiscard]] SlotBitmap every_slot();
[[nodiscard]] std::string name_of_shard_file(std::size_t shard);

[[nodiscard]] std::string encode_manifest(const Manifest& manifest, UnixMillis created);

// These parse manifest.json and nodes.json. The result has at least one file, each file has slots, and no
// name or slot occurs twice. The files need not cover all slots.
[[nodiscard]] Result<Manifest> parse_manifest(std::string_view text);
[[nodiscard]] Result<Manifest> parse_redis_manifest(std::string_view text);

}  // namespace skein::backup
