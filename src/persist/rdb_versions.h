// The versions of RDB files and payloads that are read, and which family's numbers each goes by.
#pragma once

#include <cstdint>
#include <optional>

namespace skein::rdb {

// Redis and Valkey parted behind version 11. Since then each gives types from 22 on and opcodes below 244 a
// meaning of its own; in the versions that they share there are none of these.
enum class Lineage : std::uint8_t { kShared, kRedis, kValkey };

struct VersionSpan {
  int first;
  int last;
  [[nodiscard]] constexpr bool has(int version) const { return version >= first && version <= last; }
};
inline constexpr VersionSpan kSharedVersions{1, 11};
inline constexpr VersionSpan kRedisVersions{12, 17};   // Redis 7.4 to 8.12
inline constexpr VersionSpan kValkeyVersions{80, 81};  // Valkey 9.0 to 9.2

// Nothing for a version that is not read.
[[nodiscard]] constexpr std::optional<Lineage> lineage_of(int version) {
  if (kSharedVersions.has(version)) return Lineage::kShared;
  if (kRedisVersions.has(version)) return Lineage::kRedis;
  if (kValkeyVersions.has(version)) return Lineage::kValkey;
  return std::nullopt;
}

// Whether files of real servers of this version have been read: up to Redis 8.8 and Valkey 9.1. What later
// versions add is known from descriptions, so what cannot be read in them need not be damage.
[[nodiscard]] constexpr bool is_tried(int version) { return version <= 14 || version == 80; }

}  // namespace skein::rdb
