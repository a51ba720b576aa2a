// SCAN cursor arithmetic for a hash table that may be resized between calls.
//
// As in Redis, the cursor is incremented with its bits reversed, so no bucket is skipped when the table's
// size changes to another power of two. `mask` is the table size minus one.
#pragma once

#include <cstdint>

namespace skein {

[[nodiscard]] constexpr std::uint64_t reverse_bits(std::uint64_t v) {
  v = __builtin_bswap64(v);
  v = ((v >> 4) & 0x0f0f0f0f0f0f0f0f) | ((v & 0x0f0f0f0f0f0f0f0f) << 4);
  v = ((v >> 2) & 0x3333333333333333) | ((v & 0x3333333333333333) << 2);
  return ((v >> 1) & 0x5555555555555555) | ((v & 0x5555555555555555) << 1);
}

// Returns the next cursor, or 0 when all buckets have been visited.
[[nodiscard]] constexpr std::uint64_t next_scan_cursor(std::uint64_t cursor, std::uint64_t mask) {
  return reverse_bits(reverse_bits(cursor | ~mask) + 1);
}

}  // namespace skein
