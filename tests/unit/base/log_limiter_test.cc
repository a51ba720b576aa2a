#include <skein/base/log_limiter.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

constexpr MonoTime kFirstLine{seconds{1000}};

TEST(LogLimiter, AllowsOneLinePerSecondAndCountsTheRest) {
  LogLimiter limiter;
  EXPECT_EQ(limiter.next(kFirstLine), 0U);
  for (int i = 1; i < 1000; ++i) EXPECT_EQ(limiter.next(kFirstLine + milliseconds{i}), std::nullopt);
  EXPECT_EQ(limiter.next(kFirstLine + seconds{1}), 999U);
  EXPECT_EQ(limiter.next(kFirstLine + seconds{2}), 0U);
}

TEST(LogLimiter, AllowsABurstAfterAQuietPeriod) {
  LogLimiter limiter;
  int lines = 0;
  for (int i = 0; i < 100; ++i) lines += limiter.next(kFirstLine, 8) ? 1 : 0;
  EXPECT_EQ(lines, 8);
  for (int i = 0; i <= 10'000; ++i) lines += limiter.next(kFirstLine + milliseconds{i}, 8) ? 1 : 0;
  EXPECT_EQ(lines, 8 + 10);
}

TEST(LogLimiter, ReportsSuppressedLinesOnceAfterTheyStop) {
  LogLimiter limiter;
  for (int i = 0; i < 10; ++i) limiter.next(kFirstLine);
  EXPECT_EQ(limiter.take_suppressed(kFirstLine + milliseconds{900}), 0U);
  EXPECT_EQ(limiter.take_suppressed(kFirstLine + milliseconds{1100}), 9U);
  EXPECT_EQ(limiter.take_suppressed(kFirstLine + seconds{10}), 0U);
  EXPECT_EQ(limiter.next(kFirstLine + seconds{10}), 0U);
}

TEST(LogLimiter, ResetAllowsALineAndKeepsTheInterval) {
  LogLimiter limiter(seconds{60});
  EXPECT_TRUE(limiter.next(kFirstLine));
  limiter.reset();
  EXPECT_TRUE(limiter.next(kFirstLine));
  EXPECT_FALSE(limiter.next(kFirstLine + seconds{59}));
  EXPECT_TRUE(limiter.next(kFirstLine + seconds{60}));
}

}  // namespace
}  // namespace skein
