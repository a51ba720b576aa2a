#include <skein/stats/hot_keys.h>

#include <string>

#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(TopKeys, AKeyThatBecomesHotLateIsFoundInBoundedMemory) {
  TopKeys keys;
  for (int i = 0; i < 100'000; ++i) {
    keys.add("cold" + std::to_string(i), 10);
    if (i >= 90'000 && i % 100 == 0) keys.add("hot", 10);
    ASSERT_LE(keys.size(), TopKeys::kCapacity);
  }
  const auto heaviest = keys.heaviest(2);
  ASSERT_EQ(heaviest.size(), 2U);
  EXPECT_EQ(heaviest[0].first, "hot");
  EXPECT_EQ(heaviest[0].second, 1000U);
  EXPECT_EQ(heaviest[1].second, 10U);
}

TEST(TopKeys, ALongNameIsTruncated) {
  TopKeys keys;
  keys.add(std::string(1'000'000, 'k'), 1);
  EXPECT_EQ(keys.heaviest(1).at(0).first.size(), TopKeys::kMaxKeyBytes);
}

}  // namespace
}  // namespace skein
