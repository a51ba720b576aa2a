// The cursor of CLUSTERSCAN: "<fingerprint>-{<hash tag>}-<position>". The hash tag makes cluster clients send
// the cursor to the owner of its slot. In a slot that is moving key by key, ".<scanned source>" can follow
// the fingerprint.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/ids.h>

namespace skein {

struct ClusterCursor {
  std::uint64_t fingerprint = 0;  // Identifies the hash function for which `position` is valid.
  Slot slot{};
  std::uint64_t position = 0;
  // For a migrating slot, the fingerprint of the source node once its keys have been scanned. Otherwise 0.
  std::uint64_t scanned_source = 0;

  // Also accepts Valkey's cursors, whose fingerprint then counts as 0.
  [[nodiscard]] static std::optional<ClusterCursor> parse(std::string_view text);
  [[nodiscard]] std::string text() const;
  // The result is never 0, and does not reveal the seed.
  [[nodiscard]] static std::uint64_t fingerprint_of(std::uint64_t hash_seed);
};

// Returns the slot of all keys that match a glob pattern, if the pattern determines it.
[[nodiscard]] std::optional<Slot> slot_of_pattern(std::string_view pattern);

}  // namespace skein
