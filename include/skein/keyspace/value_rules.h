// The settings that determine how values are encoded, such as hash-max-listpack-entries.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skein {

struct ValueRules {
  std::uint64_t hash_seed = 0;  // The seed for the hash tables inside large values.
  std::size_t hash_entries = 512;
  std::size_t hash_value = 64;
  std::size_t set_integers = 512;
  std::size_t set_entries = 128;
  std::size_t set_value = 64;
  std::size_t zset_entries = 128;
  std::size_t zset_value = 64;
  // The limits of one buffer of a long list (list-max-listpack-size).
  std::size_t list_bytes = 8192;
  std::size_t list_elements = SIZE_MAX;
  std::size_t list_compress_depth = 0;  // The value of list-compress-depth. 0 disables compression.
  // The values of stream-node-max-bytes and stream-node-max-entries. 0 means no limit.
  std::size_t stream_bytes = 4096;
  std::size_t stream_entries = 100;
  std::size_t hll_sparse_bytes = 3000;
};

}  // namespace skein
