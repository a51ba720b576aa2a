// Votes whose outcome nobody has heard: how long they keep writers waiting, and what ends the wait.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shards.h"

namespace skein {
namespace {

using std::chrono_literals::operator""ms;

class VoteWithoutOutcome : public testing::Test {
 protected:
  // Node 3 wins the place of node 0, and dies before its disk or anybody else knows.
  void SetUp() override {
    heir_ = net_.id(3);
    net_.set_lag(2ms, 20ms);
    net_.kill(0);
    ASSERT_TRUE(net_.run_finely(10000ms, [&] { return net_.node(3).topology().self().is_primary(); }));
    net_.crash(3);
    net_.run_finely(100ms);
    ASSERT_TRUE(has_open_vote(1));
  }

  bool has_open_vote(std::size_t i) { return net_.host(i).saved.find("," + heir_) != std::string::npos; }
  bool has_lease(std::size_t i) { return net_.node(i).write_lease_end() > net_.now().mono; }
  bool all_serve_within(milliseconds limit, std::size_t third) {
    return net_.run_finely(limit,
                           [&] { return net_.serves(0, 0) && net_.serves(1, 1) && net_.serves(third, 2); });
  }

  // Nodes 2 and 3 might be a majority behind a broken network.
  void leave_old_primary_with_one_voter() {
    net_.kill(2);
    net_.restart(0);
    net_.run_for(3000ms);
    EXPECT_FALSE(net_.run_finely(10000ms, [&] { return has_lease(0) || has_lease(1); }));
    EXPECT_EQ(net_.times_logged(0, "requesting votes to confirm"), 0u) << "too few could give them";
  }

  Shards net_{3, 1};
  std::string heir_;
};

TEST_F(VoteWithoutOutcome, TheOtherVotersConfirmThePrimaryThatComesBack) {
  net_.restart(0);
  EXPECT_TRUE(all_serve_within(10000ms, 2));
  net_.run_for(2000ms);
  EXPECT_FALSE(has_open_vote(1));
  EXPECT_FALSE(has_open_vote(2));
}

// A redis-server confirms nobody.
TEST_F(VoteWithoutOutcome, WhereTheOthersCannotConfirmTimeEndsTheDoubt) {
  net_.crash(2);
  net_.host(2).settings.mark_packets = false;
  net_.restart(2);
  net_.restart(0);
  EXPECT_TRUE(all_serve_within(10000ms, 2));
}

TEST_F(VoteWithoutOutcome, TheWaitIsToldWithItsCure) {
  leave_old_primary_with_one_voter();
  for (const std::size_t i : {0u, 1u}) {
    EXPECT_EQ(net_.times_logged(i, "votes, and this node does not know the result"), 1u) << i;
    std::string cure;
    for (const auto& finding : net_.node(i).views.doctor_report(net_.now()).findings) {
      if (finding.name() == "kNoWriteLease") cure = finding.cure;
    }
    EXPECT_THAT(cure, testing::HasSubstr("CLUSTER FORGET " + heir_)) << i;
  }
}

TEST_F(VoteWithoutOutcome, TheReplicaEndsTheWaitWhenItAnswers) {
  leave_old_primary_with_one_voter();
  net_.restart(3);  // it stands until FAIL is over
  EXPECT_TRUE(net_.run_finely(6000ms, [&] { return has_lease(0) && has_lease(1); }));
}

TEST_F(VoteWithoutOutcome, TheOtherVoterEndsTheWaitWhenItAnswers) {
  leave_old_primary_with_one_voter();
  net_.restart(2);
  EXPECT_TRUE(net_.run_finely(10000ms, [&] { return has_lease(0) && has_lease(1); }));
}

TEST_F(VoteWithoutOutcome, ForgettingTheReplicaEndsTheWait) {
  leave_old_primary_with_one_voter();
  ASSERT_TRUE(net_.node(0).commands.forget(heir_, net_.now()));
  EXPECT_TRUE(net_.run_finely(5000ms, [&] { return has_lease(0) && has_lease(1); }));
  EXPECT_TRUE(all_serve_within(10000ms, 5)) << "the two elect a successor of the third";
}

TEST(OpenVote, ForgettingASilentReplicaLeavesTheAnswerToTheOthers) {
  Shards net{3, 2};
  const std::string silent = net.id(6);
  net.crash(6);
  net.set_lag(2ms, 20ms);
  net.kill(0);
  ASSERT_TRUE(net.run_finely(10000ms, [&] { return net.node(3).topology().self().is_primary(); }));
  net.crash(3);
  net.kill(2);
  net.restart(0);
  net.restart(3);
  const auto has_lease = [&] { return net.node(0).write_lease_end() > net.now().mono; };
  EXPECT_FALSE(net.run_finely(10000ms, has_lease));
  ASSERT_TRUE(net.node(0).commands.forget(silent, net.now()));
  EXPECT_TRUE(net.run_finely(5000ms, has_lease));
}

TEST(OpenVote, NoneIsLeftOfAFailover) {
  Shards net{3, 1};
  ASSERT_TRUE(net.kill_and_wait(0, 3));
  net.run_for(200ms);
  for (const std::size_t i : {1u, 2u})
    EXPECT_THAT(net.host(i).saved, testing::Not(testing::HasSubstr("openVote")));
}

}  // namespace
}  // namespace skein
