// A seal lets a restarted member of an in-sync set prove that a dataset has every acknowledged write.
// See src/cluster/node/sync/README.md#the-seal.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/base/data_version.h>
#include <skein/base/result.h>
#include <skein/cluster/node/shard_record/record.h>

namespace skein::insync {

// States that `incarnation` has acknowledged no write beyond `version`, as a primary or as a replica.
struct Seal {
  Incarnation incarnation = 0;
  DataVersion version;

  friend bool operator==(const Seal&, const Seal&) = default;
};

// Returns nullopt if the position's replication ID has no generation.
[[nodiscard]] std::optional<DataVersion> version_to_seal(const DataStamp& position);

// The seal file is one disk sector, which is overwritten in place.
inline constexpr std::size_t kSealFileSize = 512;
[[nodiscard]] std::string encode_seal_file(const std::optional<Seal>& seal);
// Returns nullopt for an empty or erased file, and an error for a corrupt one.
[[nodiscard]] Result<std::optional<Seal>> parse_seal_file(std::string_view bytes);

}  // namespace skein::insync
