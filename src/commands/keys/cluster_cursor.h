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
  // If the slot is migrating and the scan has finished on the source node, this is that node's fingerprint.
  // Otherwise it is 0.
  std::uint64_t scanned_source = 0;

  // Parses a cursor, and returns nullopt if it is invalid. A cursor from Valkey is accepted with a
  // fingerprint of 0.
  [[nodiscard]] static std::optional<ClusterCursor> parse(std::string_view text);
  [[nodiscard]] std::string text() const;
  // Derives a cursor's fingerprint from the node's hash seed. The result is never 0, and does not reveal the
  // seed.
  [[nodiscard]] static std::uint64_t fingerprint_of(std::uint64_t hash_seed);
};

// If all keys that match the glob pattern must be in one slot, returns that slot. Otherwise returns nullopt.
[[nodiscard]] std::optional<Slot> slot_of_pattern(std::string_view pattern);

}  // namespace skein
