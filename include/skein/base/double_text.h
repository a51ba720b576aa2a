// Formats doubles for replies, in the ways that different Redis versions do.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace skein {

enum class DoubleFormat : std::uint8_t {
  kSeventeenDigits,  // printf's "%.17g", as in Redis 7.0: 0.10000000000000001.
  kShort,            // Few digits that still parse to the same value, as in Redis 7.2 and later: 0.1.
  // Like kShort, but a large integer may be rounded or get an exponent: 1e+17.
  kShortWithoutIntegers,
};

inline constexpr std::size_t kMaxDoubleText = 32;

// Writes `value` into `buffer`, and returns the part that was used.
[[nodiscard]] std::string_view format_double(std::span<char, kMaxDoubleText> buffer, double value,
                                             DoubleFormat format);

}  // namespace skein
