#include "keyspace/active_defrag.h"

#include <gtest/gtest.h>

#include <skein/config/config.h>

namespace skein {
namespace {

constexpr Fragmentation with_waste(std::uint64_t allocated_mib, std::uint64_t wasted_mib) {
  return {allocated_mib << 20, wasted_mib << 20};
}

TEST(DefragEffort, RisesFromTheLowerToTheUpperThreshold) {
  const Config defaults;
  EXPECT_EQ(choose_defrag_effort(defaults.settings(), with_waste(2000, 199), false), 0);
  EXPECT_EQ(choose_defrag_effort(defaults.settings(), with_waste(2000, 200), false), 1);
  EXPECT_EQ(choose_defrag_effort(defaults.settings(), with_waste(2000, 1100), false), 13);
  EXPECT_EQ(choose_defrag_effort(defaults.settings(), with_waste(2000, 9000), false), 25);
}

TEST(DefragEffort, IgnoreBytesKeepsItFromStartingButNotFromContinuing) {
  const Config defaults;
  EXPECT_EQ(choose_defrag_effort(defaults.settings(), with_waste(50, 99), false), 0);
  EXPECT_EQ(choose_defrag_effort(defaults.settings(), with_waste(50, 99), true), 25);
}

TEST(DefragEffort, InvertedSettingsGiveAValidPercentage) {
  Config config;
  ASSERT_TRUE(config.set("active-defrag-cycle-min", "80"));
  EXPECT_EQ(choose_defrag_effort(config.settings(), with_waste(2000, 300), false), 25);
  for (const std::string_view upper : {"10", "0"}) {
    ASSERT_TRUE(config.set("active-defrag-threshold-upper", upper));
    EXPECT_EQ(choose_defrag_effort(config.settings(), with_waste(2000, 200), false), 25);
  }
}

TEST(DefragSuggestion, NeedsMuchWasteAndTheSettingOff) {
  Config config;
  EXPECT_TRUE(should_suggest_defrag(config.settings(), with_waste(250, 100)));
  EXPECT_FALSE(should_suggest_defrag(config.settings(), with_waste(10, 99)));
  EXPECT_FALSE(should_suggest_defrag(config.settings(), with_waste(1000, 300)));
  ASSERT_TRUE(config.set("activedefrag", "yes"));
  EXPECT_FALSE(should_suggest_defrag(config.settings(), with_waste(250, 100)));
}

}  // namespace
}  // namespace skein
