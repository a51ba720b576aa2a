// Unaligned loads and stores of little-endian integers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>

namespace skein::packed {

template <typename T>
T load(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof value);
  return value;
}
template <typename T>
void store(char* at, T value) {
  std::memcpy(at, &value, sizeof value);
}

// Loads a signed integer of 1 to 8 bytes.
inline std::int64_t load_signed(const char* at, std::size_t width) {
  std::uint64_t bits = 0;
  std::memcpy(&bits, at, width);
  // Sign-extend the value to 64 bits.
  const auto unused = 64 - 8 * width;
  return static_cast<std::int64_t>(bits << unused) >> unused;
}

}  // namespace skein::packed
