#include <skein/base/paxos.h>

#include <gtest/gtest.h>

#include <string>

namespace skein::paxos {
namespace {

class PaxosTest : public testing::Test {
 protected:
  Step vote(char acceptor, const Vote<int, std::string>& state) {
    return proposer_.on_vote(NodeId::parse(std::string(NodeId::kSize, acceptor)).value_or(NodeId{}), state);
  }

  static constexpr Ballot<int> kOwn{5, 1};
  Proposer<int, std::string> proposer_{kOwn, [](const auto& agreed) { return agreed.size() >= 3; }};
};

TEST_F(PaxosTest, AnAcceptorKeepsItsPromiseAndReportsEachChangeOnce) {
  Vote<int, std::string> state;
  EXPECT_TRUE(state.apply({2, 2}, ""));
  EXPECT_FALSE(state.apply({2, 2}, ""));
  EXPECT_FALSE(state.apply({2, 1}, "lower"));
  EXPECT_TRUE(state.apply({2, 2}, "value"));
  EXPECT_FALSE(state.apply({2, 2}, "value"));
  EXPECT_TRUE(state.apply({3, 1}, ""));
  EXPECT_EQ(state, (Vote<int, std::string>{{3, 1}, {2, 2}, "value"}));
}

TEST_F(PaxosTest, EachPhaseNeedsAQuorumOfDistinctAcceptors) {
  for (const char acceptor : {'a', 'a', 'b'}) EXPECT_EQ(vote(acceptor, {kOwn, {}, ""}), Step::kWait);
  EXPECT_EQ(vote('c', {kOwn, {}, ""}), Step::kPrepared);
  proposer_.propose("own");
  for (const char acceptor : {'a', 'a', 'b'}) EXPECT_EQ(vote(acceptor, {kOwn, kOwn, "own"}), Step::kWait);
  EXPECT_EQ(vote('c', {kOwn, {}, ""}), Step::kWait);
  EXPECT_EQ(vote('c', {kOwn, kOwn, "own"}), Step::kChosen);
  EXPECT_EQ(proposer_.value(), "own");
}

TEST_F(PaxosTest, TheLatestAcceptedValueReplacesTheProposersOwn) {
  vote('a', {kOwn, {1, 2}, "first"});
  vote('b', {kOwn, {3, 2}, "latest"});
  ASSERT_EQ(vote('c', {kOwn, {2, 2}, "second"}), Step::kPrepared);
  proposer_.propose("own");
  EXPECT_EQ(proposer_.value(), "latest");
}

TEST_F(PaxosTest, ProposingWithoutAQuorumOrTwiceAborts) {
  vote('a', {kOwn, {}, ""});
  EXPECT_DEATH(proposer_.propose("early"), "is_quorum_");
  for (const char acceptor : {'b', 'c'}) vote(acceptor, {kOwn, {}, ""});
  proposer_.propose("own");
  EXPECT_DEATH(proposer_.propose("second"), "value_");
}

TEST_F(PaxosTest, OnlyAHigherPromisePreempts) {
  EXPECT_EQ(vote('a', {{4, 2}, {}, ""}), Step::kWait);
  EXPECT_EQ(vote('a', {{5, 2}, {}, ""}), Step::kPreempted);
}

}  // namespace
}  // namespace skein::paxos
