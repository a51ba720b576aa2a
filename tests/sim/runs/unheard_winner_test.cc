// A replica wins an election, and is cut off before any node has received its claim. With Redis voters, the
// old primary resumes after the rejoin delay ("Mixed clusters" in docs/internals/cluster.md). These tests
// show that the checks allow this, and still report a write just outside that exception.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/exemptions.h"
#include "rules/write_rules.h"
#include "stage.h"

namespace skein::sim::unheard_winner {

// With this node timeout, the rejoin delay has the same length.
constexpr milliseconds kDelay{5000};

class UnheardWinner : public testing::Test {
 protected:
  // Returns when the winner has been cut off for longer than the rejoin delay. The old primary is down.
  void elect_and_cut_off(bool has_bus_extensions) {
    stage_.emplace(1, ClusterShape{.node_timeout = kDelay, .marks_packets = has_bus_extensions});
    // The winner announces its claim only after it has saved it.
    winner().slow_disk(milliseconds{20}, milliseconds{20});
    old_primary().kill();
    const auto has_won = [&] { return winner().node().topology().self().is_primary(); };
    ASSERT_TRUE(sim().run_until(has_won, 3 * kDelay, milliseconds{1}));
    sim().cut_off(winner().id());
    sim().run_for(kDelay + seconds{1});
    ASSERT_TRUE(winner().durable()->is_primary);
    ASSERT_FALSE(sim().data().last_acknowledgement(winner()).has_value());
  }

  // The old primary runs for longer than the rejoin delay, but has no majority and so does not resume.
  void restart_in_isolation() {
    sim().cut_off(old_primary().id());
    old_primary().start();
    sim().run_for(kDelay + seconds{1});
  }

  void mend(const Host& a, const Host& b) {
    sim().network().mend(a.machine(), b.machine());
    sim().network().mend(b.machine(), a.machine());
  }

  // Tells the checks that the old primary has acknowledged a write, as it would with a bug.
  void expect_write_is_reported() {
    ASSERT_EQ(sim().violation(), std::nullopt);
    WriteRules& rules = sim().data().writes();
    rules.on_acknowledged(old_primary(), rules.on_write(old_primary(), stage_->slot(0), 0));
    EXPECT_THAT(sim().take_violation().value_or(""), testing::HasSubstr("after node3 was elected"));
  }

  Sim& sim() { return stage_->sim; }
  Host& old_primary() { return sim().host(HostId{0}); }
  Host& winner() { return sim().host(HostId{3}); }

  std::optional<Stage> stage_;
};

TEST_F(UnheardWinner, ThePrimaryResumesWithRedisVotersAndLosesItsWrites) {
  ASSERT_NO_FATAL_FAILURE(elect_and_cut_off(false));
  old_primary().start();
  sim().run_for(2 * kDelay);
  EXPECT_TRUE(sim().journal().tally().exemptions.contains(exemption::kRedisVoters));
  stage_->end();
  EXPECT_EQ(stage_->cluster.primary(Shard{0}), winner().id());
  EXPECT_GT(sim().data().count_lost_writes(), 0U);
}

TEST_F(UnheardWinner, AWriteBeforeTheRejoinDelayIsReported) {
  ASSERT_NO_FATAL_FAILURE(elect_and_cut_off(false));
  old_primary().start();
  sim().run_for(kDelay - milliseconds{100});
  expect_write_is_reported();
}

TEST_F(UnheardWinner, AWriteWithBusExtensionsIsReported) {
  ASSERT_NO_FATAL_FAILURE(elect_and_cut_off(true));
  restart_in_isolation();
  expect_write_is_reported();
}

TEST_F(UnheardWinner, AWriteIsReportedIfTheWinnerIsReachable) {
  ASSERT_NO_FATAL_FAILURE(elect_and_cut_off(false));
  restart_in_isolation();
  mend(old_primary(), winner());
  expect_write_is_reported();
}

TEST_F(UnheardWinner, AWriteIsReportedIfAReachableNodeKnowsTheClaim) {
  ASSERT_NO_FATAL_FAILURE(elect_and_cut_off(false));
  // A replica of another shard cannot give the winner a lease.
  const Host& informed = sim().host(HostId{4});
  mend(winner(), informed);
  restart_in_isolation();
  ASSERT_FALSE(sim().data().last_acknowledgement(winner()).has_value());
  mend(old_primary(), informed);
  expect_write_is_reported();
}

}  // namespace skein::sim::unheard_winner
