#include <skein/base/double_text.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <limits>

#include <nlohmann/detail/conversions/to_chars.hpp>

#include <skein/base/text.h>

namespace skein {

namespace {

// The size of Redis's buffer for a number. It rejects longer texts.
constexpr std::size_t kMaxFloatText = 5 * 1024;
constexpr int kHumanDecimals = 17;

constexpr auto kPowersOfTen = [] {
  std::array<std::int64_t, 19> powers{1};
  for (std::size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

// `value` must be in the range of int64_t.
bool is_integral_double(double value) {
  return static_cast<double>(static_cast<std::int64_t>(value)) == value;
}

// Writes `value` like "%.<decimals>f" and returns the end. Its magnitude must be below 2^62, and `decimals`
// from 1 to 18.
//
// The fraction is converted to a 126-bit integer without rounding, so multiplying it by a power of ten gives
// the exact digits and remainder. Returns null if the fraction has further bits that could matter, which
// requires more than 64 bits of precision.
template <typename Float>
char* write_fixed_point(char* out, Float value, int decimals) {
  if (std::signbit(value)) *out++ = '-';
  value = std::fabs(value);
  const auto take_limb = [&] {
    const auto limb = static_cast<std::int64_t>(value);
    value = (value - static_cast<Float>(limb)) * Float{0x1p63};
    return static_cast<std::uint64_t>(limb);
  };
  const std::uint64_t whole = take_limb();
  const auto power = static_cast<std::uint64_t>(kPowersOfTen[decimals]);
  const __uint128_t upper = __uint128_t{take_limb()} * power;
  const __uint128_t lower = value == 0 ? 0 : __uint128_t{take_limb()} * power;
  if (std::numeric_limits<Float>::digits > 64 && value != 0) return nullptr;
  const __uint128_t scaled = upper + (lower >> 63);
  // Round to the nearest digit, and on an exact tie to the even one.
  const unsigned tie_rounds_up =
      (static_cast<unsigned>(scaled >> 63) & 1) | (static_cast<std::uint64_t>(lower) << 1 != 0 ? 1 : 0);
  const auto digits =
      static_cast<std::uint64_t>((scaled + (std::uint64_t{1} << 62) - 1 + tie_rounds_up) >> 63);
  out += write_int64(out, static_cast<std::int64_t>(whole + (digits == power ? 1 : 0)));
  // Adding the power keeps the leading zeros. The point replaces the extra digit.
  const std::size_t size = write_int64(out, static_cast<std::int64_t>(power + digits));
  *out = '.';
  return out + size;
}

// `text` must have a decimal point, or not be finite.
inline std::string_view trim_decimals(std::string_view text) {
  while (text.ends_with("0000")) text.remove_suffix(4);
  while (text.back() == '0') text.remove_suffix(1);
  if (text.back() == '.') text.remove_suffix(1);
  return text == "-0" ? "0" : text;
}

template <typename Float>
std::optional<Float> parse_with_libc(std::string_view text, Float (*convert)(const char*, char**)) {
  std::array<char, kMaxFloatText> buffer;
  if (text.empty() || text.size() >= buffer.size() || std::isspace(static_cast<unsigned char>(text[0])) != 0)
    return std::nullopt;
  buffer[text.copy(buffer.data(), text.size())] = '\0';
  char* end = nullptr;
  errno = 0;
  const Float value = convert(buffer.data(), &end);
  if (end != buffer.data() + text.size() || std::isnan(value)) return std::nullopt;
  if (errno == ERANGE && (std::isinf(value) || value == 0)) return std::nullopt;
  return value;
}

// Parses up to 18 digits on each side of an optional point. Returns -1 for any other text. The result is
// rounded only once, so it equals that of strtold.
long double parse_plain_decimal(std::string_view text) {
  constexpr int kPrecision = std::numeric_limits<long double>::digits;
  const std::string_view front = take_until('.', text);
  if (front.size() >= kPowersOfTen.size() || text.size() >= kPowersOfTen.size()) return -1;
  const auto whole = parse_uint64(front);
  const auto fraction = text.empty() ? 0 : parse_uint64(text);
  if (!whole || !fraction) return -1;
  const auto power = static_cast<std::uint64_t>(kPowersOfTen[text.size()]);
  __uint128_t digits = __uint128_t{*whole} * power + *fraction;
  if (digits >> kPrecision == 0) return static_cast<long double>(digits) / static_cast<long double>(power);
  if (kPrecision != 64) return -1;
  // The quotient has at least 67 bits, so its lowest bit can stand for the remainder when it is rounded.
  const int shift = std::countl_zero(static_cast<std::uint64_t>(digits >> 64));
  digits <<= shift;
  const __uint128_t quotient = digits / power;
  return static_cast<long double>(quotient | (quotient * power != digits ? 1 : 0)) /
         static_cast<long double>(std::uint64_t{1} << shift);
}

// Formats `value` with the same digits as Redis, which uses the Grisu2 algorithm. This calls nlohmann::json's
// Grisu2, because std::to_chars gives different digits for about one double in a thousand.
char* write_short_double(char* out, char* end, double value, double largest_integer) {
  if (std::signbit(value)) *out++ = '-';
  value = std::fabs(value);
  if (value <= largest_integer && is_integral_double(value))
    return out + write_int64(out, static_cast<std::int64_t>(value));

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
  return format_significant(buffer, value, 17);
}

std::string_view format_significant(std::span<char, kMaxDoubleText> buffer, double value, int digits) {
  char* const begin = buffer.data();
  const double magnitude = std::fabs(value);
  const bool is_plus_zero = std::bit_cast<std::uint64_t>(value) == 0;
  if ((magnitude >= 0.01 || is_plus_zero) && magnitude < static_cast<double>(kPowersOfTen[digits])) {
    if (is_integral_double(value)) return {begin, write_int64(begin, static_cast<std::int64_t>(value))};
    int decimals = digits + (magnitude < 0.1 ? 1 : 0);
    for (std::size_t i = 0; static_cast<std::int64_t>(magnitude) >= kPowersOfTen[i]; ++i) --decimals;
    if (decimals > 0) return trim_decimals({begin, write_fixed_point(begin, value, decimals)});
  }
  return {begin, std::to_chars(begin, begin + buffer.size(), value, std::chars_format::general, digits).ptr};
}

std::string_view format_fixed(std::span<char, kMaxDoubleText> buffer, double value, int decimals) {
  return {buffer.data(), write_fixed_point(buffer.data(), value, decimals)};
}

std::string_view format_human_double(std::span<char, kMaxDoubleText> buffer, double value) {
  return trim_decimals(format_fixed(buffer, value, kHumanDecimals));
}

std::string format_human_long_double(long double value) {
  std::array<char, kMaxFloatText> buffer;
  char* end = std::fabs(value) < 0x1p62L ? write_fixed_point(buffer.data(), value, kHumanDecimals) : nullptr;
  if (end == nullptr) {
    const int size = std::snprintf(buffer.data(), buffer.size(), "%.*Lf", kHumanDecimals, value);
    if (size <= 0 || size >= std::ssize(buffer)) return {};
    end = buffer.data() + size;
  }
  return std::string(trim_decimals({buffer.data(), end}));
}

std::optional<double> parse_double(std::string_view text) {
  // from_chars rounds like strtod and is much faster, but does not accept hexadecimal or a plus sign.
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error == std::errc{} && end == text.data() + text.size() && text.size() < kMaxFloatText &&
      (std::fabs(value) > 0 || text == "0"))
    return value;
  return parse_with_libc<double>(text, std::strtod);
}

std::optional<long double> parse_long_double(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  const long double magnitude = parse_plain_decimal(text.substr(is_negative ? 1 : 0));
  if (magnitude >= 0) return is_negative ? -magnitude : magnitude;
  return parse_with_libc<long double>(text, std::strtold);
}

}  // namespace skein
