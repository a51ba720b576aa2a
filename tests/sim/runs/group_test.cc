#include <gtest/gtest.h>

#include <algorithm>

#include "runs/group_run.h"
#include "runs/group_stage.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kGroupSeedsInCi = 10;
#else
constexpr std::uint64_t kGroupSeedsInCi = 40;
#endif

TEST(GroupSeeds, FormingAdoptingAndDissolvingLoseNothing) {
  const auto sum = run_seeds(kGroupSeedsInCi, [](Seed seed) { return run_group_seed(seed); });
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kWrite), sum->seeds * 50);
}

// In this run a partition delays a request with the group's first plan until after the dissolution.
TEST(DissolvedGroup, FormsAgainAfterADelayedRequestWithItsOldPlan) {
  EXPECT_EQ(run_group_seed(Seed{171866972}, false).finding(), std::nullopt);
}

// A node can be deleted before its first heartbeat, and its replacement is recognized by the hostname.
TEST(NewGroup, KnowsTheHostnamesBeforeTheFirstHeartbeat) {
  GroupStage stage(1, {3, 0, seconds{1}});
  for (const auto& host : stage.sim.hosts())
    host->configure([&](NodeSettings& settings) { settings.announce_hostname = host->name(); });
  stage.set_seeds();
  stage.sim.heal();
  const auto has_peers = [](const auto& host) { return host->node().topology().node_count() == 3; };
  ASSERT_TRUE(stage.sim.run_until([&] { return std::ranges::any_of(stage.sim.hosts(), has_peers); },
                                  seconds{10}, microseconds{20}));
  const Host& first = **std::ranges::find_if(stage.sim.hosts(), has_peers);
  first.node().topology().for_each_node([](NodeIndex, const Node& node) { EXPECT_NE(node.hostname, ""); });
}

TEST(WitnessSeeds, AWitnessVotesAndHoldsNothing) {
  const auto sum = run_seeds(kGroupSeedsInCi / 5, run_witness_seed);
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kProtectedWrite), sum->seeds * 50);
}

class GroupMembership : public testing::TestWithParam<GroupScenario> {};

TEST_P(GroupMembership, Passes) {
  for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed)
    EXPECT_EQ(GetParam().run(seed), std::nullopt) << "seed " << seed;
}

INSTANTIATE_TEST_SUITE_P(Each, GroupMembership,
                         testing::ValuesIn(group_scenarios().begin(), group_scenarios().end()),
                         [](const auto& scenario) { return std::string(scenario.param.name); });

}  // namespace

}  // namespace skein::sim
