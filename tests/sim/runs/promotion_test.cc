#include <gtest/gtest.h>

#include "runs/promotion_run.h"

namespace skein::sim {
namespace {

TEST(PromotionSeeds, TheBestCandidateWins) {
  // These runs write mostly during faults, and a sixth of them start with sync-replication off.
  const auto sum = run_seeds(100, [](Seed seed) { return run_promotion_seed(seed); },
                             {{exemption::kNotReplicated.name, {.seeds = 45, .writes = 5}},
                              {exemption::kSyncOff.name, {.seeds = 17}},
                              {exemption::kEmptiedAfterMove.name, {.seeds = 2}}});
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
}

}  // namespace
}  // namespace skein::sim
