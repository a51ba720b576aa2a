// Whom a node waits for before it ends, and what keeps it from ending.
#include <gtest/gtest.h>

#include "life/ending.h"

namespace skein {
namespace {

using namespace std::chrono_literals;
using Step = Ending::Step;

const MonoTime kNow{1000s};

EndingFacts facts(bool can_hand_over, bool replicas_lag) {
  return {.can_hand_over = can_hand_over, .replicas_lag = replicas_lag, .timeout = 10s};
}

TEST(EndingTest, WaitsForReplicasForSoLong) {
  Ending ending;
  EXPECT_EQ(ending.begin({}, facts(false, true), kNow), Step::kWait);
  EXPECT_EQ(ending.judge(facts(false, true), kNow + 9s), Step::kNothing);
  EXPECT_EQ(ending.judge(facts(false, true), kNow + 10s), Step::kEnd);
  EXPECT_EQ(ending.judge(facts(false, false), kNow + 1s), Step::kEnd);
}

TEST(EndingTest, HandsOverToTheReplicaThatGotItsDataOnlyNow) {
  Ending ending;
  EXPECT_EQ(ending.begin({}, facts(false, true), kNow), Step::kWait);
  EXPECT_EQ(ending.judge(facts(true, true), kNow + 1s), Step::kNothing) << "another lacks something yet";
  EXPECT_EQ(ending.judge(facts(true, false), kNow + 2s), Step::kHandOver);
  EXPECT_EQ(ending.stage(), Ending::Stage::kHandingOver);
  EXPECT_EQ(ending.on_not_handed_over(facts(true, false), kNow + 3s), Step::kEnd);
}

TEST(EndingTest, AsksASentinelOnceItsReplicasHaveEverything) {
  Ending ending;
  const EndingFacts ready{.can_ask_sentinel = true, .timeout = 10s};
  EXPECT_EQ(ending.begin({}, facts(false, true), kNow), Step::kWait);
  EXPECT_EQ(ending.judge(ready, kNow + 1s), Step::kHandOver);
  EXPECT_EQ(ending.judge(ready, kNow + 2s), Step::kNothing);
  EXPECT_EQ(ending.judge(ready, kNow + 7s), Step::kEnd) << "no Sentinel keeps it from ending";
  ending.end();
  EXPECT_EQ(ending.begin({.force = true}, ready, kNow), Step::kEnd);
}

TEST(EndingTest, WaitsForAnExpectedReplicaWithinTheTimeout) {
  Ending ending;
  const EndingFacts expecting{.timeout = 10s, .expects_replica = true};
  EXPECT_EQ(ending.begin({.force = true}, expecting, kNow), Step::kEnd);
  EXPECT_EQ(ending.begin({}, expecting, kNow), Step::kWait);
  EXPECT_EQ(ending.judge(expecting, kNow + 9s), Step::kNothing);
  EXPECT_EQ(ending.judge(expecting, kNow + 10s), Step::kEnd);
  EXPECT_EQ(ending.judge(facts(false, false), kNow + 1s), Step::kEnd);
  EXPECT_EQ(ending.judge(facts(true, true), kNow + 2s), Step::kHandOver) << "a dead replica may still lag";
  EXPECT_EQ(ending.on_not_handed_over(expecting, kNow + 3s), Step::kWait) << "that replica has stopped too";
  EXPECT_EQ(ending.judge(facts(true, false), kNow + 4s), Step::kHandOver);
  EXPECT_EQ(ending.on_not_handed_over(facts(true, false), kNow + 5s), Step::kEnd);
}

TEST(EndingTest, TriesToHandOverOnce) {
  Ending ending;
  EXPECT_EQ(ending.begin({}, facts(true, true), kNow), Step::kHandOver);
  EXPECT_EQ(ending.on_not_handed_over(facts(true, true), kNow + 1s), Step::kWait);
  EXPECT_EQ(ending.judge(facts(true, false), kNow + 2s), Step::kEnd);
}

TEST(EndingTest, WaitsForNobodyWhenItIsToEndNow) {
  Ending ending;
  EXPECT_EQ(ending.begin({.now = true}, facts(true, true), kNow), Step::kEnd);
  EndingFacts impatient = facts(true, true);
  impatient.timeout = 0ms;
  EXPECT_EQ(ending.begin({}, impatient, kNow), Step::kEnd);
}

TEST(EndingTest, DataThatOnlyThisNodeHasKeepItFromEnding) {
  EXPECT_FALSE(may_end_unsaved({}, false));
  EXPECT_FALSE(may_end_unsaved({.now = true}, false)) << "it says to wait for no replica, not to lose data";
  EXPECT_TRUE(may_end_unsaved({}, true));
  EXPECT_FALSE(may_end_unsaved({.save = true}, true)) << "whoever asks for a file wants that";
}

TEST(EndingTest, ButNotWhereItWasToldToEndWithoutThem) {
  EXPECT_TRUE(may_end_unsaved({.nosave = true}, false));
  EXPECT_TRUE(may_end_unsaved({.force = true}, false));
  EXPECT_TRUE(may_end_unsaved({.save = true, .force = true}, false));
}

}  // namespace
}  // namespace skein
