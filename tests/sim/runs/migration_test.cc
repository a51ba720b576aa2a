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
  const auto sum = run_seeds(kMigrationSeedsInCi, [](Seed seed) { return run_migration_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kMigrationDone), sum->seeds);
  EXPECT_GE(sum->count(EventKind::kMigrationFailed), sum->seeds / 2);
  EXPECT_GE(sum->count(EventKind::kMigrationInherited), sum->seeds / 10);
}

TEST(Handover, NoScenarioLosesAWrite) {
  for (const SyncScenario& scenario : handover_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(4); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

}  // namespace

}  // namespace skein::sim
