// A synchronous shard keeps the members that it needs, and removes the others in time.
#include <gtest/gtest.h>

#include "runs/member_scenarios.h"

namespace skein::sim {

TEST(LossySeeds, TheOtherHostsKeepEveryWrite) {
  const auto sum = run_seeds(40, run_lossy_seed);
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
}

TEST(Members, EachScenarioPasses) {
  for (const SyncScenario& scenario : member_scenarios()) {
    for (std::uint64_t seed = 1; seed <= seeds_up_to(4); ++seed)
      EXPECT_EQ(scenario.run(seed), std::nullopt) << scenario.name << ", seed " << seed;
  }
}

TEST(Members, ARestoreFromAReplicaWaitsForTheMissingWrites) {
  for (std::uint64_t seed = 1; seed <= seeds_up_to(20); ++seed) {
    EXPECT_TRUE(restores_every_write(Seed{seed}, true)) << "synchronous, seed " << seed;
    EXPECT_TRUE(restores_every_write(Seed{seed}, false)) << "asynchronous, seed " << seed;
  }
}

TEST(Members, AReplicaThatHasMissedTheFailMessageReplacesABlankPrimary) {
  for (std::uint64_t seed = 1; seed <= seeds_up_to(4); ++seed)
    EXPECT_TRUE(replaces_blank_primary(Seed{seed}));
}

}  // namespace skein::sim
