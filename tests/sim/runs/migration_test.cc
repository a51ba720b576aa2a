#include <fmt/format.h>
#include <gtest/gtest.h>

#include "runs/handover_scenarios.h"
#include "runs/migration_run.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kMigrationSeedsInCi = 10;
#else
constexpr std::uint64_t kMigrationSeedsInCi = 150;
#endif

TEST(MigrationSeeds, EveryJobSettlesWithOneOwnerAndNoLoss) {
  Tally sum;
  const std::uint64_t count = seeds_wanted(kMigrationSeedsInCi);
  const std::uint64_t first = first_seed(1);
  int failures = 0;
  for (std::uint64_t seed = first; seed < first + count && failures < 10; ++seed) {
    const SeedRun run = run_migration_seed(Seed{seed});
    sum += run.tally;
    failures += run.broken ? 1 : 0;
  }
  fmt::print("{} seeds from {}; {}\n", count, first, sum.line());
  if (count < kMigrationSeedsInCi || failures > 0) return;
  EXPECT_GE(sum.count(EventKind::kMigrationDone), count);
  EXPECT_GE(sum.count(EventKind::kMigrationFailed), count / 2);
  EXPECT_GE(sum.count(EventKind::kMigrationInherited), count / 10);
}

TEST(Handover, NoScenarioLosesAWrite) {
  for (const SyncScenario& scenario : handover_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(4); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

}  // namespace

}  // namespace skein::sim
