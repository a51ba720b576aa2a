#include <skein/keyspace/table/bucket.h>

#include <array>
#include <map>

#include <skein/base/memory.h>

namespace skein {
namespace {

using BucketContent = std::multimap<std::uint8_t, std::uintptr_t>;

BucketContent content(const Bucket& head) {
  BucketContent found;
  for (const Bucket* bucket = &head; bucket != nullptr;
       bucket = bucket->chained() ? bucket->next() : nullptr) {
    for (unsigned places = bucket->in_use(); places != 0; places &= places - 1) {
      const int i = std::countr_zero(places);
      EXPECT_NE(bucket->matches(bucket->tag(i)) & (1U << i), 0U);
      found.emplace(bucket->tag(i), bucket->slot(i));
    }
  }
  return found;
}

TEST(Bucket, AChainHoldsWhatWasPutInAtEveryLength) {
  alignas(kCacheLine) Bucket head;
  head.clear();
  BucketContent expected;
  for (std::uintptr_t i = 1; i <= 60; ++i) {
    const auto tag = static_cast<std::uint8_t>(i * 37);
    head.put(tag, i * 16);
    expected.emplace(tag, i * 16);
    ASSERT_EQ(content(head), expected);
  }
  BucketContent drained;
  head.drain([&](std::uint8_t tag, std::uintptr_t slot) { drained.emplace(tag, slot); });
  EXPECT_EQ(drained, expected);
  EXPECT_EQ(content(head), BucketContent{});
}

TEST(Bucket, MatchingIsExactForEveryTagWithAndWithoutSse) {
  for (unsigned first = 1; first <= 255; ++first) {
    alignas(kCacheLine) Bucket head;
    head.clear();
    for (unsigned i = 0; i < Bucket::kSlots; ++i)
      head.put(static_cast<std::uint8_t>(1 + (first + i / 2) % 255), 0xffff'ffff'fff0);
    head.erase(static_cast<int>(first % Bucket::kSlots));
    for (unsigned tag = 0; tag <= 255; ++tag) {
      unsigned expected = 0;
      for (int i = 0; i < Bucket::kSlots; ++i) expected |= head.tag(i) == tag ? 1U << i : 0U;
      ASSERT_EQ(head.matches(static_cast<std::uint8_t>(tag)), expected);
      ASSERT_EQ(head.matches_portably(static_cast<std::uint8_t>(tag)), expected);
    }
  }
}

TEST(Bucket, KeepsAll48BitsOfAPointerAndRefusesMore) {
  alignas(kCacheLine) Bucket head;
  head.clear();
  head.put(1, 0xffff'ffff'ffff);
  head.put(2, 0);
  EXPECT_EQ(content(head), (BucketContent{{1, 0xffff'ffff'ffff}, {2, 0}}));
  EXPECT_DEATH(head.put(3, std::uintptr_t{1} << 48), "48");
}

// Full buckets are common and have little behind them: half a line is most often enough.
TEST(Bucket, WhatIsBehindIsNoLargerThanItNeedsToBe) {
  if (allocator_name() == "libc") GTEST_SKIP() << "other size classes";
  count_this_thread();
  alignas(kCacheLine) Bucket head;
  head.clear();
  const auto before = allocated_bytes();
  std::array<std::size_t, 20> taken{};
  for (std::size_t i = 1; i < taken.size(); ++i) {
    head.put(1, i * 16);
    taken[i] = allocated_bytes() - before;
  }
  EXPECT_EQ(taken, (std::array<std::size_t, 20>{0,  0,  0,  0,  0,  0,  0,  0,  0,  0,
                                                32, 32, 64, 64, 64, 64, 64, 64, 96, 96}));
  for (std::size_t i = taken.size() - 1; i > 10; --i) {
    head.erase_from_chain(head, 0);
    EXPECT_EQ(allocated_bytes() - before, taken[i - 1]);
  }
  head.free_chain();
  EXPECT_EQ(allocated_bytes(), before);
}

}  // namespace
}  // namespace skein
