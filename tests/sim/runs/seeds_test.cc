// Many seeds, each a cluster in trouble; and that a seed is the same run each time.
#include <gtest/gtest.h>

#include "seed_run.h"
#include "twice_told.h"

#include "stage.h"

namespace skein::sim {

namespace {

#ifdef SKEIN_SANITIZED
constexpr std::uint64_t kSeedsInCi = 40;  // some ten times as slow each
constexpr std::uint64_t kFewestElections = 80;
constexpr std::uint64_t kHeirSeedsInCi = 5;
constexpr std::uint64_t kRestartSeedsInCi = 5;
constexpr std::uint64_t kSplitSeedsInCi = 5;
#else
constexpr std::uint64_t kSeedsInCi = 200;
constexpr std::uint64_t kFewestElections = 500;
constexpr std::uint64_t kHeirSeedsInCi = 30;
constexpr std::uint64_t kRestartSeedsInCi = 30;
constexpr std::uint64_t kSplitSeedsInCi = 40;
#endif

TEST(Seeds, NoRuleIsBrokenAndAllAgreeOnceFaultsEnd) {
  const auto sum = run_seeds(kSeedsInCi, [](Seed seed) {
    SeedRun run = run_seed(seed);
    if (run.broken) return run;
    EXPECT_GE(run.nodes, kFewestNodes) << "seed " << seed.value;
    EXPECT_GE(run.tally.all_faults(), kFewestFaults) << "seed " << seed.value;
    EXPECT_GE(run.span, kShortestSeed) << "seed " << seed.value;
    return run;
  });
  if (!sum) return;
  // One seed can lose every copy of its old keys, so only the total has a minimum.
  EXPECT_GE(sum->count(EventKind::kOldKeyChecked), sum->seeds);
  EXPECT_GE(sum->count(FaultKind::kStaleRestart), sum->seeds / 4);
  EXPECT_GE(sum->count(EventKind::kElectionWon), kFewestElections);
}

// Whom a replica follows changes while it can copy from nobody: who stands then holds the data of the place
// it takes.
TEST(HeirSeeds, NobodyStandsWithTheDataOfOthers) {
  const auto sum =
      run_seeds(kHeirSeedsInCi, [](Seed seed) { return run_seed(seed, true, Trouble::Mixture::kHeirs); });
  if (!sum) return;
  EXPECT_GE(sum->count(FaultKind::kReplicationCut), sum->seeds / 2);
  EXPECT_GE(sum->count(FaultKind::kReplicate), sum->seeds / 2);
}

// All members start anew, with epochs of elections that nobody knows the end of: whoever writes at once must
// know that it was not replaced.
TEST(RestartSeeds, NobodyWritesInThePlaceOfItsHeir) {
  const auto sum = run_seeds(kRestartSeedsInCi,
                             [](Seed seed) { return run_seed(seed, true, Trouble::Mixture::kRestarts); });
  if (!sum) return;
  EXPECT_GE(sum->count(FaultKind::kWholeRestart), 2 * sum->seeds);
}

TEST(SplitSeeds, VotersThatMissTheOutcomeMakeNoMajorityOfTheirOwn) {
  // Every seed partitions a primary that has clients.
  run_seeds(kSplitSeedsInCi, [](Seed seed) { return split_amid_an_election(seed.value); },
            {{exemption::kNotReplicated.name, {.seeds = 80, .writes = 3}}});
}

// Host 2 hands over to 5, and the network splits before it hears that 5 has won. Host 1 goes on writing by
// 5's answers: with the vote of 2 and that of 0 its replica would be elected beside it.
TEST(SplitSeeds, APrimaryThatHandsOverVotesForNobodyElse) {
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    Stage stage(seed, {.primaries = 3, .replicas_each = 1, .node_timeout = seconds{1}});
    Sim& sim = stage.sim;
    const ClusterNode& heir = sim.host(HostId{5}).node();
    const Epoch before = heir.current_epoch();
    sim.host(HostId{2}).shut_down();
    ASSERT_TRUE(sim.run_until([&] { return heir.topology().self().config_epoch > before; }, seconds{2},
                              microseconds{200}));
    sim.cut_apart({HostId{1}, HostId{5}});
    // A primary that keeps running after its pause is a documented exception (src/cluster/README.md).
    const Host& stopping = sim.host(HostId{2});
    ASSERT_TRUE(sim.run_until([&] { return !stopping.is_up() || !stopping.node().is_yielding(); }, seconds{6},
                              kStep));
    sim.host(HostId{2}).stop_cleanly();
    sim.run_for(seconds{3});
    ASSERT_TRUE(sim.host(HostId{4}).node().topology().self().is_replica()) << "seed " << seed;
    ASSERT_EQ(sim.take_violation(), std::nullopt) << "seed " << seed;
  }
}

TEST(Seeds, ASeedIsTheSameRunEachTime) {
  for (std::uint64_t seed = 1; seed <= seeds_up_to(3); ++seed) {
    const SeedRun once = run_seed(Seed{seed}, false);
    const SeedRun again = run_seed(Seed{seed}, false);
    EXPECT_EQ(once.fingerprint, again.fingerprint) << "seed " << seed;
    EXPECT_EQ(once.tally.events, again.tally.events) << "seed " << seed;
  }
}

}  // namespace

}  // namespace skein::sim
