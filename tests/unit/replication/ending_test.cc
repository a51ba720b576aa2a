// Whom a node waits for before it ends, and what keeps it from ending.
#include <gtest/gtest.h>

#include <skein/replication/ending.h>

namespace skein {
namespace {

using namespace std::chrono_literals;
using Step = Ending::Step;

const MonoTime kStopAt{1000s};

EndingFacts ending_facts(bool can_hand_over, bool replicas_lag) {
  return {.can_hand_over = can_hand_over, .replicas_lag = replicas_lag, .timeout = 10s};
}

TEST(EndingTest, WaitsForReplicasForSoLong) {
  Ending ending;
  EXPECT_EQ(ending.begin({}, ending_facts(false, true), kStopAt), Step::kWait);
  EXPECT_EQ(ending.judge(ending_facts(false, true), kStopAt + 9s), Step::kNothing);
  EXPECT_EQ(ending.judge(ending_facts(false, true), kStopAt + 10s), Step::kEnd);
  EXPECT_EQ(ending.judge(ending_facts(false, false), kStopAt + 1s), Step::kEnd);
}

TEST(EndingTest, HandsOverToTheReplicaThatGotItsDataOnlyNow) {
  Ending ending;
  EXPECT_EQ(ending.begin({}, ending_facts(false, true), kStopAt), Step::kWait);
  EXPECT_EQ(ending.judge(ending_facts(true, true), kStopAt + 1s), Step::kNothing)
      << "another lacks something yet";
  EXPECT_EQ(ending.judge(ending_facts(true, false), kStopAt + 2s), Step::kHandOver);
  EXPECT_EQ(ending.stage(), Ending::Stage::kHandingOver);
  EXPECT_EQ(ending.on_not_handed_over(ending_facts(true, false), kStopAt + 3s), Step::kEnd);
}

TEST(EndingTest, AsksASentinelOnceItsReplicasHaveEverything) {
  Ending ending;
  const EndingFacts ready{.can_ask_sentinel = true, .timeout = 10s};
  EXPECT_EQ(ending.begin({}, ending_facts(false, true), kStopAt), Step::kWait);
  EXPECT_EQ(ending.judge(ready, kStopAt + 1s), Step::kHandOver);
  EXPECT_EQ(ending.judge(ready, kStopAt + 2s), Step::kNothing);
  EXPECT_EQ(ending.judge(ready, kStopAt + 7s), Step::kEnd) << "no Sentinel keeps it from ending";
  ending.end();
  EXPECT_EQ(ending.begin({.force = true}, ready, kStopAt), Step::kEnd);
}

TEST(EndingTest, WaitsForAnExpectedReplicaWithinTheTimeout) {
  Ending ending;
  const EndingFacts expecting{.timeout = 10s, .expects_replica = true};
  EXPECT_EQ(ending.begin({.force = true}, expecting, kStopAt), Step::kEnd);
  EXPECT_EQ(ending.begin({}, expecting, kStopAt), Step::kWait);
  EXPECT_EQ(ending.judge(expecting, kStopAt + 9s), Step::kNothing);
  EXPECT_EQ(ending.judge(expecting, kStopAt + 10s), Step::kEnd);
  EXPECT_EQ(ending.judge(ending_facts(false, false), kStopAt + 1s), Step::kEnd);
  EXPECT_EQ(ending.judge(ending_facts(true, true), kStopAt + 2s), Step::kHandOver)
      << "a dead replica may still lag";
  EXPECT_EQ(ending.on_not_handed_over(expecting, kStopAt + 3s), Step::kWait)
      << "that replica has stopped too";
  EXPECT_EQ(ending.judge(ending_facts(true, false), kStopAt + 4s), Step::kHandOver);
  EXPECT_EQ(ending.on_not_handed_over(ending_facts(true, false), kStopAt + 5s), Step::kEnd);
}

TEST(EndingTest, TriesToHandOverOnce) {
  Ending ending;
  EXPECT_EQ(ending.begin({}, ending_facts(true, true), kStopAt), Step::kHandOver);
  EXPECT_EQ(ending.on_not_handed_over(ending_facts(true, true), kStopAt + 1s), Step::kWait);
  EXPECT_EQ(ending.judge(ending_facts(true, false), kStopAt + 2s), Step::kEnd);
}

TEST(EndingTest, WaitsForNobodyWhenItIsToEndNow) {
  Ending ending;
  EXPECT_EQ(ending.begin({.now = true}, ending_facts(true, true), kStopAt), Step::kEnd);
  EndingFacts impatient = ending_facts(true, true);
  impatient.timeout = 0ms;
  EXPECT_EQ(ending.begin({}, impatient, kStopAt), Step::kEnd);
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
