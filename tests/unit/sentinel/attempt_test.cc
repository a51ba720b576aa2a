// Failovers that came to nothing, and the next one.
#include <gtest/gtest.h>

#include <skein/sentinel/attempt.h>

#include "watched.h"

namespace skein::sentinel {
namespace {

// A failover began at 1000 s.
struct Attempted : Watched {
  Attempted() { shard.last_attempt = at(1000); }

  NextAttempt next(int second) {
    hear(at(second));
    return check_next_attempt(shard, Periods{}, at(second));
  }
  bool is_forgotten(int second) {
    hear(at(second));
    return is_attempt_forgotten(shard, Periods{}, at(second));
  }
};

TEST(Attempt, IsForgottenWhenThePrimaryIsWellAgain) {
  Attempted it;
  EXPECT_FALSE(it.is_forgotten(1000));
  EXPECT_TRUE(it.is_forgotten(1002));
  it.shard.primary->is_down = true;
  EXPECT_FALSE(it.is_forgotten(1003));
}

TEST(Attempt, CountsWhileAnotherSentinelMayLead) {
  Attempted it;
  it.shard.vote = it.one;
  it.hear(it.at(1001));
  it.shard.primary->link->last_good = it.at(1100);
  EXPECT_FALSE(is_attempt_forgotten(it.shard, Periods{}, it.at(1100))) << "they have said nothing for long";
  // The first one has our vote, and may lead where we do not hear it.
  it.shard.sentinels[0]->is_down = true;
  EXPECT_FALSE(it.is_forgotten(1100));
  it.shard.vote = it.other;
  EXPECT_TRUE(it.is_forgotten(1100));
}

TEST(Attempt, IsRepeatedWhenTheNextOneCanSucceed) {
  Attempted it;
  it.shard.primary->is_down = true;
  EXPECT_EQ(NextAttempt::kTooSoon, it.next(1010));
  EXPECT_EQ(NextAttempt::kNow, it.next(1021));
  for (const auto& replica : it.shard.replicas) replica->is_down = true;
  EXPECT_EQ(NextAttempt::kNoCandidate, it.next(1022));
  it.shard.sentinels[0]->is_down = it.shard.sentinels[1]->is_down = true;
  EXPECT_EQ(NextAttempt::kNoMajority, it.next(1023));
  it.shard.vote = it.one;
  EXPECT_EQ(NextAttempt::kAnotherMayLead, it.next(1030));
  // As ever: what goes wrong then is told.
  EXPECT_EQ(NextAttempt::kNow, it.next(1360));
}

// Two who are told at the same time.
TEST(Attempt, ByHandIsLeftToTheOneWithTheLowerId) {
  Attempted it;
  it.shard.step_since = it.at(2000);
  const auto judge = [&](const std::string& own_id, int second) {
    return check_forced_failover(it.shard, own_id, it.at(second));
  };
  EXPECT_EQ(ForcedVerdict::kWait, judge(it.one, 2000)) << "nobody has been heard";
  it.hear(it.at(2001));
  EXPECT_EQ(ForcedVerdict::kLead, judge(it.one, 2001));
  it.shard.sentinels[1]->leads = Instance::Leading::kToPromotion;
  EXPECT_EQ(ForcedVerdict::kWait, judge(it.one, 2001));
  EXPECT_EQ(ForcedVerdict::kYield, judge(std::string(40, 'c'), 2001));
  // A redis-sentinel does not give way.
  EXPECT_EQ(ForcedVerdict::kYield, judge(it.one, 2004));
  it.shard.sentinels[1]->leads = Instance::Leading::kPromoted;
  EXPECT_EQ(ForcedVerdict::kLead, judge(it.one, 2004)) << "of a failover that is known here";
  it.shard.sentinels[1]->config_epoch = it.shard.config_epoch.next();
  EXPECT_EQ(ForcedVerdict::kYield, judge(it.one, 2004)) << "its hello is still to come";
  it.shard.sentinels[1]->leads = Instance::Leading::kNothing;
  EXPECT_EQ(ForcedVerdict::kYield, judge(it.one, 2004)) << "also when it is done";
}

TEST(Attempt, ByHandIsNotLeftToOneThatGetsNoVotes) {
  Attempted it;
  it.shard.step_since = it.at(2000);
  it.hear(it.at(2001));
  it.shard.sentinels[1]->leads = Instance::Leading::kToElection;
  const std::string highest(40, 'f');
  EXPECT_EQ(ForcedVerdict::kWait, check_forced_failover(it.shard, highest, it.at(2001)))
      << "they may still come";
  EXPECT_EQ(ForcedVerdict::kLead, check_forced_failover(it.shard, highest, it.at(2004)));
}

TEST(Attempt, TwoThatCannotAskEachOtherLeadInDifferentEpochs) {
  Attempted it;
  it.shard.step_since = it.at(2000);
  EXPECT_EQ(0U, epochs_to_skip(it.shard, std::string(40, '0')));
  EXPECT_EQ(2U, epochs_to_skip(it.shard, std::string(40, 'c')));
  it.hear(it.at(2001));
  EXPECT_EQ(0U, epochs_to_skip(it.shard, std::string(40, 'c')));
}

}  // namespace
}  // namespace skein::sentinel
