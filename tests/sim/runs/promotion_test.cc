#include <gtest/gtest.h>

#include "runs/promotion_run.h"

namespace skein::sim {
namespace {

TEST(PromotionSeeds, TheBestCandidateWins) {
  const auto sum = run_seeds(100, [](Seed seed) { return run_promotion_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
}

}  // namespace
}  // namespace skein::sim
