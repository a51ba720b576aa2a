// Slots that move while their ends fail or are replaced: what was
// acknowledged and lay still is there in the end.
#include <gtest/gtest.h>

#include "seed_run.h"
#include "stage.h"
#include "twice_told.h"

namespace skein::sim {

namespace {

TEST(SlotMoves, NoKeyAtRestIsLostWhateverHappensToTheEnds) {
  constexpr EndFault kFaults[] = {EndFault::kKill, EndFault::kPause, EndFault::kStop, EndFault::kFailover};
  run_seeds(kRuns, [&](Seed seed) { return SeedRun{.tally = move_slots_in_trouble(seed.value, kFaults)}; });
}

TEST(SlotMoves, NoAcknowledgedWriteIsLostWhileLiveEndsAreReplaced) {
  constexpr EndFault kFaults[] = {EndFault::kPause, EndFault::kStop, EndFault::kFailover};
  run_seeds(kRuns, [&](Seed seed) {
    const Tally run = move_slots_in_trouble(seed.value + 1000, kFaults);
    EXPECT_EQ(run.count(EventKind::kLostWrite), 0u) << "seed " << seed.value;
    return SeedRun{.tally = run};
  });
}

}  // namespace

}  // namespace skein::sim
