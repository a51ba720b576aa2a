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
