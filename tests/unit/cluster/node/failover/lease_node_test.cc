// The lease to write among members that hear each other at once.
#include <gtest/gtest.h>

#include <skein/cluster/bus/packet.h>

#include "shards.h"

namespace skein {
namespace {

using std::chrono_literals::operator""ms;

constexpr milliseconds kTimeout{2000};

bool may_write(Loopback& cluster, std::size_t i) {
  return cluster.now().mono < cluster.node(i).write_lease_end();
}

bool said(Loopback& cluster, std::size_t i, std::string_view text) {
  for (const auto& line : cluster.seen<LogEvent>(i)) {
    if (line.text.find(text) != std::string::npos) return true;
  }
  return false;
}

TEST(LeaseOfAMember, IsHeldFromTheMomentTheClusterServes) {
  Loopback cluster(3, kTimeout);
  cluster.give_slots(0, 0, 5000);
  cluster.give_slots(1, 5001, 10000);
  cluster.give_slots(2, 10001, 16383);
  for (std::size_t i = 0; i < 3; ++i)
    ASSERT_TRUE(cluster.node(i).commands.set_config_epoch(std::to_string(i + 1), cluster.now()));
  for (std::size_t i = 1; i < 3; ++i) cluster.meet(0, i);
  for (int tick = 0; tick < 80; ++tick) {
    cluster.run_for(kClusterTick);
    for (std::size_t i = 0; i < 3; ++i) {
      EXPECT_TRUE(may_write(cluster, i) || cluster.node(i).state() == ClusterState::kFail) << tick;
    }
  }
  EXPECT_EQ(cluster.node(0).views.lease_figures().verdict, LeaseVerdict::kHeld);
  EXPECT_EQ(cluster.node(0).views.lease_figures().lapses, 0U);
}

TEST(LeaseOfAMember, NeverLapsesWhileAllAreThere) {
  for (const milliseconds timeout : {300ms, 500ms, 2000ms, 15000ms}) {
    Loopback cluster(4, timeout);
    cluster.form(3);
    cluster.run_for(4 * timeout);
    for (int tick = 0; tick < 300; ++tick) {
      cluster.run_for(kClusterTick);
      for (std::size_t i = 0; i < 3; ++i) {
        ASSERT_TRUE(may_write(cluster, i)) << timeout.count() << " ms, tick " << tick;
        // With a third of the timeout to spare, less what passes between two ticks.
        ASSERT_GE(cluster.node(i).write_lease_end() - cluster.now().mono, timeout / 3) << tick;
      }
    }
    EXPECT_EQ(cluster.node(3).write_lease_end(), MonoTime::max());
    EXPECT_EQ(cluster.node(0).views.lease_figures().lapses, 0U);
  }
}

TEST(LeaseOfAMember, EndsWithinTheNodeTimeoutOfBeingCutOff) {
  Loopback cluster(3, kTimeout);
  cluster.form(3);
  const MonoTime cut = cluster.now().mono;
  cluster.cut(0);
  EXPECT_LE(cluster.node(0).write_lease_end(), cut + kTimeout);
  cluster.run_for(kTimeout);
  EXPECT_FALSE(may_write(cluster, 0));
  EXPECT_TRUE(may_write(cluster, 1));
  EXPECT_TRUE(said(cluster, 0, "Writes are blocked: only 0 of the 1 other primaries needed"));
  EXPECT_FALSE(said(cluster, 1, "Writes are blocked"));
  cluster.run_for(3 * kTimeout);
  EXPECT_EQ(cluster.node(0).state(), ClusterState::kFail);

  cluster.join(0);
  cluster.run_for(3 * kTimeout);
  EXPECT_TRUE(may_write(cluster, 0));
  EXPECT_EQ(cluster.node(0).state(), ClusterState::kOk);
  EXPECT_TRUE(said(cluster, 0, "Writes resumed"));
}

TEST(LeaseOfAMember, OneOfTheOthersIsEnoughForThree) {
  Loopback cluster(3, kTimeout);
  cluster.form(3);
  cluster.crash(2);
  for (int tick = 0; tick < 60; ++tick) {
    cluster.run_for(kClusterTick);
    ASSERT_TRUE(may_write(cluster, 0)) << tick;
  }
}

TEST(LeaseOfAMember, BeginsAnewAfterARestart) {
  Loopback cluster(3, kTimeout);
  cluster.form(3);
  cluster.crash(0);
  cluster.run_for(500ms);
  cluster.cut(1);
  cluster.cut(2);
  cluster.restart(0);
  EXPECT_FALSE(may_write(cluster, 0));
  cluster.run_for(kTimeout);
  EXPECT_FALSE(may_write(cluster, 0));
  cluster.join(1);
  cluster.run_for(500ms);
  EXPECT_TRUE(may_write(cluster, 0));
}

TEST(LeaseOfAMember, AStoppedPrimaryWritesNothingBeforeItHasAsked) {
  Loopback cluster(3, kTimeout);
  cluster.form(3);
  cluster.host(0).is_frozen = true;
  cluster.run_for(kTimeout + 500ms);
  EXPECT_FALSE(may_write(cluster, 0));
  cluster.host(0).is_frozen = false;
  cluster.run_for(kClusterTick);
  EXPECT_TRUE(may_write(cluster, 0));
  EXPECT_EQ(cluster.node(0).views.lease_figures().lapses, 1U);
}

// Redis-servers may have called it FAIL when its links were closed, and vote for a replica all the same.
TEST(LeaseOfAMember, AStoppedPrimaryAmongRedisServersWaitsForAnElectionThatItWasNotToldOf) {
  Loopback cluster(4, kTimeout);
  for (std::size_t i = 1; i < 4; ++i) {
    cluster.host(i).settings.mark_packets = false;
    cluster.node(i).on_settings(cluster.host(i).settings, cluster.now());
  }
  cluster.form(3);
  ASSERT_TRUE(cluster.node(3).commands.replicate(cluster.id(0), cluster.now()));
  cluster.run_for(kTimeout);
  cluster.host(0).is_frozen = true;
  cluster.run_for(kTimeout + 500ms);
  cluster.host(0).is_frozen = false;
  cluster.run_for(kClusterTick);
  EXPECT_EQ(cluster.node(0).views.lease_figures().verdict, LeaseVerdict::kCalledFailed);
  cluster.run_for(2 * kTimeout);
  EXPECT_FALSE(may_write(cluster, 0));
  cluster.run_for(called_failed_delay(kTimeout) - 2 * kTimeout);
  EXPECT_TRUE(may_write(cluster, 0));
}

TEST(LeaseOfAMember, AShortStopChangesNothing) {
  Loopback cluster(3, kTimeout);
  cluster.form(3);
  cluster.host(0).is_frozen = true;
  cluster.run_for(kTimeout / 2);
  cluster.host(0).is_frozen = false;
  EXPECT_TRUE(may_write(cluster, 0));
  cluster.run_for(kTimeout);
  EXPECT_TRUE(may_write(cluster, 0));
  EXPECT_EQ(cluster.node(0).views.lease_figures().lapses, 0U);
}

TEST(LeaseOfAMember, WithAReplicaThatTookOverMeanwhileItBecomesAReplicaWithoutEverWriting) {
  Loopback cluster(4, kTimeout);
  cluster.form(3);
  const std::string primary = cluster.id(0);
  ASSERT_TRUE(cluster.node(3).commands.replicate(primary, cluster.now()));
  cluster.run_for(kTimeout);
  cluster.host(0).is_frozen = true;
  cluster.run_for(kTimeout + 500ms);
  const std::vector<std::string_view> takeover{"TAKEOVER"};
  ASSERT_TRUE(cluster.node(3).commands.failover(takeover, cluster.now()));
  cluster.run_for(500ms);
  ASSERT_TRUE(cluster.node(3).topology().self().is_voter());
  EXPECT_TRUE(may_write(cluster, 3));
  cluster.host(0).is_frozen = false;
  for (int tick = 0; tick < 50; ++tick) {
    cluster.run_for(kClusterTick);
    const bool owns = cluster.node(0).topology().self().is_voter();
    ASSERT_FALSE(owns && may_write(cluster, 0)) << tick;
    if (!owns) break;
  }
  EXPECT_TRUE(cluster.node(0).topology().self().is_replica());
}

TEST(LeaseOfAMember, FirstSlotsNeedALeaseAndTheLastNone) {
  Loopback cluster(4, kTimeout);
  cluster.form(3);
  cluster.run_for(3 * kTimeout);
  EXPECT_EQ(cluster.node(3).views.lease_figures().verdict, LeaseVerdict::kNotNeeded);
  const std::string id = cluster.id(3);
  const std::string source = cluster.id(0);
  const std::vector<std::string_view> importing{"7", "IMPORTING", source};
  const std::vector<std::string_view> to_it{"7", "NODE", id};
  ASSERT_TRUE(cluster.node(3).commands.set_slot(importing, cluster.now()));
  ASSERT_TRUE(cluster.node(3).commands.set_slot(to_it, cluster.now()));
  cluster.pump();
  // The voters answer at once.
  EXPECT_EQ(cluster.node(3).views.lease_figures().verdict, LeaseVerdict::kHeld);
  EXPECT_TRUE(may_write(cluster, 3));
  ASSERT_TRUE(cluster.node(0).commands.set_slot(to_it, cluster.now()));
  cluster.run_for(kTimeout);
  for (std::size_t i = 0; i < 4; ++i) EXPECT_TRUE(may_write(cluster, i)) << i;
  EXPECT_EQ(cluster.node(0).views.lease_figures().voters, 4U);
  EXPECT_EQ(cluster.node(0).views.lease_figures().needed, 2U);
}

TEST(LeaseOfAMember, AnElectionElsewhereIsNoReasonToWaitOnceItsWinnerIsKnown) {
  Loopback cluster(3, kTimeout);
  cluster.form(3);
  cluster.cut(0);
  cluster.run_for(2 * kTimeout);
  ASSERT_TRUE(cluster.node(1).commands.bump_epoch(cluster.now()));
  cluster.pump();
  cluster.join(0);
  cluster.run_for(3 * kTimeout);
  EXPECT_TRUE(may_write(cluster, 0));
}

// An epoch that nobody owns: somebody may have been elected in it and not be heard. Node 0 learns that after
// a pause.
void put_in_doubt(Shards& net) {
  net.host(0).is_frozen = true;
  net.run_for(3000ms);
  const SlotBitmap none;
  PacketHeader header;
  header.type = MessageType::kPing;
  header.sender = net.node(4).id();
  header.replica_of = net.node(1).id();
  header.flags = net.node(4).topology().self().flags;
  header.current_epoch = {net.node(1).current_epoch().value + 1};
  header.config_epoch = net.node(1).topology().self().config_epoch;
  header.slots = none.wire();
  header.port = net.host(4).settings.port;
  header.bus_port = static_cast<std::uint16_t>(header.port + kBusPortAbove);
  net.tell(4, 1, encode_heartbeat(header, {}, {}));
  net.host(0).is_frozen = false;
  net.run_finely(kTimeout);
  EXPECT_FALSE(may_write(net, 0));
  EXPECT_EQ(net.node(0).views.lease_figures().verdict, LeaseVerdict::kElectionPossible);
}

TEST(LeaseOfAMember, InDoubtForLongItHasItselfConfirmed) {
  Shards net(3, 1);
  net.kill(3);
  const Epoch before = net.node(0).topology().self().config_epoch;
  put_in_doubt(net);
  EXPECT_TRUE(net.run_finely(500ms, [&] { return may_write(net, 0); }));
  EXPECT_GT(net.node(0).topology().self().config_epoch, before);
  EXPECT_TRUE(net.logged(0, "A majority has confirmed in epoch"));
  net.run_for(1000ms);
  net.expect_one_view();
}

// The heir was elected before the epoch that votes are asked in. It is heard all the same, as long as none
// have come.
TEST(LeaseOfAMember, WhoAsksToBeConfirmedFollowsAnHeirThatItHears) {
  Shards net(3, 1);
  net.host(3).is_frozen = true;
  put_in_doubt(net);
  net.host(1).mute_to = net.host(2).mute_to = 0;
  ASSERT_TRUE(net.run_finely(500ms, [&] { return net.logged(0, "requesting votes to confirm"); }));
  const Node& self = net.node(0).topology().self();
  PacketHeader header;
  header.type = MessageType::kPing;
  header.sender = net.node(3).id();
  header.flags = net.node(1).topology().self().flags;
  header.current_epoch = header.config_epoch = {self.config_epoch.value + 1};
  const SlotBitmap slots = net.node(0).topology().slots_of(kSelf);
  header.slots = slots.wire();
  header.port = net.host(3).settings.port;
  header.bus_port = static_cast<std::uint16_t>(header.port + kBusPortAbove);
  net.tell(3, 0, encode_heartbeat(header, {}, {}));
  EXPECT_TRUE(net.node(0).topology().self().is_replica());
}

}  // namespace
}  // namespace skein
