// Packets that arrive in an unusual order, or on the other link, around a manual failover.
#include <gtest/gtest.h>

#include "shards.h"

namespace skein::packet_order_test {

void fail_over_to(Shards& net, std::size_t replica) {
  ASSERT_TRUE(net.node(replica).commands.failover({}, net.now()));
  net.pump();
}

TEST(PacketOrder, AHeartbeatFromBeforeAPromotionTakesNoSlotsAway) {
  Shards net(3, 1);
  PacketHeader header = net.header_of(3, MessageType::kPong);
  const PacketHeader of_primary = net.header_of(0, MessageType::kPong);
  header.replica_of = of_primary.sender;
  header.config_epoch = of_primary.config_epoch;
  header.slots = of_primary.slots;
  const std::string late = encode_heartbeat(header, {}, {});
  fail_over_to(net, 3);
  net.tell(3, 1, late);
  EXPECT_TRUE(net.view(1, 3).is_voter());
  // A partition or a slow command can delay the packet for longer than the node timeout.
  net.run_for(seconds{20});
  net.host(3).is_mute = true;
  net.tell(3, 1, late);
  EXPECT_TRUE(net.view(1, 3).is_voter());
  EXPECT_FALSE(net.logged(1, "Cluster state changed: fail"));
}

TEST(PacketOrder, TheOldPrimaryMayBeHeardBeforeTheNewOne) {
  Shards net(3, 1);
  net.host(3).mute_to = 1;
  fail_over_to(net, 3);
  ASSERT_TRUE(net.serves(3, 0));
  EXPECT_TRUE(net.view(1, 3).is_voter());
  EXPECT_FALSE(net.logged(1, "Cluster state changed: fail"));
}

TEST(PacketOrder, AFailoverRequestWaitsForTheFirstBusLink) {
  Shards net(3, 1);
  net.crash(3);
  net.restart(3);
  fail_over_to(net, 3);
  EXPECT_TRUE(net.run_finely(milliseconds{1000}, [&] { return net.serves(3, 0); }));
}

TEST(PacketOrder, APongThatAnswersNoPingRenewsNoLease) {
  Shards net(3, 1);
  net.host(0).is_mute = true;
  const MonoTime end = net.node(0).write_lease_end();
  for (int tick = 0; tick < 18; ++tick) {
    net.run_for(kClusterTick);
    net.tell(1, 0, encode_heartbeat(net.header_of(1, MessageType::kPong), {}, {}));
    ASSERT_LE(net.node(0).write_lease_end(), end);
  }
}

}  // namespace skein::packet_order_test
