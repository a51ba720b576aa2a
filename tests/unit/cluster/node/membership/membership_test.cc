// Who belongs to the cluster: nodes that meet, and nodes that are forgotten.
#include <skein/cluster/node/node.h>

#include <gtest/gtest.h>

#include "loopback.h"

namespace skein {
namespace {

using std::chrono_literals::operator""ms;

TEST(Membership, MeetingMakesOneClusterWithOneView) {
  Loopback net(6);
  net.form(3);
  for (std::size_t i = 0; i < 6; ++i) {
    EXPECT_EQ(net.node(i).topology().node_count(), 6u);
    EXPECT_EQ(net.node(i).state(), ClusterState::kOk) << i;
    for (std::size_t j = 0; j < 3; ++j) {
      EXPECT_EQ(net.view(i, j).slot_count, net.node(j).topology().self().slot_count) << i << j;
      EXPECT_EQ(net.view(i, j).address.port, 7000 + j);
      EXPECT_EQ(net.view(i, j).address.ip, "127.0.0.1");
    }
  }
  EXPECT_EQ(net.node(0).views.info().size, 3u);
  EXPECT_EQ(net.node(0).current_epoch(), Epoch{6});
}

// Its answer waits for a save that takes far longer than the node timeout, and nobody asks twice.
TEST(Membership, ANodeTimeoutShorterThanASaveKeepsNobodyOut) {
  Loopback net(2, milliseconds{1});
  net.give_slots(0, 0, kSlotCount - 1);
  ASSERT_TRUE(net.node(0).commands.set_config_epoch("5", net.now()));
  net.set_lag(milliseconds{1}, milliseconds{80});
  const auto have_met = [&] {
    return net.node(0).topology().node_count() == 2 && net.node(1).topology().node_count() == 2 &&
           !net.view(0, 1).in_handshake() && !net.view(1, 0).in_handshake();
  };
  net.meet(1, 0);
  net.run_finely(seconds{10});
  EXPECT_TRUE(have_met());
}

// As `redis-cli --cluster add-node … --cluster-slave` has it: it meets one member, and follows another soon
// after.
TEST(Membership, ANewcomerKnowsAllMembersAtOnce) {
  constexpr std::size_t kMembers = 12;
  constexpr std::size_t kNewcomers = 5;
  Loopback net(kMembers + kNewcomers);
  net.give_slots(0, 0, kSlotCount - 1);
  for (std::size_t i = 1; i < kMembers; ++i) net.meet(0, i);
  net.run_for(8000ms);
  for (std::size_t newcomer = kMembers; newcomer < kMembers + kNewcomers; ++newcomer) {
    net.meet(newcomer, 0);
    net.run_for(2 * kClusterTick);
    EXPECT_EQ(net.node(newcomer).topology().node_count(), newcomer + 1);
    EXPECT_TRUE(net.node(newcomer).commands.replicate(net.id(kMembers - 1), net.now()));
  }
}

TEST(Membership, ForgottenByOneIsForgottenByAll) {
  Loopback net(4);
  net.form(2);
  const auto gone = net.id(3);
  net.crash(3);
  ASSERT_TRUE(net.node(0).commands.forget(gone, net.now()));
  net.run_for(4000ms);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(net.node(i).topology().node_count(), 3u) << i;
  EXPECT_TRUE(net.node(1).commands.forget(gone, net.now())) << "a tool that goes round is not refused";
  const auto refused = net.node(0).commands.forget(std::string(40, 'e'), net.now());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message(), "ERR Unknown node " + std::string(40, 'e'));
}

TEST(Membership, MetAgainAfterForgettingItStays) {
  Loopback net(3);
  net.form(2);
  net.run_for(3000ms);
  ASSERT_TRUE(net.node(2).commands.reset({}, net.now()));
  ASSERT_TRUE(net.node(0).commands.forget(net.id(2), net.now()));
  net.run_for(5000ms);
  EXPECT_EQ(net.node(1).topology().node_count(), 2u);
  net.meet(0, 2);
  net.run_for(5000ms);
  EXPECT_EQ(net.node(0).topology().node_count(), 3u);
  EXPECT_EQ(net.node(2).topology().node_count(), 3u);
}

}  // namespace
}  // namespace skein
