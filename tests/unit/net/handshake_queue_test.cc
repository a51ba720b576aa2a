#include <skein/net/handshake_queue.h>

#include <gtest/gtest.h>

namespace skein::queue_test {
namespace {

using namespace std::chrono_literals;
using Number = HandshakeQueue::Number;

constexpr MonoTime kStart{1h};

void greet(HandshakeQueue& queue, Number number, MonoTime now) {
  queue.add(number, now);
  queue.on_hello(number, now);
}

TEST(HandshakeQueue, InOrderUntilThereIsACrowd) {
  HandshakeQueue queue;
  for (Number number = 1; number <= 3; ++number) greet(queue, number, kStart);
  EXPECT_EQ(queue.idle_time(kStart), 0ms);
  EXPECT_EQ(queue.choose_hello(kStart + 1ms), 1U);
  EXPECT_EQ(queue.choose_hello(kStart + HandshakeQueue::kOverloadedAfter), 3U);
}

TEST(HandshakeQueue, NobodyWaitsForEverOrWithoutBound) {
  HandshakeQueue queue;
  EXPECT_FALSE(queue.idle_time(kStart));
  queue.add(1, kStart);
  queue.add(2, kStart + 1s);
  EXPECT_EQ(queue.idle_time(kStart + 4s), 6s);
  EXPECT_FALSE(queue.choose_expired(kStart + 9s));
  EXPECT_EQ(queue.choose_expired(kStart + 10s), 1U);
  EXPECT_FALSE(queue.choose_evicted(3));
  EXPECT_EQ(queue.choose_evicted(2), 1U);
}

TEST(HandshakeQueue, ThoseThatDoNotFinishMakeRoomOnlyWhenItIsNeeded) {
  HandshakeQueue queue;
  for (Number number = 1; number <= HandshakeQueue::kMaxStarted; ++number) {
    queue.add(number, kStart);
    queue.on_begun(number, kStart);
  }
  EXPECT_FALSE(queue.choose_expired(kStart + 2s));
  greet(queue, 9999, kStart);
  EXPECT_FALSE(queue.choose_hello(kStart));
  EXPECT_EQ(queue.idle_time(kStart), 1s);
  EXPECT_EQ(queue.choose_expired(kStart + 1s), 1U);
  queue.remove(1);
  EXPECT_EQ(queue.choose_hello(kStart + 1s), 9999U);
}

}  // namespace
}  // namespace skein::queue_test
