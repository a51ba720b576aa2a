// Copies short strings without a call to memcpy, which would cost more than the copy.
#pragma once

#include <cstring>
#include <string_view>

namespace skein {

// Copies `bytes`, which may have any size, to `to`. Touches no byte outside the two ranges.
[[gnu::always_inline]] inline void copy_short(char* to, std::string_view bytes) {
  const char* const from = bytes.data();
  const std::size_t size = bytes.size();
  const auto copy_both_ends = [=](std::size_t width) __attribute__((always_inline)) {
    std::memcpy(to, from, width);
    std::memcpy(to + size - width, from + size - width, width);
  };
  if (size > 32) {
    std::memcpy(to, from, size);
  } else if (size >= 8) {
    size > 16 ? copy_both_ends(16) : copy_both_ends(8);
  } else if (size >= 4) {
    copy_both_ends(4);
  } else if (size > 0) {
    to[size / 2] = from[size / 2];
    copy_both_ends(1);
  }
}

}  // namespace skein
