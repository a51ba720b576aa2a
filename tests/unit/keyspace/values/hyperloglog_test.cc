// That bytes are redis's to the last is compared with it (tests/integration/differential.py).
#include <skein/keyspace/values/hyperloglog.h>

#include <cmath>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace hyperloglog_test {

TEST(HyperLogLog, BothFormsSayTheSame) {
  std::string sparse = hll::make();
  std::string dense = hll::make();
  ASSERT_TRUE(hll::make_dense(dense));
  for (int i = 0; i < 30'000; ++i) {
    const auto update = hll::register_for(std::to_string(i));
    ASSERT_EQ(hll::raise(sparse, update, 3000), hll::raise(dense, update, 3000));
    ASSERT_TRUE(hll::is_valid(sparse));
    ASSERT_TRUE(!hll::is_sparse(sparse) || sparse.size() <= 3000);
  }
  EXPECT_FALSE(hll::is_sparse(sparse));
  hll::Registers one{};
  hll::Registers other{};
  ASSERT_TRUE(hll::merge(one, sparse) && hll::merge(other, dense));
  EXPECT_EQ(one, other);
  EXPECT_NEAR(static_cast<double>(hll::estimate(one)), 30'000, 30'000 * 0.03);
}

TEST(HyperLogLog, AMergeGivesTheBytesOfRaisingEachRegister) {
  Random random{9};
  for (int round = 0; round < 300; ++round) {
    // Few values in a narrow range of registers make many runs split and join.
    const std::size_t range = hll::kRegisters >> random.below(10);
    const std::size_t limit = 20 + random.below(1500);
    std::string merged = hll::make();
    std::string other = hll::make();
    for (std::uint64_t left = random.below(600); left > 0; --left) {
      const auto value = static_cast<std::uint8_t>(random.below(3000) == 0 ? 33 : 1 + random.below(2));
      (void)hll::raise(left % 2 == 0 ? merged : other, {random.below(range), value}, limit);
    }
    hll::Registers registers{};
    ASSERT_TRUE(hll::merge(registers, merged) && hll::merge(registers, other));
    std::string expected = merged;
    for (std::size_t i = 0; i < range; ++i) {
      if (registers[i] != 0) (void)hll::raise(expected, {i, registers[i]}, limit);
    }
    hll::invalidate_estimate(expected.data());
    hll::store_merged(merged, registers, false, limit);
    ASSERT_EQ(merged, expected) << round;
    ASSERT_EQ(hll::estimate(merged), hll::estimate(registers));
  }
}

TEST(HyperLogLog, AnEstimateHoldsUntilSomethingChanges) {
  std::string bytes = hll::make();
  EXPECT_EQ(hll::cached_estimate(bytes), 0U);
  const auto update = hll::register_for("a");
  EXPECT_EQ(hll::raise(bytes, update, 3000), hll::RaiseResult::kYes);
  EXPECT_EQ(hll::cached_estimate(bytes), std::nullopt);
  hll::cache_estimate(bytes.data(), 1);
  EXPECT_EQ(hll::raise(bytes, update, 3000), hll::RaiseResult::kNo);
  EXPECT_EQ(hll::cached_estimate(bytes), 1U);
}

TEST(HyperLogLog, DamageIsToldAndNeverReadPast) {
  Random random{8};
  std::string sound = hll::make();
  for (int i = 0; i < 300; ++i) (void)hll::raise(sound, hll::register_for(std::to_string(i)), 3000);
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = sound;
    for (std::uint64_t i = 0; i <= random.below(3); ++i)
      bytes[16 + random.below(bytes.size() - 16)] = static_cast<char>(random.below(256));
    if (random.below(2) == 0) bytes.resize(16 + random.below(bytes.size() - 15));
    ASSERT_TRUE(hll::is_valid(bytes));
    hll::Registers registers{};
    std::string copy = bytes;
    EXPECT_EQ(hll::merge(registers, bytes), hll::make_dense(copy));
    (void)hll::raise(bytes, {random.below(hll::kRegisters), static_cast<std::uint8_t>(1 + random.below(50))},
                     3000);
    (void)hll::describe_runs(bytes);
  }
  EXPECT_FALSE(hll::is_valid("HYLL"));
  EXPECT_FALSE(hll::is_valid(std::string("HYLL\0", 5) + std::string(11, '\0'))) << "registers are missing";
}

}  // namespace hyperloglog_test
}  // namespace skein
