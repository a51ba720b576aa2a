#include <skein/base/double_text.h>

#include <array>
#include <bit>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <string>

#include <gtest/gtest.h>

#include <skein/base/random.h>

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

}  // namespace
}  // namespace skein
