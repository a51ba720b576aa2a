#include <gtest/gtest.h>

#include "runs/clients.h"
#include "runs/promotion_run.h"
#include "sim.h"

namespace skein::sim {
namespace {

TEST(PromotionSeeds, TheBestCandidateWins) {
  // These runs write mostly during faults, and a sixth of them start with sync-replication off.
  const auto sum = run_seeds(100, [](Seed seed) { return run_promotion_seed(seed); },
                             {{exemption::kNotReplicated.name, {.seeds = 45, .writes = 5}},
                              {exemption::kSyncOff.name, {.seeds = 17}},
                              {exemption::kEmptiedAfterMove.name, {.seeds = 2}}});
  if (!sum) return;
  EXPECT_GE(sum->count(EventKind::kElectionWon), sum->seeds);
}

// Each of these situations occurs in fewer than 1 of 1,000 seeds.
TEST(RarePromotions, LoseNoData) {
  const std::pair<std::uint64_t, const char*> runs[] = {
      {7200175, "a confirmation overrides the promotion of the replica with the newest data"},
      {7201800, "a replica that missed a promotion is elected while the new primary is paused"},
      {7300271, "the newest copy is unreachable and is not listed under the shard's record"}};
  for (const auto& [seed, situation] : runs)
    EXPECT_EQ(run_promotion_seed(Seed{seed}).broken, std::nullopt) << situation;
}

// This is just outside the exemption that validity_factor_0_successor_has_only_pings.story needs, because no
// election has given up the keys of the other replica. The product makes no such offer, so the test reports
// one.
TEST(EmptySuccessor, IsAViolationUnlessAnElectionHasGivenUpTheKeys) {
  Sim sim(Seed{1});
  ClusterShape shape;
  shape.replicas_each = 2;
  shape.validity_factor = 0;
  const Cluster cluster = sim.cluster(shape);
  Host& primary = sim.host(cluster.primary(Shard{0}));
  Host& successor = sim.host(cluster.replicas(Shard{0}).front());
  sim.run_for(seconds{12});
  sim.network().cut(primary.data().machine(), successor.data().machine());
  Clients clients(sim, 7, {Slot{7}});
  ASSERT_TRUE(clients.put_to_rest(20));
  sim.run_for(milliseconds{100});
  const Dataset& data = successor.data().data();
  ASSERT_NE(data.offset(), ReplOffset{});
  ASSERT_EQ(data.stamp().last_write, ReplOffset{});

  primary.kill();
  primary.lose_data();
  primary.start();
  sim.data().on_offered(primary, successor.machine());
  ASSERT_TRUE(successor.fail_over("takeover"));
  sim.run_for(milliseconds{500});
  EXPECT_EQ(sim.take_violation(), successor.name() + " takes a place and has no data for it");
}

}  // namespace
}  // namespace skein::sim
