#include "rules/exemption_limits.h"

#include <gtest/gtest.h>

namespace skein::sim {

namespace {

// Each seed has 100 writes, and the exemption applies `times` in each of the `affected` seeds.
bool exceeds_limit(Exemption::Limit limit, int affected, int seeds, std::uint64_t times = 1) {
  ExemptionRates rates;
  for (int i = 0; i < seeds; ++i) {
    Tally seed;
    seed.events[static_cast<std::size_t>(EventKind::kWrite)] = 100;
    if (i < affected) seed.exemptions[{"example", limit}] = times;
    rates.add_seed(seed);
  }
  return !rates.exceeded().empty();
}

bool has_too_many_misses(std::uint64_t misses, std::uint64_t seeds) {
  testing::internal::CaptureStdout();
  MissRate rate;
  for (std::uint64_t seed = 0; seed < seeds; ++seed)
    rate.add_seed(seed, seed < misses ? std::optional<std::string>("example") : std::nullopt);
  EXPECT_TRUE(testing::internal::GetCapturedStdout().starts_with("Best-effort miss in seed 0: example\n"));
  return rate.is_exceeded();
}

TEST(MissRate, AllowsTenIn5000SeedsAndChanceInShortRuns) {
  EXPECT_FALSE(has_too_many_misses(10, 5000));
  EXPECT_TRUE(has_too_many_misses(11, 5000));
  EXPECT_FALSE(has_too_many_misses(20, 10'000));
  EXPECT_TRUE(has_too_many_misses(21, 10'000));
  EXPECT_FALSE(has_too_many_misses(1, 1));
  EXPECT_FALSE(has_too_many_misses(4, 200));
  EXPECT_TRUE(has_too_many_misses(8, 200));
}

TEST(ExemptionLimits, TheToleranceShrinksWithMoreSeeds) {
  EXPECT_FALSE(exceeds_limit({.seeds = 5}, 3, 3));
  EXPECT_TRUE(exceeds_limit({.seeds = 5}, 5, 5));
  EXPECT_FALSE(exceeds_limit({.seeds = 5}, 15, 150));
  EXPECT_TRUE(exceeds_limit({.seeds = 5}, 30, 150));
  EXPECT_FALSE(exceeds_limit({.seeds = 5}, 300, 5000));
  EXPECT_TRUE(exceeds_limit({.seeds = 5}, 350, 5000));
  EXPECT_FALSE(exceeds_limit({.seeds = 5}, 1, 5000));
}

TEST(ExemptionLimits, AnExemptionWithoutALimitMayNeverApply) { EXPECT_TRUE(exceeds_limit({}, 1, 5000)); }

TEST(ExemptionLimits, ACommonExemptionIsLimitedByItsShareOfWrites) {
  EXPECT_FALSE(exceeds_limit({.seeds = 90, .writes = 2}, 100, 150, 3));
  EXPECT_TRUE(exceeds_limit({.seeds = 90, .writes = 2}, 100, 150, 30));
}

}  // namespace

}  // namespace skein::sim
