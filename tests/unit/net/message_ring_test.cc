#include "message_ring.h"

#include <string>
#include <thread>

#include <gtest/gtest.h>

namespace skein {
namespace {

enum class TestKind : std::uint8_t { kText = 1 };

class Rings : public testing::Test {
 protected:
  static constexpr std::size_t kCapacity = 256;

  static std::string text_of(std::uint32_t number) {
    return std::string(number % 17, static_cast<char>('a' + number % 26));
  }
  bool add(std::uint32_t number) {
    const std::string text = text_of(number);
    char* const bytes = ring_.add(number, TestKind::kText, text.size());
    if (bytes != nullptr) text.copy(bytes, text.size());
    return bytes != nullptr;
  }

  Doorbell producer_;
  Doorbell consumer_;
  MessageRing<TestKind> ring_{kCapacity, producer_, consumer_};
};

TEST_F(Rings, AMessageIsInvisibleUntilItIsPublished) {
  ASSERT_TRUE(add(5));
  EXPECT_FALSE(ring_.next());
  ring_.publish();
  EXPECT_EQ(ring_.next()->bytes, text_of(5));
  EXPECT_FALSE(ring_.next());
}

TEST_F(Rings, SpaceIsReusedOnlyAfterItIsReleased) {
  std::uint32_t count = 0;
  while (add(8)) ++count;
  EXPECT_EQ(count, kCapacity / 16);
  ring_.publish();
  ASSERT_TRUE(ring_.next());
  EXPECT_FALSE(add(8));
  ring_.release();
  EXPECT_TRUE(add(8));
}

// Both threads sleep whenever they can, so a lost wake-up makes this test hang. The deep tests also run it
// under ThreadSanitizer with a relaxed store planted in publish().
TEST_F(Rings, MessagesArriveInOrderBetweenThreadsThatSleep) {
  constexpr std::uint32_t kMessages = 20'000;
  std::thread producer([&] {
    for (std::uint32_t number = 0; number < kMessages; ++number) {
      while (!add(number)) {
        producer_.arm();
        ring_.request_room();
        if (!ring_.has_room(text_of(number).size())) producer_.wait();
      }
      ring_.publish();
    }
  });
  std::uint32_t correct = 0;
  for (std::uint32_t number = 0; number < kMessages;) {
    if (const auto message = ring_.next()) {
      correct += message->connection == number && message->bytes == text_of(number) ? 1 : 0;
      ++number;
      continue;
    }
    ring_.release();
    consumer_.arm();
    if (!ring_.has_messages()) consumer_.wait();
  }
  producer.join();
  EXPECT_EQ(correct, kMessages);
}

}  // namespace
}  // namespace skein
