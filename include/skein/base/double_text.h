// Parses and formats floating-point numbers exactly as Redis does. Numbers of common magnitudes use integer
// arithmetic, and the others the standard library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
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

// Formats like printf's "%.<digits>g", for 1 to 17 digits.
[[nodiscard]] std::string_view format_significant(std::span<char, kMaxDoubleText> buffer, double value,
                                                  int digits);
// Formats like printf's "%.<decimals>f", for 1 to 17 decimals. The magnitude of `value` must be below 1e12.
[[nodiscard]] std::string_view format_fixed(std::span<char, kMaxDoubleText> buffer, double value,
                                            int decimals);

// Formats with 17 decimals and removes trailing zeros, as INCRBYFLOAT and GEOPOS do.
[[nodiscard]] std::string format_human_long_double(long double value);
// The magnitude of `value` must be below 1e12.
[[nodiscard]] std::string_view format_human_double(std::span<char, kMaxDoubleText> buffer, double value);

// These parse the whole text like strtod and strtold. They reject leading whitespace, NaN, overflow, and
// underflow to zero.
[[nodiscard]] std::optional<double> parse_double(std::string_view text);
[[nodiscard]] std::optional<long double> parse_long_double(std::string_view text);

}  // namespace skein
