#include <skein/cluster/node/rules/role_check.h>

#include <algorithm>

#include <gtest/gtest.h>

namespace skein {
namespace role_check_test {

using std::chrono_literals::operator""ms;

constexpr milliseconds kDoubtTimeout{2000};

Node member_called(char name, NodeFlags flags) {
  Node node;
  node.id = *NodeId::parse(std::string(40, name));
  node.flags = flags;
  return node;
}

// This node, two other primaries, and two replicas of its own.
struct Doubt {
  Topology topology{member_called('0', NodeFlag::kPrimary | NodeFlag::kMyself)};
  std::vector<NodeIndex> voters;
  std::vector<NodeIndex> replicas;
  RoleCheck inquiry;
  MonoTime now{std::chrono::hours{1}};

  Doubt() {
    topology.edit(kSelf, [](Node& node) { node.config_epoch = {1}; });
    topology.set_owner({0}, kSelf);
    for (const char name : {'1', '2'}) {
      voters.push_back(*topology.add(member_called(name, NodeFlag::kPrimary)));
      topology.set_owner({static_cast<std::uint16_t>(name - '0')}, voters.back());
    }
    for (const char name : {'a', 'b'}) replicas.push_back(add_replica(name));
    inquiry.remember_electorate(topology);
  }

  NodeIndex add_replica(char name) {
    Node node = member_called(name, NodeFlag::kReplica);
    node.primary = kSelf;
    return *topology.add(node);
  }
  bool judge() { return inquiry.update(topology, now, kDoubtTimeout); }
  // Asks everybody who is to be asked, and says who that was.
  std::vector<NodeIndex> ask() {
    EXPECT_FALSE(judge());
    const auto asked = inquiry.nodes_to_ask(topology, now);
    for (const NodeIndex node : asked) inquiry.on_asked(node, now);
    return asked;
  }
  void answer(NodeIndex node, bool knows_heir = false, bool stands = false, bool follows = true) {
    inquiry.on_answer(node, {inquiry.question(topology).number, knows_heir, stands}, follows);
  }
};

TEST(RoleCheck, EndsWhenAMajorityAndThenAllReplicasKnowOfNobody) {
  Doubt doubt;
  EXPECT_EQ(doubt.ask(), doubt.voters);
  EXPECT_TRUE(doubt.ask().empty()) << "once is enough for a while";
  doubt.answer(doubt.voters[1]);
  EXPECT_EQ(doubt.ask(), doubt.replicas);
  doubt.answer(doubt.replicas[0]);
  EXPECT_FALSE(doubt.judge()) << "one replica may have won";
  doubt.answer(doubt.replicas[1]);
  EXPECT_TRUE(doubt.judge());
  EXPECT_FALSE(doubt.inquiry.is_under_way());
}

TEST(RoleCheck, AReplicaIsAskedAfterTheVotersHaveAnswered) {
  Doubt doubt;
  doubt.ask();
  const auto early = doubt.inquiry.question(doubt.topology).number;
  doubt.answer(doubt.voters[0]);
  doubt.ask();
  for (const NodeIndex replica : doubt.replicas)
    doubt.inquiry.on_answer(replica, {early, false, false}, true);
  EXPECT_FALSE(doubt.judge()) << "what it said before may have changed with a vote";
}

TEST(RoleCheck, WhoKnowsBetterOrStandsIsAskedAgain) {
  using Answer = void (*)(Doubt&);
  const Answer refutations[] = {
      [](Doubt& doubt) { doubt.answer(doubt.voters[1], true); },
      [](Doubt& doubt) {
        doubt.answer(doubt.voters[1]);
        doubt.ask();
        doubt.answer(doubt.replicas[0], false, true);
        doubt.answer(doubt.replicas[1]);
      },
      [](Doubt& doubt) {
        doubt.answer(doubt.voters[1]);
        doubt.ask();
        doubt.answer(doubt.replicas[0]);
        doubt.answer(doubt.replicas[1], false, false, false);
      },
  };
  for (const Answer refute : refutations) {
    Doubt doubt;
    doubt.ask();
    refute(doubt);
    EXPECT_TRUE(doubt.ask().empty());
    doubt.now += 400ms;
    EXPECT_EQ(doubt.ask(), doubt.voters);
  }
}

TEST(RoleCheck, AReplicaThatLeftMeanwhileMayHaveWon) {
  Doubt doubt;
  doubt.topology.edit(doubt.replicas[1], [&](Node& node) { node.primary = doubt.voters[0]; });
  doubt.ask();
  doubt.answer(doubt.voters[0]);
  doubt.ask();
  doubt.answer(doubt.replicas[0]);
  EXPECT_FALSE(doubt.judge());
}

// As the primary that this node replaced just before both ended.
TEST(RoleCheck, AReplicaThatJoinsMeanwhileIsAskedLikeTheOthers) {
  Doubt doubt;
  const NodeIndex joined = *doubt.topology.add(member_called('3', NodeFlag::kReplica));
  doubt.topology.edit(joined, [](Node& node) { node.primary = kSelf; });
  doubt.ask();
  doubt.answer(doubt.voters[0]);
  doubt.ask();
  for (const NodeIndex replica : doubt.replicas) doubt.answer(replica);
  EXPECT_FALSE(doubt.judge());
  doubt.answer(joined);
  EXPECT_TRUE(doubt.judge());
}

// As after a restart of all, when each place has an heir and their claims are yet to come.
TEST(RoleCheck, VotersThatWereReplacedMustBeKnownByTheirHeirs) {
  Doubt doubt;
  const auto replace = [&](NodeIndex voter, std::uint16_t slot) {
    doubt.topology.set_owner({slot}, kNoNode);
    doubt.topology.edit(voter,
                        [](Node& node) { node.flags.clear(NodeFlag::kPrimary).set(NodeFlag::kReplica); });
  };
  replace(doubt.voters[0], 1);
  replace(doubt.voters[1], 2);
  EXPECT_TRUE(doubt.ask().empty()) << "nobody is left to be asked, and the heirs may elect a replica";
  const NodeIndex heir = *doubt.topology.add(member_called('3', NodeFlag::kPrimary));
  doubt.topology.set_owner({1}, heir);
  EXPECT_EQ(doubt.ask(), std::vector{heir});
  doubt.answer(heir);
  EXPECT_EQ(doubt.ask(), doubt.replicas);
}

TEST(RoleCheck, WhoIsAskedKnowsOfOtherVoters) {
  Doubt doubt;  // seen from this node, as one of those that are asked
  const NodeIndex asker = doubt.voters[0];
  const HeirQuestion question{1, hash_electorate(doubt.topology, asker)};
  const SlotBitmap slots = doubt.topology.slots_of(asker);
  EXPECT_FALSE(knows_successor(asker, slots.wire(), {3}, question, doubt.topology));
  doubt.topology.set_owner({3}, *doubt.topology.add(member_called('3', NodeFlag::kPrimary)));
  EXPECT_TRUE(knows_successor(asker, slots.wire(), {3}, question, doubt.topology));
}

TEST(RoleCheck, VotersAreAskedAnewWhereReplicasTakeLong) {
  Doubt doubt;
  doubt.ask();
  doubt.answer(doubt.voters[0]);
  doubt.ask();
  doubt.answer(doubt.replicas[0]);
  doubt.now += kDoubtTimeout / 2;
  doubt.answer(doubt.replicas[1]);
  EXPECT_EQ(doubt.ask(), doubt.voters);
}

TEST(RoleCheck, WhoIsAskedKnowsOfANewerClaimAndOfOtherReplicas) {
  Doubt doubt;  // seen from this node, as one of those that are asked
  const NodeIndex asker = doubt.voters[0];
  const HeirQuestion question{1, hash_electorate(doubt.topology, asker)};
  SlotBitmap slots;
  slots.set({1});
  slots.set({5});
  const auto knows = [&](Epoch epoch, const HeirQuestion& asked) {
    return knows_successor(asker, slots.wire(), epoch, asked, doubt.topology);
  };
  EXPECT_FALSE(knows({3}, question)) << "a slot that is nobody's here says nothing";
  EXPECT_TRUE(knows({3}, {1, question.electorate + 1}));
  doubt.topology.set_owner({5}, doubt.voters[1]);
  doubt.topology.edit(doubt.voters[1], [](Node& node) { node.config_epoch = {2}; });
  EXPECT_FALSE(knows({3}, question));
  EXPECT_TRUE(knows({2}, question));
  doubt.topology.edit(asker, [&](Node& node) {
    node.flags.clear(NodeFlag::kPrimary).set(NodeFlag::kReplica);
    node.primary = doubt.voters[1];
  });
  EXPECT_TRUE(knows({3}, question));
}

}  // namespace role_check_test
}  // namespace skein
