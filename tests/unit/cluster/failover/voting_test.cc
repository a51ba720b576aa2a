#include <skein/cluster/node/rules/epochs.h>
#include <skein/cluster/node/rules/voting.h>

#include <gtest/gtest.h>

namespace skein {
namespace voting_test {

using std::chrono_literals::operator""ms;

const MonoTime kNow{std::chrono::hours{1}};
constexpr milliseconds kTimeout{1000};

Node node_called(char c, NodeFlags flags) {
  Node node;
  node.id = *NodeId::parse(std::string(40, c));
  node.flags = flags;
  return node;
}

// Us with slot 0, a failed primary with slot 1, its replica that asks.
struct Election {
  Topology topology{node_called('b', NodeFlag::kPrimary | NodeFlag::kMyself)};
  NodeIndex primary = *topology.add(node_called('c', NodeFlag::kPrimary | NodeFlag::kFail));
  NodeIndex candidate = *topology.add(node_called('d', NodeFlag::kReplica));
  NodeIndex rival = *topology.add(node_called('e', NodeFlag::kReplica));
  SlotBitmap slots;
  Voter us{.current_epoch = {8}, .last_vote_epoch = {7}};
  VoteRequest ask;

  Election() {
    topology.edit(candidate, [&](Node& node) { node.primary = primary; });
    topology.edit(primary, [](Node& node) { node.config_epoch = {4}; });
    topology.set_owner({0}, kSelf);
    topology.set_owner({1}, primary);
    slots.set({1});
    ask = {candidate, {8}, {4}, slots.wire(), false};
  }
  VoteFacts facts{.now = kNow, .node_timeout = kTimeout};
  [[nodiscard]] VoteVerdict verdict() const { return judge_vote(ask, us, topology, facts); }
  [[nodiscard]] std::string description() const { return describe_vote(verdict(), ask, us, topology, facts); }
};

TEST(Voting, GrantsWhatIsInOrder) {
  Election election;
  EXPECT_EQ(election.verdict(), VoteVerdict::kGrant);
  EXPECT_EQ(election.description(), "Failover auth granted to " + std::string(40, 'd') + " for epoch 8");
}

TEST(Voting, NamesEveryRefusal) {
  {
    Election e;
    e.topology.set_owner({0}, kNoNode);
    EXPECT_EQ(e.verdict(), VoteVerdict::kNotAVoter);
  }
  {
    Election e;
    e.ask.current_epoch = {7};
    EXPECT_EQ(e.verdict(), VoteVerdict::kStaleEpoch);
  }
  {
    Election e;
    e.us.last_vote_epoch = {8};
    EXPECT_EQ(e.verdict(), VoteVerdict::kEpochSpent);
  }
  {
    Election e;
    e.ask.candidate = e.primary;
    EXPECT_EQ(e.verdict(), VoteVerdict::kNotAReplica);
  }
  {
    Election e;
    e.topology.edit(e.candidate, [](Node& node) { node.primary = kNoNode; });
    EXPECT_EQ(e.verdict(), VoteVerdict::kPrimaryUnknown);
  }
  {
    Election e;
    e.topology.edit(e.primary, [](Node& node) { node.flags.clear(NodeFlag::kFail); });
    EXPECT_EQ(e.verdict(), VoteVerdict::kPrimaryStillUp);
    e.ask.forced = true;
    EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
  }
  {
    Election e;
    e.us.last_votes = {{e.primary, e.rival, {7}, kNow - 1999ms}};
    EXPECT_EQ(e.verdict(), VoteVerdict::kVotedTooRecently);
    EXPECT_EQ(e.description(), "Failover auth denied to " + std::string(40, 'd') +
                                   ": can't vote about this master before 1 milliseconds");
    e.us.last_votes[0].at = kNow - 2000ms;
    EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
  }
  {
    Election e;
    e.topology.edit(e.primary, [](Node& node) { node.config_epoch = {5}; });
    EXPECT_EQ(e.verdict(), VoteVerdict::kSlotsMovedOn);
    EXPECT_EQ(e.description(),
              "Failover auth denied to " + std::string(40, 'd') + ": slot 1 epoch (5) > reqEpoch (4)");
  }
}

TEST(Voting, TheOneWhoHasTheVoteIsNoRival) {
  Election e;
  e.us.last_votes = {{e.primary, e.candidate, {7}, kNow - 1ms}};
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant) << "in a newer epoch";
  e.us.note_vote(e.primary, e.candidate, kNow);
  EXPECT_EQ(e.us.last_vote_epoch, Epoch{8});
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrantAgain) << "its answer may have been lost";
  e.facts.primary_heard = kNow;
  EXPECT_EQ(e.verdict(), VoteVerdict::kPrimaryHeard) << "not after the primary has been heard";
  e.facts.primary_heard = {};
  e.ask.candidate = e.rival;
  e.topology.edit(e.rival, [&](Node& node) { node.primary = e.primary; });
  EXPECT_EQ(e.verdict(), VoteVerdict::kEpochSpent);
  e.us.forget(e.candidate);
  e.us.current_epoch = e.ask.current_epoch = {9};
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
}

TEST(Voting, AnOlderVoteIsNotGivenAgain) {
  Election e;
  e.us.last_votes = {{e.primary, e.candidate, {7}, kNow - 1ms}};
  e.us.note_vote(*e.topology.add(node_called('f', NodeFlag::kPrimary)), e.rival, kNow);
  EXPECT_EQ(e.verdict(), VoteVerdict::kEpochSpent) << "this epoch's went to another primary's replica";
}

TEST(Voting, AnotherPrimarysVoteIsSpentAllTheSame) {
  Election e;
  e.us.note_vote(*e.topology.add(node_called('f', NodeFlag::kPrimary)), e.candidate, kNow);
  EXPECT_EQ(e.verdict(), VoteVerdict::kEpochSpent);
}

TEST(Voting, WithheldWhileThePrimaryMayRelyOnThisVoter) {
  Election e;
  e.facts.primary_heard = kNow - 1000ms;
  EXPECT_EQ(e.verdict(), VoteVerdict::kPrimaryHeard);
  EXPECT_EQ(e.description(),
            "Failover auth denied to " + std::string(40, 'd') + ": its master was heard 1000 ms ago");
  e.ask.forced = true;
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
  e.ask.forced = false;
  e.facts.primary_heard = kNow - 1001ms;
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
  e.facts.restarted = kNow - 400ms;
  EXPECT_EQ(e.verdict(), VoteVerdict::kJustRestarted);
  EXPECT_EQ(e.description(),
            "Failover auth denied to " + std::string(40, 'd') + ": this node was restarted 400 ms ago");
  e.facts.restarted = kNow - 1001ms;
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
  e.facts.promoted = kNow - 300ms;
  EXPECT_EQ(e.verdict(), VoteVerdict::kJustPromoted);
  EXPECT_EQ(e.description(),
            "Failover auth denied to " + std::string(40, 'd') + ": this node was promoted 300 ms ago");
  e.facts.promoted = kNow - 1001ms;
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
}

TEST(Voting, WithheldByOneThatMayHaveBeenReplaced) {
  Election e;
  e.facts.without_lease = true;
  EXPECT_EQ(e.verdict(), VoteVerdict::kNoLease);
  EXPECT_EQ(
      e.description(),
      "Failover auth denied to " + std::string(40, 'd') +
          ": this node may have been replaced itself and is waiting for a majority of primaries to answer");
  e.us.note_vote(e.primary, e.candidate, kNow);
  EXPECT_EQ(e.verdict(), VoteVerdict::kNoLease) << "nor given again";
  e.ask.forced = true;
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrantAgain);
  e.facts.is_out_of_touch = true;
  EXPECT_EQ(e.verdict(), VoteVerdict::kNoLease) << "started without data, and nobody has answered it yet";
}

TEST(Epochs, TheSmallerIdMovesOn) {
  Election e;
  EXPECT_TRUE(must_leave_epoch(e.topology, e.primary, {0}));
  EXPECT_FALSE(must_leave_epoch(e.topology, e.primary, {4}));
  const auto smaller = *e.topology.add(node_called('a', NodeFlag::kPrimary));
  EXPECT_FALSE(must_leave_epoch(e.topology, smaller, {0}));
  EXPECT_FALSE(must_leave_epoch(e.topology, e.candidate, {0})) << "a replica has its primary's";
}

TEST(Epochs, ANewOneOnlyWhenSomebodyIsAsHigh) {
  Election e;
  EXPECT_EQ(max_epoch(e.topology, {2}), Epoch{4});
  EXPECT_EQ(max_epoch(e.topology, {9}), Epoch{9});
  EXPECT_TRUE(needs_new_epoch(e.topology, {4}));
  e.topology.edit(kSelf, [](Node& node) { node.config_epoch = {9}; });
  EXPECT_FALSE(needs_new_epoch(e.topology, {9}));
  EXPECT_TRUE(needs_new_epoch(e.topology, {10}));
}

// A primary that asks to stay in its place.
struct Confirmation : Election {
  Confirmation() {
    topology.edit(primary, [](Node& node) { node.flags.clear(NodeFlag::kFail); });
    ask.candidate = primary;
  }
  [[nodiscard]] VoteVerdict confirmed() const { return judge_confirmation(ask, us, topology, facts); }
};

TEST(Confirming, UndoesAnElectionThatNobodyHasHeardOf) {
  Confirmation e;
  e.us.last_votes = {{e.primary, e.candidate, {7}, kNow - 1ms}};
  EXPECT_EQ(e.confirmed(), VoteVerdict::kGrant) << "in a newer epoch";
  e.us.note_confirmation(e.primary, {8}, kNow);
  EXPECT_EQ(e.confirmed(), VoteVerdict::kGrantAgain);
  e.ask.current_epoch = {7};
  EXPECT_EQ(e.confirmed(), VoteVerdict::kEpochSpent);
}

TEST(Voting, RefusesAClaimThatTiesWithTheElectedReplica) {
  Election e;
  e.topology.edit(e.rival, [](Node& node) {
    node.flags.clear(NodeFlag::kReplica).set(NodeFlag::kPrimary);
    node.config_epoch = {4};
  });
  e.topology.set_owner({1}, e.rival);
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant) << "a tie with another shard must not block the failover";
  e.us.last_votes = {{e.primary, e.rival, {4}, kNow - 3 * kTimeout}};
  EXPECT_EQ(e.verdict(), VoteVerdict::kSlotsMovedOn);
  e.ask.candidate = e.primary;
  EXPECT_EQ(judge_confirmation(e.ask, e.us, e.topology, e.facts), VoteVerdict::kSlotsMovedOn);
}

TEST(Confirming, IsRefusedWhereTheElectedOneIsKnownOrMayBe) {
  Confirmation e;
  e.topology.set_owner({1}, e.candidate);
  e.topology.edit(e.candidate, [](Node& node) {
    node.flags.clear(NodeFlag::kReplica).set(NodeFlag::kPrimary);
    node.config_epoch = {7};
  });
  EXPECT_EQ(e.confirmed(), VoteVerdict::kSlotsMovedOn);
  for (MonoTime VoteFacts::*const at : {&VoteFacts::restarted, &VoteFacts::promoted}) {
    Confirmation recent;
    recent.facts.*at = kNow - kTimeout;
    EXPECT_NE(recent.confirmed(), VoteVerdict::kGrant);
    recent.facts.*at -= 1ms;
    EXPECT_EQ(recent.confirmed(), VoteVerdict::kGrant);
  }
  Confirmation alone;
  alone.facts.without_lease = true;
  EXPECT_EQ(alone.confirmed(), VoteVerdict::kNoLease);
}

TEST(Confirming, DoesNotKeepAReplicaFromStandingWhenThePrimaryDiesAfterAll) {
  Election e;
  e.us.note_confirmation(e.primary, {7}, kNow - 1ms);
  EXPECT_EQ(e.verdict(), VoteVerdict::kGrant);
}

// After a standstill of all, primaries ask in epochs of their own, and their requests come in any order.
TEST(Confirming, AnOlderEpochMayStillBeFreeButIsGivenOnce) {
  Voter us{.current_epoch = {20}, .last_vote_epoch = {10}};
  EXPECT_TRUE(us.is_spent({10}));
  EXPECT_TRUE(us.is_spent({9})) << "what was before a restart is not known";
  us.spend({14});
  for (const std::uint64_t free : {11u, 12u, 13u, 15u}) EXPECT_FALSE(us.is_spent({free})) << free;
  for (const std::uint64_t spent : {9u, 10u, 14u}) EXPECT_TRUE(us.is_spent({spent})) << spent;
  us.spend({12});
  EXPECT_TRUE(us.is_spent({12}));
  EXPECT_FALSE(us.is_spent({13}));
  EXPECT_EQ(us.last_vote_epoch, Epoch{14});
  us.spend({78});
  EXPECT_TRUE(us.is_spent({14})) << "the last one that has a bit";
  EXPECT_FALSE(us.is_spent({15}));
  us.spend({100});
  EXPECT_TRUE(us.is_spent({35})) << "too long ago to be known";
  EXPECT_FALSE(us.is_spent({99}));
  us.spend({1000});
  EXPECT_FALSE(us.is_spent({936}));
  EXPECT_TRUE(us.is_spent({935}));
}

}  // namespace voting_test
}  // namespace skein
