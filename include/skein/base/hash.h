// Hashing of keys, and of members of large values: XXH3 with a seed drawn at start, so that nobody outside
// can choose some that meet in one bucket.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein {

[[nodiscard]] std::uint64_t hash_key(std::string_view key, std::uint64_t seed);
// XXH3 without a seed: the same on every server (DIGEST).
[[nodiscard]] inline std::uint64_t digest_of_bytes(std::string_view bytes) { return hash_key(bytes, 0); }

}  // namespace skein
