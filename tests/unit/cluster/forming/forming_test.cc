#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include <skein/cluster/forming/agreement.h>
#include <skein/cluster/forming/seed_names.h>

namespace skein::forming {
namespace {

using ::testing::HasSubstr;

NodeId id_of(std::size_t number) { return *NodeId::parse(fmt::format("{:040x}", number + 1)); }

// So many nodes on each host.
std::vector<PlanNode> nodes_on(const std::vector<int>& hosts) {
  std::vector<PlanNode> nodes;
  for (std::size_t host = 0; host < hosts.size(); ++host) {
    for (int i = 0; i < hosts[host]; ++i)
      nodes.push_back({id_of(nodes.size()), *parse_seed(fmt::format("10.0.0.{}:{}", host + 1, 7000 + i)), 0});
  }
  return nodes;
}

std::size_t count_shared_hosts(const Plan& plan) {
  std::set<std::pair<std::size_t, std::string>> seen;
  for (const PlanNode& place : plan.nodes) seen.emplace(place.shard, place.address.host);
  return plan.nodes.size() - seen.size();
}

TEST(Plans, ThreeShardsHaveTheRangesOfRedisCli) {
  EXPECT_EQ(choose_plan(nodes_on({2, 2, 2}), 3, {1}).describe().substr(0, 45),
            "10.0.0.1:7000 is the primary of slots 0-5460\n");
  const Plan plan{.shards = 3};
  EXPECT_EQ(plan.slots_of(1), std::pair(Slot{5461}, Slot{10922}));
  EXPECT_EQ(plan.slots_of(2), std::pair(Slot{10923}, Slot{16383}));
}

TEST(Plans, EverySlotHasOneShard) {
  for (std::size_t shards = 1; shards <= kMostSeeds; ++shards) {
    const Plan plan{.shards = shards};
    int next = 0;
    for (std::size_t shard = 0; shard < shards; ++shard) {
      ASSERT_EQ(plan.slots_of(shard).first.value, next);
      next = plan.slots_of(shard).second.value + 1;
    }
    ASSERT_EQ(next, kSlotCount);
  }
}

TEST(Plans, NoShardHasTwoNodesOnAHostWhereThereAreHostsEnough) {
  const std::vector<std::pair<std::vector<int>, std::size_t>> layouts{
      {{2, 2, 2}, 3}, {{3, 3}, 3},       {{3, 3, 3}, 3},          {{1, 1, 1, 1, 1, 1}, 3}, {{3, 2, 1}, 3},
      {{4, 4, 4}, 4}, {{2, 2, 2, 2}, 4}, {{64, 64, 64, 64}, 128}, {{6, 6, 6}, 6},          {{4, 4, 4}, 6}};
  for (const auto& [hosts, shards] : layouts) {
    const Plan plan = choose_plan(nodes_on(hosts), shards, {1});
    EXPECT_EQ(count_shared_hosts(plan), 0U) << plan.describe();
    std::map<std::size_t, std::size_t> sizes;
    for (const PlanNode& place : plan.nodes) ++sizes[place.shard];
    for (const auto& [shard, size] : sizes) EXPECT_EQ(size, plan.nodes.size() / shards);
  }
}

TEST(Plans, UseHostNamesAndZones) {
  const std::vector<PlanNode> nodes = nodes_on({1, 1, 1, 1, 1, 1});
  const Location places[] = {{"a", "1"}, {"a", "1"}, {"b", "1"}, {"c", "2"}, {"d", "3"}, {"d", "3"}};
  LocationsById locations;
  for (std::size_t i = 0; i < nodes.size(); ++i) locations[nodes[i].id] = places[i];
  std::set<std::pair<std::size_t, std::string>> copies;
  std::set<std::string> primaries;
  for (const PlanNode& node : choose_plan(nodes, 3, {1}, {}, locations).nodes) {
    if (copies.size() < 3) primaries.insert(locations.at(node.id).zone);
    EXPECT_TRUE(copies.emplace(node.shard, locations.at(node.id).zone).second);
  }
  EXPECT_EQ(primaries.size(), 3U);
}

TEST(Plans, TheOrderOfTheSeedsDoesNotMatter) {
  auto nodes = nodes_on({3, 2, 3});
  const Plan plan = choose_plan(nodes, 4, {1});
  std::ranges::reverse(nodes);
  EXPECT_EQ(choose_plan(nodes, 4, {1}), plan);
}

TEST(Plans, ShardsByDefault) {
  const auto shards = [](std::size_t seeds, std::size_t replicas) {
    return ClusterSpec{std::vector<ServerAddress>(seeds), 0, replicas}.shards_or_default();
  };
  EXPECT_EQ(shards(1, 1), 1U);
  EXPECT_EQ(shards(3, 1), 3U);
  EXPECT_EQ(shards(6, 1), 3U);
  EXPECT_EQ(shards(6, 0), 6U);
  EXPECT_EQ(shards(9, 1), 4U);
  EXPECT_EQ(shards(9, 2), 3U);
}

// Three primaries, on `hosts`, as a node at `own` sees them.
Topology seen_from(const ServerAddress& own, const std::vector<int>& hosts) {
  Topology topology(Node{.id = id_of(99),
                         .address = {own.host, own.port},
                         .flags = NodeFlag::kMyself | NodeFlag::kPrimary});
  for (const PlanNode& place : nodes_on(hosts)) {
    const auto index = topology.add(
        {.id = place.id, .address = {place.address.host, place.address.port}, .flags = NodeFlag::kPrimary});
    topology.set_owner(Slot{index->value}, *index);
  }
  return topology;
}

void add_replica(Topology& topology, NodeIndex primary, NodeFlags more = {}) {
  (void)topology.add({.id = id_of(100 + topology.node_count()),
                      .address = {"10.0.9.9", 7000},
                      .primary = primary,
                      .flags = more.set(NodeFlag::kReplica)});
}

TEST(Spares, ThatComeAtOnceTakeDifferentPrimariesOnOtherHosts) {
  std::set<NodeIndex> chosen;
  for (const char* host : {"10.0.0.1", "10.0.0.2", "10.0.0.3"}) {
    const Topology topology = seen_from({host, 7001}, {1, 1, 1});
    const NodeIndex primary = choose_primary_in_need(topology, 1);
    EXPECT_NE(topology.node(primary).address.ip, host);
    chosen.insert(primary);
  }
  EXPECT_EQ(chosen.size(), 3U);
  chosen.clear();
  for (const std::uint16_t port : {7003, 7004, 7005})
    chosen.insert(choose_primary_in_need(seen_from({"10.0.0.1", port}, {3}), 1));
  EXPECT_EQ(chosen.size(), 3U);
}

TEST(Spares, AvoidTheirOwnHostAndThenTheirZone) {
  const Topology topology = seen_from({"10.0.0.4", 7000}, {1, 1, 1});
  std::vector<Location> locations{{"a", "1"}, {"a", "1"}, {"b", "1"}, {"c", "2"}};
  EXPECT_EQ(choose_primary_in_need(topology, 1, locations), NodeIndex{3});
  locations.back() = {"a", "1"};
  EXPECT_EQ(choose_primary_in_need(topology, 1, locations), NodeIndex{2});
}

TEST(Spares, CountOnlyReplicasThatAreUp) {
  Topology topology = seen_from({"10.0.0.4", 7000}, {1, 1, 1});
  add_replica(topology, {1});
  add_replica(topology, {2}, NodeFlag::kFail);
  add_replica(topology, {3});
  EXPECT_EQ(choose_primary_in_need(topology, 1), NodeIndex{2});
  add_replica(topology, {2});
  EXPECT_EQ(choose_primary_in_need(topology, 1), kNoNode);
}

TEST(Spares, LeaveOnlyAPrimaryThatHasTooMany) {
  Topology topology = seen_from({"10.0.0.4", 7000}, {1, 1});
  topology.edit(kSelf, [](Node& self) {
    self.flags = NodeFlag::kMyself | NodeFlag::kReplica;
    self.primary = {1};
  });
  EXPECT_EQ(choose_primary_in_need(topology, 1), kNoNode);
  add_replica(topology, {1});
  EXPECT_EQ(choose_primary_in_need(topology, 1), NodeIndex{2});
}

TEST(Talk, IsReadAsItWasWritten) {
  auto nodes = nodes_on({2, 2});
  nodes[0].address = *parse_seed("[fd00::1]:60000@7");
  const Plan plan = choose_plan(nodes, 2, {5});
  const Question question{id_of(1), {3, id_of(1)}, plan, true};
  EXPECT_EQ(parse_question(encode(question)), question);
  const Answer answer{{Stage::kJoining, {{4, id_of(2)}, {3, id_of(1)}, plan}},
                      7,
                      id_of(3),
                      true,
                      true,
                      true,
                      true,
                      6,
                      ~0ULL,
                      3,
                      2};
  EXPECT_EQ(parse_answer(encode(answer)), answer);
  EXPECT_EQ(parse_forming_state("currentEpoch 4" + encode(answer.memory) + " later 1"), answer.memory);
  EXPECT_EQ(encode(FormingState{}), "");
}

TEST(Talk, APlanThatCannotBeCarriedOutIsNotRead) {
  const std::string a = id_of(1).str();
  const std::string b = id_of(2).str();
  const auto is_read = [](const std::string& plan) {
    return parse_forming_state("formStage planned formPlan " + plan).has_value();
  };
  EXPECT_TRUE(is_read(fmt::format("1,1,{},h:1,0,{},h:2,0", a, b)));
  for (const std::string& plan :
       {std::string("1,1"), fmt::format("1,0,{},h:1,0", a), fmt::format("1,2,{},h:1,0", a),
        fmt::format("0,1,{},h:1,0", a), fmt::format("1,1,{},h:1,0,{},h:2,0", a, a),
        fmt::format("1,1,{},h:1,0,{},h:2,1", a, b), fmt::format("1,2,{},h:1,1,{},h:2,0", a, b),
        fmt::format("1,1,{},h:0,0", a), fmt::format("1,1,{},h;rm:1,0", a),
        fmt::format("{},1,{},h:1,0", ~0ULL, a)})
    EXPECT_FALSE(is_read(plan)) << plan;
  EXPECT_FALSE(parse_forming_state("formStage planned"));
}

// Six free seeds that all answer.
class Surveys : public ::testing::Test {
 protected:
  Surveys() {
    for (const PlanNode& node : nodes_on({2, 2, 2})) {
      wish.seeds.push_back(node.address);
      survey.push_back(
          {node.address, SeedReply{node.id,
                                   {node.address.host, node.address.port, 0, node.address.bus_port},
                                   {},
                                   false,
                                   Answer{.would_plan = true, .seeds = 6, .shards = 3, .replicas = 1}}});
    }
  }
  Answer& answer(std::size_t seed) { return *survey[seed].reply->answer; }
  SurveyFinding judged_by(std::size_t seed, Quorum quorum = Quorum::kAll) {
    return check_survey(survey, {id_of(seed), wish, quorum, quorum == Quorum::kMajority});
  }
  void make_member(std::size_t seed, std::size_t cluster) {
    answer(seed).members = 3;
    answer(seed).cluster = id_of(cluster);
  }
  // The planner's question reaches these seeds.
  void put(const Planner& planner, std::initializer_list<std::size_t> seeds) {
    for (const std::size_t seed : seeds) apply_question(answer(seed).memory, planner.question());
  }
  Planner::Step step(Planner& planner, std::size_t seed) {
    return planner.on_survey(survey, {id_of(seed), wish}, answer(seed).memory);
  }

  ClusterSpec wish;
  std::vector<SeedView> survey;
};

TEST_F(Surveys, TheLowestIdThatIsWillingPlans) {
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kPlan);
  EXPECT_EQ(judged_by(1).verdict, SurveyVerdict::kAnotherPlans);
  EXPECT_EQ(judged_by(9).verdict, SurveyVerdict::kNotASeed);
  answer(0).would_plan = false;
  EXPECT_EQ(judged_by(1).verdict, SurveyVerdict::kPlan);
}

TEST_F(Surveys, AllSeedsAreNeededOrByOrderMoreThanHalf) {
  survey[5].reply.reset();
  EXPECT_EQ(judged_by(0).reason, "1 of 6 seeds do not answer at their bus port: 10.0.0.3:7001");
  survey[4].reply.reset();
  EXPECT_EQ(judged_by(1, Quorum::kMajority).verdict, SurveyVerdict::kPlan);
  EXPECT_EQ(plan_for(survey, wish).nodes.size(), 4U);
  EXPECT_EQ(plan_for(survey, wish).shards, 3U);
  survey[3].reply.reset();
  EXPECT_EQ(judged_by(1, Quorum::kMajority).verdict, SurveyVerdict::kSilent);
}

TEST_F(Surveys, EachRefusalNamesItsSeed) {
  const std::vector<std::pair<SurveyVerdict, std::function<void()>>> spoilers{
      {SurveyVerdict::kHasData, [&] { answer(3).has_keys = true, answer(3).cluster = id_of(3); }},
      {SurveyVerdict::kLoading, [&] { answer(3).is_loading = true; }},
      {SurveyVerdict::kOtherCluster, [&] { answer(3).members = 2; }},
      {SurveyVerdict::kOtherCluster, [&] { make_member(3, 77); }},
      {SurveyVerdict::kUnsupported, [&] { survey[3].reply->answer.reset(); }},
      {SurveyVerdict::kSameNode, [&] { survey[3].reply->id = id_of(2); }},
      {SurveyVerdict::kSameNode, [&] { survey[3].reply->address = survey[2].reply->address; }},
      {SurveyVerdict::kSpecMismatch, [&] { answer(3).shards = 2; }}};
  for (const auto& [verdict, spoil] : spoilers) {
    const SeedView before = survey[3];
    spoil();
    EXPECT_EQ(judged_by(0).verdict, verdict);
    EXPECT_THAT(judged_by(0).reason, HasSubstr("10.0.0.2:7001"));
    survey[3] = before;
  }
}

TEST_F(Surveys, AClusterIsJoinedThatHasTheSameSeedsOrMostOfThem) {
  make_member(1, 1);
  answer(1).seeds_digest = digest_of(wish.seeds);
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kJoin);
  answer(1).seeds_digest = 0;
  make_member(2, 1);
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kOtherCluster);
  make_member(3, 1);
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kJoin);
  make_member(4, 77);
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kOtherCluster);
}

TEST_F(Surveys, AClusterWithAShorterSeedListIsJoined) {
  make_member(1, 1);
  answer(1).seeds = 3;
  EXPECT_EQ(judged_by(5).verdict, SurveyVerdict::kOtherCluster) << "one seed may be a typo";
  answer(1).seeds_digest = digest_of(std::span(wish.seeds).first(3));
  EXPECT_EQ(judged_by(5).verdict, SurveyVerdict::kJoin);
  answer(1).seeds_digest = 0;
  make_member(4, 1);
  EXPECT_EQ(judged_by(5).verdict, SurveyVerdict::kJoin);
}

TEST_F(Surveys, AClusterOfOneNodeIsJoinedWithALongerSeedList) {
  answer(2) = {.cluster = id_of(2),
               .has_keys = true,
               .seeds = 1,
               .seeds_digest = digest_of({&wish.seeds[2], 1})};
  EXPECT_EQ(judged_by(5).verdict, SurveyVerdict::kHasData);
  survey[2].reply->current_epoch = {1};
  EXPECT_EQ(judged_by(5).verdict, SurveyVerdict::kJoin);
}

TEST_F(Surveys, QuorumsOfASharedNameAreCountedAgainstTheConfiguredSize) {
  wish.seeds = {*parse_seed("nodes.test:7000")};
  for (std::size_t i = 0; i < survey.size(); ++i) answer(i).seeds = 1;
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kSizeUnknown);
  wish.shards = 3;
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kPlan);
  survey.resize(4);
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kTooFew);
  EXPECT_EQ(judged_by(0, Quorum::kMajority).verdict, SurveyVerdict::kPlan);
  survey.resize(3);
  EXPECT_EQ(judged_by(0, Quorum::kMajority).verdict, SurveyVerdict::kTooFew);
  survey.resize(1);
  wish.shards = 1;
  EXPECT_EQ(judged_by(0).verdict, SurveyVerdict::kTooFew);
}

TEST(SeedNames, EachNodeCountsOnce) {
  const auto silent = [](const char* ip) { return SeedView{{}, std::nullopt, ip}; };
  const auto node = [](std::size_t number, const char* ip) {
    return SeedView{{}, SeedReply{id_of(number), {}, {}, false, Answer{.machine_ips = {"10.9.0.1"}}}, ip};
  };
  const auto chosen = [](std::vector<SeedView> addresses) {
    std::string ips;
    for (const SeedView& view : choose_one_address_per_node(std::move(addresses))) ips += view.ip + " ";
    return ips;
  };
  EXPECT_EQ(chosen({silent("::1"), node(1, "127.0.0.1")}), "127.0.0.1 ");
  EXPECT_EQ(chosen({node(1, "::1"), node(1, "127.0.0.1")}), "::1 ");
  EXPECT_EQ(chosen({silent("::1"), silent("127.0.0.1")}), "::1 ");
  EXPECT_EQ(chosen({silent("10.9.0.1"), node(1, "10.0.0.1")}), "10.0.0.1 ");
  EXPECT_EQ(chosen({silent("10.0.0.2"), node(1, "10.0.0.1")}), "10.0.0.1 10.0.0.2 ");
  EXPECT_EQ(chosen({node(1, "10.0.0.1"), node(2, "fd00::2")}), "10.0.0.1 fd00::2 ");
}

TEST(Talk, MachineAddressesAreValidatedAndLimited) {
  Answer answer{.is_spare = true, .machine_ips = std::vector<std::string>(kMaxMachineIps, "fd00::1")};
  EXPECT_EQ(parse_answer(encode(answer)), answer);
  answer.machine_ips.emplace_back("10.0.0.1");
  EXPECT_FALSE(parse_answer(encode(answer)));
  EXPECT_FALSE(parse_answer("members 1 ips name"));
}

TEST_F(Surveys, EpochsOfNodesThatWereResetAreLeftBehind) {
  survey[2].reply->current_epoch = {41};
  EXPECT_EQ(plan_for(survey, wish).first_epoch, Epoch{42});
}

TEST_F(Surveys, APlanIsAgreedOnWhenAllHaveAcceptedIt) {
  Planner planner;
  ASSERT_EQ(step(planner, 0), Planner::Step::kAsk);
  put(planner, {0, 1, 2, 3, 4});
  EXPECT_EQ(step(planner, 0), Planner::Step::kWait);
  put(planner, {5});
  ASSERT_EQ(step(planner, 0), Planner::Step::kAsk);
  put(planner, {0, 1, 2, 3, 4});
  EXPECT_EQ(step(planner, 0), Planner::Step::kWait);
  put(planner, {5});
  EXPECT_EQ(step(planner, 0), Planner::Step::kAgreed);
}

TEST_F(Surveys, ASecondPlannerTakesOverWhatTheFirstMayHaveAgreedOn) {
  Planner first;
  (void)step(first, 0);
  put(first, {0, 1, 2, 3, 4, 5});
  (void)step(first, 0);
  put(first, {0, 1, 2, 3, 4, 5});
  survey[0].reply.reset();
  Planner second;
  (void)step(second, 1);
  put(second, {1, 2, 3, 4, 5});
  ASSERT_EQ(step(second, 1), Planner::Step::kAsk);
  EXPECT_EQ(second.question().plan, first.question().plan);
}

TEST_F(Surveys, AnOlderBallotIsNotTakenAfterAPromise) {
  Planner first;
  (void)step(first, 0);
  put(first, {0, 1, 2, 3, 4, 5});
  (void)step(first, 0);
  Planner second;
  (void)step(second, 1);
  put(second, {1});
  put(first, {0, 1, 2, 3, 4, 5});
  EXPECT_TRUE(answer(1).memory.plan().nodes.empty());
  EXPECT_EQ(step(first, 0), Planner::Step::kPreempted);
}

TEST(Ballots, AStrangerCannotUseThemUp) {
  FormingState memory;
  EXPECT_TRUE(apply_question(memory, {id_of(1), {std::uint64_t{1} << 54, id_of(1)}}));
  EXPECT_EQ(memory.vote.promised.round, 1U << 16);
}

}  // namespace
}  // namespace skein::forming
