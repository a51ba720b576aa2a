#include <gtest/gtest.h>

#include "runs/promotion_run.h"
#include "sim.h"

namespace skein::sim {
namespace {

TEST(PromotionSeeds, TheBestCandidateWins) {
  // These runs write mostly during faults, and a sixth of them start with sync-replication off.
  const auto sum = run_seeds(100, [](Seed seed) { return run_promotion_seed(seed); },
                             {{exemption::kNotReplicated.name, {.seeds = 45, .writes = 5}},
                              {exemption::kSyncOff.name, {.seeds = 17}}});
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
}

// Each of these situations occurs in fewer than 1 of 1,000 seeds.
TEST(RarePromotions, LoseNoData) {
  const std::pair<std::uint64_t, const char*> runs[] = {
      {7200175, "a confirmation overrides the promotion of the replica with the newest data"},
      {7201800, "a replica that missed a promotion is elected while the new primary is paused"},
      {7300271, "the newest copy is unreachable and is not listed under the shard's record"}};
  for (const auto& [seed, situation] : runs)
    EXPECT_EQ(run_promotion_seed(Seed{seed}).finding(), std::nullopt) << situation;
}

}  // namespace
}  // namespace skein::sim
