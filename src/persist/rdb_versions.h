// The RDB versions that Skein reads, and whether each uses Redis's or Valkey's type numbers.
#pragma once

#include <cstdint>
#include <optional>

namespace skein::rdb {

// Redis and Valkey diverged after RDB version 11. In later versions, types from 22 up and opcodes below 244
// mean different things in each. The shared versions do not use those numbers.
enum class Lineage : std::uint8_t { kShared, kRedis, kValkey };

struct VersionSpan {
  int first;
  int last;
  [[nodiscard]] constexpr bool has(int version) const { return version >= first && version <= last; }
};
inline constexpr VersionSpan kSharedVersions{1, 11};
inline constexpr VersionSpan kRedisVersions{12, 17};   // Redis 7.4 to 8.12
inline constexpr VersionSpan kValkeyVersions{80, 81};  // Valkey 9.0 to 9.2

// Returns nullopt for an unsupported version.
[[nodiscard]] constexpr std::optional<Lineage> lineage_of(int version) {
  if (kSharedVersions.has(version)) return Lineage::kShared;
  if (kRedisVersions.has(version)) return Lineage::kRedis;
  if (kValkeyVersions.has(version)) return Lineage::kValkey;
  return std::nullopt;
}

// Returns whether this RDB version was tested with files from real servers (up to Redis 8.8 and Valkey 9.1).
// Later versions are implemented from descriptions, so a parse error in them may not mean corruption.
[[nodiscard]] constexpr bool is_tested(int version) { return version <= 14 || version == 80; }

}  // namespace skein::rdb
