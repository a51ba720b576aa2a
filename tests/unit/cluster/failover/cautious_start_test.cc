#include <skein/cluster/node/rules/cautious_start.h>

#include <gtest/gtest.h>

namespace skein {
namespace cautious_start_test {

using std::chrono_literals::operator""ms;

constexpr milliseconds kTimeout{2000};

struct CautiousStartTest : testing::Test {
  CautiousStartTest() { start.begin({}, kBegin); }
  CautionVerdict judge(std::vector<FormerReplica> known, milliseconds later = 100ms,
                       CautiousStart::Situation situation = {}) {
    situation.now = kBegin + later;
    if (situation.node_timeout == 0ms) situation.node_timeout = kTimeout;
    return start.judge(situation, known);
  }
  const MonoTime kBegin{std::chrono::hours{1}};
  const FormerReplica silent{};
  const FormerReplica empty{.was_heard = true};
  const FormerReplica with_data{.was_heard = true, .answers = true, .offset = ReplOffset{1}};
  CautiousStart start;
};

TEST_F(CautiousStartTest, WaitsForWhoWasNotHeard) {
  EXPECT_EQ(judge({silent}), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({empty, silent}), CautionVerdict::kHoldBack);
}

TEST_F(CautiousStartTest, WaitsWhileSomebodyHasData) {
  EXPECT_EQ(judge({with_data}), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({empty, with_data}), CautionVerdict::kHoldBack);
}

TEST_F(CautiousStartTest, ServesWhenNobodyHasData) {
  EXPECT_EQ(judge({empty, empty}), CautionVerdict::kNobodyHasData);
  // All of them were forgotten.
  EXPECT_EQ(judge({}), CautionVerdict::kNobodyHasData);
}

TEST_F(CautiousStartTest, OneThatDoesNotFollowHasNothingOnceItHasLeftForGood) {
  FormerReplica left{.was_heard = true, .still_follows = false, .offset = ReplOffset{9}};
  EXPECT_EQ(judge({left}), CautionVerdict::kHoldBack);
  left.has_left = true;
  EXPECT_EQ(judge({left}), CautionVerdict::kNobodyHasData);
}

// Replicas that nobody hears may be gone for good.
TEST_F(CautiousStartTest, ServesAtLastWhereNobodyWithDataAnswers) {
  start.speak_again();
  EXPECT_EQ(judge({silent}, 13999ms), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({silent}, 14000ms), CautionVerdict::kTimeIsOver);
}

TEST_F(CautiousStartTest, NoTimeEndsItWhileSomebodyWithDataAnswers) {
  EXPECT_EQ(judge({with_data}, 13999ms), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({with_data}, 14000ms), CautionVerdict::kSpeakAgain);
  start.speak_again();
  EXPECT_EQ(judge({with_data}, 3600000ms), CautionVerdict::kHoldBack);
  FormerReplica gone = with_data;
  gone.answers = false;
  EXPECT_EQ(judge({gone}, 3613999ms), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({gone}, 3614000ms), CautionVerdict::kTimeIsOver);
}

// Where others are no majority it is not known either whether it was replaced.
TEST_F(CautiousStartTest, NoTimeEndsItInAMinority) {
  EXPECT_EQ(judge({silent}, 60000ms, {.has_majority = false}), CautionVerdict::kSpeakAgain);
  start.speak_again();
  EXPECT_EQ(judge({silent}, 60000ms, {.has_majority = false}), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({silent}, 74000ms), CautionVerdict::kTimeIsOver);
}

TEST_F(CautiousStartTest, SpeaksAgainAfterANodeTimeoutWhereNobodyElseCanElectAReplica) {
  EXPECT_EQ(judge({with_data}, 1999ms, {.has_electors = false}), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({with_data}, 2000ms, {.has_electors = false}), CautionVerdict::kSpeakAgain);
}

TEST_F(CautiousStartTest, IsNotSilentForLongWhereNobodyCanBeElected) {
  EXPECT_EQ(judge({silent, empty}, 2999ms), CautionVerdict::kHoldBack);
  EXPECT_EQ(judge({silent, empty}, 3000ms), CautionVerdict::kSpeakAgain);
}

TEST_F(CautiousStartTest, IsNotSilentForLongWhereTheReplicasTakeOffers) {
  FormerReplica skein = with_data;
  skein.takes_offers = true;
  const CautiousStart::Situation slow{.node_timeout = 15000ms};
  EXPECT_EQ(judge({skein, empty}, 0ms, slow), CautionVerdict::kSpeakAgain);
  EXPECT_EQ(judge({skein, silent}, 2999ms, slow), CautionVerdict::kHoldBack) << "that one may have more";
  EXPECT_EQ(judge({skein, silent}, 3000ms, slow), CautionVerdict::kSpeakAgain);
  EXPECT_EQ(judge({skein, with_data}, 39999ms, slow), CautionVerdict::kHoldBack)
      << "a redis-server is elected";
  EXPECT_EQ(judge({skein}, 4999ms), CautionVerdict::kHoldBack) << "a short node timeout brings an election";
  EXPECT_EQ(judge({skein}, 5000ms), CautionVerdict::kSpeakAgain);
}

// A replica tells so itself; where it cannot, an offset says that there may be data.
TEST_F(CautiousStartTest, AWholeDataSetWithoutAKeyIsNone) {
  FormerReplica told = with_data;
  told.held = HeldData{.is_whole = true, .is_current = true};
  EXPECT_EQ(judge({told}), CautionVerdict::kNobodyHasData);
  told.held->is_whole = false;  // it is being loaded
  EXPECT_EQ(judge({told}), CautionVerdict::kHoldBack);
}

FormerReplica replica_at(std::int64_t offset, HeldData held) {
  held.is_whole = true;
  return {.was_heard = true, .answers = true, .offset = ReplOffset{offset}, .held = held};
}

TEST(ChooseHeir, TheFurthestAndFirstOfThoseThatMayStand) {
  std::vector<FormerReplica> known = {replica_at(100, {.is_current = true, .keys = 5}),
                                      replica_at(200, {.is_current = true, .keys = 5}),
                                      replica_at(300, {.is_current = true, .keys = 5})};
  EXPECT_EQ(choose_heir(known), &known[2]);
  known[2].may_stand = false;
  EXPECT_EQ(choose_heir(known), &known[1]);
  known[1].answers = false;
  EXPECT_EQ(choose_heir(known), &known[0]);
  known[0].held->is_whole = false;
  EXPECT_EQ(choose_heir(known), &known[2]) << "it may not stand, but it has the data";
  known[2].answers = false;
  EXPECT_EQ(choose_heir(known), nullptr);
}

// An offset found on a disk may be that of another history.
TEST(ChooseHeir, WhatCameFromThePrimaryComesBeforeWhatWasOnADisk) {
  std::vector<FormerReplica> known = {replica_at(900, {.keys = 9}),
                                      replica_at(200, {.is_current = true, .keys = 5})};
  EXPECT_EQ(choose_heir(known), &known[1]);
  known[1].held->keys = 0;
  EXPECT_EQ(choose_heir(known), &known[0]);
}

TEST(ChooseHeir, OneThatWouldNotStandComesLast) {
  std::vector<FormerReplica> known = {replica_at(900, {.is_current = true, .keys = 9}),
                                      replica_at(200, {.is_current = true, .keys = 5})};
  known[0].refusals = 1;
  EXPECT_EQ(choose_heir(known), &known[1]);
  known[1].refusals = 1;
  EXPECT_EQ(choose_heir(known), &known[0]);
}

TEST_F(CautiousStartTest, EndsWithTheLastSlot) {
  EXPECT_EQ(judge({silent}, 100ms, {.has_place = false}), CautionVerdict::kReplaced);
}

}  // namespace cautious_start_test
}  // namespace skein
