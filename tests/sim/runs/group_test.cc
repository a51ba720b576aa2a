#include <gtest/gtest.h>

#include "runs/group_run.h"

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
