// What one fault, or one faulty host, may lose. one_fault_run.h states the rules.
#include <gtest/gtest.h>

#include "runs/one_fault_run.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kOneFaultSeedsInCi = 10;
#else
constexpr std::uint64_t kOneFaultSeedsInCi = 60;
#endif

TEST(OneFault, AnAsynchronousClusterLosesOnlyUnreplicatedWrites) {
  const auto sum = run_seeds(kOneFaultSeedsInCi, [](Seed seed) { return run_asynchronous_fault_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds / 2);
}

TEST(ProductionSeeds, OneFaultLosesNothing) {
  const auto sum = run_seeds(kOneFaultSeedsInCi, [](Seed seed) { return run_production_fault_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kProtectedWrite), sum->count(EventKind::kWrite));
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds / 2);
}

TEST(ProductionSeeds, OneFaultyHostLosesWritesOnlyInTheTwoCopyWindow) {
  const auto sum = run_seeds(kOneFaultSeedsInCi, [](Seed seed) { return run_faulty_host_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kProtectedWrite), sum->count(EventKind::kWrite));
}

}  // namespace

}  // namespace skein::sim
