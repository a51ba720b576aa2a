// The hash function for keys and collection members: XXH3 with a random seed chosen at startup, so that
// clients cannot craft collisions.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein {

[[nodiscard]] std::uint64_t hash_key(std::string_view key, std::uint64_t seed);
// Returns the unseeded XXH3 hash, which is the same on every server. The DIGEST command uses it.
[[nodiscard]] inline std::uint64_t digest_of_bytes(std::string_view bytes) { return hash_key(bytes, 0); }

}  // namespace skein
