// Accesses and edits a listpack or intset that is stored inline in an Entry, without leaving spare capacity.
#pragma once

#include <string_view>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed/listpack.h>

namespace skein {

// Returns the entry's inline value. The view is valid until the entry changes.
[[nodiscard]] inline std::string_view packed_bytes(const Entry& entry) {
  Entry::Scratch unused;
  return entry.bytes(unused);
}

// Applies `change` to the entry's listpack, keeping its encoding and TTL. Returns the entry, which may have
// been reallocated. `change` must not point into the entry.
[[nodiscard]] Entry* splice(Entry* entry, const packed::Splice& change);

// Inserts `count` encoded elements at offset `at` of the entry's listpack. If `entry` is null, creates an
// entry for `key` with only those elements.
[[nodiscard]] Entry* insert_elements(std::string_view key, Entry* entry, Encoding encoding, std::size_t at,
                                     std::string_view elements, std::size_t count);

// Returns whether strings of `bytes` bytes in total can be added without exceeding the maximum listpack size.
[[nodiscard]] inline bool listpack_can_grow(const Entry& entry, std::size_t bytes) {
  constexpr std::size_t kOverhead = 32;  // An upper bound for the element headers and backlens.
  return packed_bytes(entry).size() + bytes + kOverhead <= packed::kMaxListpackBytes;
}

}  // namespace skein
