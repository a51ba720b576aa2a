// SCAN cursor arithmetic for a hash table that may be resized between calls.
//
// As in Redis, the cursor is incremented with its bits reversed, so no bucket is skipped when the table's
// size changes to another power of two. `mask` is the table size minus one.
#pragma once

#include <bit>
#include <cstdint>

namespace skein {

// Returns the next cursor, or 0 when all buckets have been visited.
[[nodiscard]] constexpr std::uint64_t next_scan_cursor(std::uint64_t cursor, std::uint64_t mask) {
  // Set the highest zero bit, and clear the ones above it.
  const std::uint64_t bit = std::bit_floor(~cursor & mask);
  return bit == 0 ? 0 : (cursor & (bit - 1)) | bit;
}

}  // namespace skein
