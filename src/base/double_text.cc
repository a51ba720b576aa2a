#include <skein/base/double_text.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include <nlohmann/detail/conversions/to_chars.hpp>

namespace skein {

namespace {

// Formats `value` with the same digits as Redis, which uses the Grisu2 algorithm. This calls nlohmann::json's
// Grisu2, because std::to_chars gives different digits for about one double in a thousand.
char* write_short_double(char* out, char* end, double value, double largest_integer) {
  if (std::signbit(value)) *out++ = '-';
  value = std::fabs(value);
  if (value <= largest_integer && value == std::trunc(value))
    return std::to_chars(out, end, static_cast<std::int64_t>(value)).ptr;

  // The value is `digits` times ten to the power of `scale`.
  std::array<char, kMaxDoubleText> digits{};
  int count = 0;
  int scale = 0;
  nlohmann::detail::dtoa_impl::grisu2(digits.data(), count, scale, value);
  const int exponent = count + scale - 1;
  const auto copy = [&](int from, int to) { out = std::copy(digits.data() + from, digits.data() + to, out); };
  const auto zeros = [&](int number) { out = std::fill_n(out, number, '0'); };
  if (scale >= 0 && scale <= 7) {
    copy(0, count);
    zeros(scale);
  } else if (scale < 0 && (scale > -7 || std::abs(exponent) < 4)) {
    exponent >= 0 ? copy(0, exponent + 1) : zeros(1);
    *out++ = '.';
    zeros(std::max(-exponent - 1, 0));
    copy(std::max(exponent + 1, 0), count);
  } else {
    copy(0, 1);
    if (count > 1) *out++ = '.';
    copy(1, count);
    *out++ = 'e';
    *out++ = exponent < 0 ? '-' : '+';
    out = std::to_chars(out, end, std::abs(exponent)).ptr;
  }
  return out;
}

}  // namespace

std::string_view format_double(std::span<char, kMaxDoubleText> buffer, double value, DoubleFormat format) {
  char* const begin = buffer.data();
  char* const end = begin + buffer.size();
  const bool is_short = format != DoubleFormat::kSeventeenDigits;
  if (is_short && std::isnan(value)) return "nan";
  if (is_short && std::isfinite(value))
    return {begin, write_short_double(begin, end, value, format == DoubleFormat::kShort ? 0x1p62 : 0)};
  return {begin, std::to_chars(begin, end, value, std::chars_format::general, 17).ptr};
}

}  // namespace skein
