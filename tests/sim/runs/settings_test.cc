#include <fmt/format.h>
#include <gtest/gtest.h>

#include "runs/settings_run.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kSettingsSeedsInCi = 20;
#else
constexpr std::uint64_t kSettingsSeedsInCi = 100;
#endif

TEST(SettingsSeeds, NodesConvergeAndLoseNoChange) {
  SettingsTotals totals;
  const auto sum = run_seeds(kSettingsSeedsInCi, [&](Seed seed) { return run_settings_seed(seed, totals); });
  fmt::print("{} changes confirmed, {} NOQUORUM, {} UNCERTAIN; {} seeds with a TAKEOVER\n", totals.confirmed,
             totals.no_quorum, totals.uncertain, totals.seeds_with_takeover);
  if (!sum) return;
  EXPECT_GE(totals.confirmed, 5 * sum->seeds);
  EXPECT_GE(totals.no_quorum, sum->seeds / 4);
  EXPECT_GE(totals.uncertain, sum->seeds / 100);
  EXPECT_LE(totals.seeds_with_takeover, 3 + sum->seeds / 4);
  EXPECT_GE(sum->count(FaultKind::kBlankDisk), sum->seeds / 4);
}

TEST(SettingsScenarios, EachEndsWithOneRecord) {
  for (const SettingsScenario& scenario : settings_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

}  // namespace

}  // namespace skein::sim
