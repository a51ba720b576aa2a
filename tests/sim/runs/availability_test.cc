#include <gtest/gtest.h>

#include "runs/availability_run.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kAvailabilitySeedsInCi = 20;
#else
constexpr std::uint64_t kAvailabilitySeedsInCi = 60;
#endif

TEST(AvailabilitySeeds, AShardServesWhereRedisWould) {
  const auto sum = run_seeds(kAvailabilitySeedsInCi, [](Seed seed) { return run_availability_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kShardServed), sum->count(EventKind::kShardChecked) * 3 / 4);
  EXPECT_GE(sum->count(EventKind::kRecovery), sum->seeds / 2);
  EXPECT_GE(sum->count(FaultKind::kLostNode), sum->seeds / 2);
  EXPECT_GE(sum->count(FaultKind::kSlowLoad), sum->seeds / 2);
}

}  // namespace

}  // namespace skein::sim
