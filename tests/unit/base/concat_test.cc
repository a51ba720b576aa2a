#include <skein/base/concat.h>

#include <limits>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(Concat, FormatsLikeFmt) {
  EXPECT_EQ(concat({INT64_MIN, " ", UINT64_MAX, std::string_view(), " ", true}),
            "-9223372036854775808 18446744073709551615 1");
  for (const double value : {0.0, 0.125, 0.995, -1234.5678, std::numeric_limits<double>::lowest()}) {
    for (const std::size_t size : {0, 33, 575, 576, 577, 5000}) {
      const std::string text(size, 'x');
      EXPECT_EQ(concat({text, Decimals{value, 255}, text, text, Decimals{value, 2}}),
                fmt::format("{0}{1:.255f}{0}{0}{1:.2f}", text, value));
    }
  }
}

}  // namespace
}  // namespace skein
