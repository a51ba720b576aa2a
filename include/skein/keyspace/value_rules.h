// Up to which sizes values are kept packed: the directives of these names, and what else the making of a
// value needs to know.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skein {

struct ValueRules {
  std::uint64_t hash_seed = 0;  // of tables inside values
  std::size_t hash_entries = 512;
  std::size_t hash_value = 64;
  std::size_t set_integers = 512;
  std::size_t set_entries = 128;
  std::size_t set_value = 64;
  std::size_t zset_entries = 128;
  std::size_t zset_value = 64;
  // Of one buffer of a long list.
  std::size_t list_bytes = 8192;
  std::size_t list_elements = SIZE_MAX;
  std::size_t list_plain_ends = 0;  // buffers; 0: no list is compressed
  // Of one listpack of a stream; 0 for no limit.
  std::size_t stream_bytes = 4096;
  std::size_t stream_entries = 100;
  std::size_t hll_sparse_bytes = 3000;
};

}  // namespace skein
