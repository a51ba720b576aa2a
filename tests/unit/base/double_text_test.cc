#include <skein/base/double_text.h>

#include <array>
#include <bit>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/base/text.h>

namespace skein {
namespace {

std::string text_of(double value, DoubleFormat format) {
  std::array<char, kMaxDoubleText> buffer{};
  return std::string(format_double(buffer, value, format));
}

// The expected texts are replies of Redis 7.4.
TEST(DoubleText, TheShortFormatIsThatOfRedis74) {
  const auto cases =
      std::to_array<std::pair<double, const char*>>({{0.1, "0.1"},
                                                     {-0.0, "-0"},
                                                     {1e-5, "0.00001"},
                                                     {1e-7, "1e-7"},
                                                     {1e17, "100000000000000000"},
                                                     {1e21, "1e+21"},
                                                     {-std::numeric_limits<double>::infinity(), "-inf"},
                                                     {-std::numeric_limits<double>::quiet_NaN(), "nan"}});
  for (const auto& [value, text] : cases) EXPECT_EQ(text_of(value, DoubleFormat::kShort), text);
  EXPECT_EQ(text_of(1e17, DoubleFormat::kShortWithoutIntegers), "1e+17");
}

TEST(DoubleText, EveryFormatParsesBackToTheSameValue) {
  Random random{7};
  for (int i = 0; i < 20'000; ++i) {
    const auto value = std::bit_cast<double>(random.next());
    if (std::isnan(value)) continue;
    for (const auto format :
         {DoubleFormat::kSeventeenDigits, DoubleFormat::kShort, DoubleFormat::kShortWithoutIntegers})
      ASSERT_EQ(std::strtod(text_of(value, format).c_str(), nullptr), value);
  }
}

std::string printed_by_libc(const char* format, int precision, long double value) {
  std::array<char, 128> buffer{};
  std::snprintf(buffer.data(), buffer.size(), format, precision, value);
  return buffer.data();
}

std::string human_by_libc(long double value) {
  std::string text = printed_by_libc("%.*Lf", 17, value);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text == "-0" ? "0" : text;
}

// Returns short binary fractions, which cause ties, decimal fractions, and neighbors of powers of ten.
long double hard_to_round(Random& random) {
  const long double digits = random.next() >> random.below(64);
  const long double power = std::pow(10.0L, static_cast<int>(random.below(40)) - 20);
  const long double kinds[] = {std::ldexp(digits, -static_cast<int>(random.below(90))), digits * power,
                               power * (1 + 0x1p-54L * (static_cast<int>(random.below(17)) - 8))};
  const long double value = kinds[random.below(3)];
  return random.below(2) == 0 ? value : -value;
}

TEST(DoubleText, FormatsLikePrintf) {
  Random random{8};
  std::array<char, kMaxDoubleText> buffer{};
  for (int i = 0; i < 50'000; ++i) {
    const long double precise = hard_to_round(random);
    const auto value = static_cast<double>(precise);
    const int digits = 1 + i % 17;
    ASSERT_EQ(format_human_long_double(precise), human_by_libc(precise));
    ASSERT_EQ(text_of(value, DoubleFormat::kSeventeenDigits), printed_by_libc("%.*Lg", 17, value));
    ASSERT_EQ(format_significant(buffer, value, digits), printed_by_libc("%.*Lg", digits, value));
    if (std::fabs(value) >= 1e12) continue;
    ASSERT_EQ(format_fixed(buffer, value, digits), printed_by_libc("%.*Lf", digits, value));
    ASSERT_EQ(format_human_double(buffer, value), human_by_libc(value));
  }
}

TEST(DoubleText, ParsesLikeStrtod) {
  std::vector<std::string> texts{"-0",
                                 "0",
                                 "1.",
                                 ".5",
                                 "+1",
                                 "007",
                                 "0x1p3",
                                 "1e3",
                                 "-inf",
                                 "5e-324",
                                 "576460752303423488.03125",
                                 "576460752303423488.031250000000000001"};
  Random random{9};
  for (int i = 0; i < 50'000; ++i) {
    texts.push_back(printed_by_libc("%.*Lf", i % 21, hard_to_round(random)));
    texts.back().back() = static_cast<char>('0' + i % 10);
  }
  for (const std::string& text : texts) {
    ASSERT_EQ(parse_double(text), std::strtod(text.c_str(), nullptr)) << text;
    ASSERT_EQ(parse_long_double(text), std::strtold(text.c_str(), nullptr)) << text;
    ASSERT_EQ(std::signbit(*parse_long_double(text)), text[0] == '-') << text;
  }
  for (const char* text :
       {"", "-", ".", "--1", "1..", "1.-2", "1.2.3", " 1", "1 ", "1e", "nan", "1e9999", "1e-9999"})
    EXPECT_FALSE(parse_double(text) || parse_long_double(text)) << text;
}

TEST(IntegerText, RoundTripsAtEveryLength) {
  Random random{10};
  std::vector<std::int64_t> values{INT64_MIN, INT64_MAX};
  for (std::int64_t i = 0; i < 10'000; ++i) {
    const auto any = static_cast<std::int64_t>(random.next()) >> i % 64;
    values.insert(values.end(), {any, i * 10'001, i * 100'000'000, i * 100'000'000'000'000});
  }
  for (const std::int64_t value : values) {
    ASSERT_EQ(std::string_view(Digits(value)), std::to_string(value));
    ASSERT_EQ(parse_int64(Digits(value)), value);
  }
  for (const char* text : {"9223372036854775808", "-9223372036854775809", "18446744073709551617", "-", "+1"})
    EXPECT_FALSE(parse_int64(text)) << text;
}

}  // namespace
}  // namespace skein
