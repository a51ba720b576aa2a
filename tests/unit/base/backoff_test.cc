#include <skein/base/backoff.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(Backoff, DoublesUpToTheLimitAndStaysThere) {
  const MonoTime now{seconds{1000}};
  Backoff backoff(seconds{5}, seconds{60});
  EXPECT_EQ(backoff.retry_at(), MonoTime{});
  for (const int delay : {5, 10, 20, 40, 60}) {
    EXPECT_EQ(backoff.on_failure(now).count(), delay);
    EXPECT_EQ(backoff.retry_at(), now + seconds{delay});
  }
  for (int i = 0; i < 100; ++i) EXPECT_EQ(backoff.on_failure(now).count(), 60);
}

TEST(Backoff, ResetAllowsARetryAndRestoresTheFirstDelay) {
  const MonoTime now{seconds{1000}};
  Backoff backoff(seconds{5}, seconds{60});
  backoff.on_failure(now);
  backoff.reset();
  EXPECT_EQ(backoff.retry_at(), MonoTime{});
  EXPECT_EQ(backoff.on_failure(now).count(), 5);
}

}  // namespace
}  // namespace skein
