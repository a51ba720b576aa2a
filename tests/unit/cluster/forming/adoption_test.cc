#include <skein/cluster/forming/adoption.h>

#include <gtest/gtest.h>

#include <skein/cluster/node/migration/rebalance_plan.h>
#include <skein/cluster/node/types/saved_state.h>

namespace skein::forming {

namespace {

class GroupSurvey : public testing::Test {
 protected:
  GroupSurvey() {
    for (const char digit : {'1', '2', '3'}) {
      const std::string ip = std::string("10.0.0.") + digit;
      spec_.seeds.push_back({ip, 6379, 16379});
      survey_.push_back({spec_.seeds.back(), SeedReply{*NodeId::parse(std::string(40, digit)),
                                                       {ip, 6379, 0, 16379},
                                                       {},
                                                       false,
                                                       Answer{.group = "g"}}});
    }
  }
  Answer& answer(std::size_t index) { return *survey_[index].reply->answer; }
  const NodeId& id(std::size_t index) { return survey_[index].reply->id; }
  void give_data(std::size_t index, char stream, std::uint64_t offset) {
    answer(index).has_keys = true;
    answer(index).replication_id = *ReplicationId::parse(std::string(40, stream));
    answer(index).offset = offset;
  }
  SurveyVerdict verdict(bool is_manual = false, Quorum quorum = Quorum::kAll) {
    return check_survey(survey_, {id(0), spec_, quorum, is_manual}).verdict;
  }

  ClusterSpec spec_{.shards = 1, .replicas = 2, .group = "g"};
  std::vector<SeedView> survey_;
};

TEST_F(GroupSurvey, AnEmptyGroupAvoidsWitnessesAndNodesThatMustNotBePromoted) {
  answer(0).is_witness = answer(1).avoids_promotion = true;
  const Plan plan = plan_for(survey_, spec_);
  EXPECT_EQ(plan.describe(true),
            "10.0.0.3:6379 is the primary\n  10.0.0.2:6379 is its replica\n10.0.0.1:6379 is a witness\n");
  EXPECT_FALSE(plan.is_adoption());
  answer(1).is_witness = answer(2).is_witness = true;
  EXPECT_EQ(verdict(), SurveyVerdict::kTooFew);
}

TEST_F(GroupSurvey, SeedsWithDataNeedOneReplicationIdAndAllAnswers) {
  give_data(0, 'a', 5);
  give_data(1, 'b', 9);
  EXPECT_EQ(verdict(), SurveyVerdict::kHasData);
  give_data(1, 'a', 9);
  EXPECT_EQ(verdict(), SurveyVerdict::kPlan);
  EXPECT_EQ(plan_for(survey_, spec_).nodes.front().id, id(1));
  survey_[2].reply.reset();
  EXPECT_EQ(verdict(true, Quorum::kMajority), SurveyVerdict::kSilent);
}

TEST_F(GroupSurvey, RunningServersAreAdoptedOnlyOnRequestAndInStableRoles) {
  give_data(1, 'a', 9);
  give_data(2, 'a', 5);
  answer(1).is_plain = answer(1).is_replica = answer(2).is_plain = true;
  EXPECT_EQ(verdict(), SurveyVerdict::kHasData);
  EXPECT_EQ(verdict(true), SurveyVerdict::kPlan);
  EXPECT_EQ(plan_for(survey_, spec_).nodes.front().id, id(2));
  answer(2).is_failing_over = true;
  EXPECT_EQ(verdict(true), SurveyVerdict::kHasData);
  answer(2).is_failing_over = false;
  survey_[2].reply->address.ip = "127.0.0.1";
  EXPECT_EQ(verdict(true), SurveyVerdict::kHasData);
}

TEST_F(GroupSurvey, AnAbortedBallotIsNotAcceptedAgain) {
  give_data(0, 'a', 5);
  const Question question{id(0), {1, id(0)}, plan_for(survey_, spec_)};
  answer(0).memory = vote_on_group_plan(answer(0), id(0), question);
  ASSERT_TRUE(answer(0).memory.awaits_adoption());
  EXPECT_EQ(parse_answer(encode(answer(0))), answer(0));
  EXPECT_EQ(parse_question(encode(question)), question);
  EXPECT_FALSE(parse_question(encode(question) + " witnesses 3"));
  EXPECT_FALSE(parse_forming_state("formAdopted " + std::string(40, 'a')));
  answer(0).memory = without_adoption(answer(0).memory);
  EXPECT_FALSE(vote_on_group_plan(answer(0), id(0), question).awaits_adoption());
}

TEST_F(GroupSurvey, ASavedWitnessGetsNoSlotsFromARebalance) {
  const std::string text =
      id(0).str() + " 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-16383\n" + id(1).str() +
      " 10.0.0.2:6379@16379 master - 0 0 2 connected\nvars currentEpoch 2 lastVoteEpoch 0";
  const auto count_moves = [](const std::string& conf) {
    return plan_rebalance(parse_nodes_conf(conf)->topology, {}, 0, {})->moves.size();
  };
  EXPECT_EQ(count_moves(text + "\n"), 1U);
  EXPECT_EQ(count_moves(text + " witness " + id(1).str() + "\n"), 0U);
  for (const char* malformed : {" witness x\n", " groupDissolvedBy x\n", " groupReplicaOf x\n"})
    EXPECT_FALSE(parse_nodes_conf(text + malformed)) << malformed;
}

}  // namespace

}  // namespace skein::forming
