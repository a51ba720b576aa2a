// Slots that move while their ends fail or are replaced: what was
// acknowledged and lay still is there in the end.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "seed_run.h"
#include "stage.h"
#include "twice_told.h"

namespace skein::sim {

namespace {

TEST(SlotMoves, NoKeyAtRestIsLostWhateverHappensToTheEnds) {
  constexpr EndFault kFaults[] = {EndFault::kKill, EndFault::kPause, EndFault::kStop, EndFault::kFailover};
  Tally sum;
  for (std::uint64_t seed = first_seed(1), end = seed + seeds_wanted(kRuns); seed < end; ++seed)
    sum += move_slots_in_trouble(seed, kFaults);
  fmt::print("slots moved while their ends failed: {}\n", sum.line());
}

TEST(SlotMoves, NoAcknowledgedWriteIsLostWhileLiveEndsAreReplaced) {
  constexpr EndFault kFaults[] = {EndFault::kPause, EndFault::kStop, EndFault::kFailover};
  Tally sum;
  for (std::uint64_t seed = first_seed(1), end = seed + seeds_wanted(kRuns); seed < end; ++seed) {
    const Tally run = move_slots_in_trouble(seed + 1000, kFaults);
    EXPECT_EQ(run.count(EventKind::kLostWrite), 0u) << "seed " << seed;
    sum += run;
  }
  fmt::print("slots moved while live ends were replaced: {}\n", sum.line());
}

}  // namespace

}  // namespace skein::sim
