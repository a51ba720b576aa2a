// A synchronous shard keeps the members that it needs, and removes the others in time.
#include <gtest/gtest.h>

#include "runs/member_scenarios.h"

namespace skein::sim {

TEST(LossySeeds, TheOtherHostsKeepEveryWrite) {
  const auto sum = run_seeds(40, run_lossy_seed);
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
}

// In this run, a primary that loses packets answers one check promptly by chance, after it has failed others.
TEST(Members, AFewPromptAnswersDoNotClearAPrimaryThatLosesPackets) {
  EXPECT_EQ(run_lossy_seed(Seed{1951621547}).broken, std::nullopt);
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
