// What the cluster member and its bus are told by the configuration, and which ports are refused.
#include "cluster/cluster_start.h"

#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include <skein/config/config.h>

namespace skein {
namespace {

// Nothing here opens a socket.
class SettingsOfMember : public testing::Test {
 protected:
  using Words = std::vector<std::string>;

  void set(std::string_view name, std::string_view value) { ASSERT_TRUE(config_.set(name, value)) << name; }
  BusSettings bus(std::uint64_t descriptors = 10'000) {
    return bus_settings(config_.settings(), descriptors, std::make_shared<BusSecrets>());
  }
  std::string refusal() {
    const auto checked = check_cluster_ports(config_.settings());
    return checked ? "" : checked.error().message();
  }

  Config config_;
};

TEST_F(SettingsOfMember, TheBusIsTenThousandAboveThePortUnlessItHasItsOwn) {
  set("port", "7000");
  EXPECT_EQ(bus_port(config_.settings()), 17000);
  set("cluster-port", "7100");
  EXPECT_EQ(bus_port(config_.settings()), 7100);
}

TEST_F(SettingsOfMember, APortWithoutRoomForTheBusNeedsAClusterPort) {
  set("port", "55535");
  EXPECT_EQ(refusal(), "");
  set("port", "55536");
  EXPECT_EQ(refusal().substr(0, 39), "port 55536 is too high for cluster mode");
  set("cluster-port", "7100");
  EXPECT_EQ(refusal(), "");
}

TEST_F(SettingsOfMember, AMemberNeedsAPortAndAnAddress) {
  set("port", "0");
  EXPECT_EQ(refusal(), "cluster mode needs a port for clients: port is 0");
  set("port", "7000");
  set("bind", "");
  EXPECT_EQ(refusal(), "No bind address is configured, but it is required for the Cluster bus.");
}

TEST_F(SettingsOfMember, EachAnnouncedValueReachesItsOwnField) {
  set("port", "7000");
  set("cluster-announce-ip", "127.0.0.9");
  set("cluster-announce-hostname", "node.invalid");
  set("cluster-announce-port", "7001");
  set("cluster-announce-bus-port", "7002");
  const NodeSettings node = node_settings(config_.settings(), 7003);
  EXPECT_EQ(node.port, 7000);
  EXPECT_EQ(node.announce_ip, "127.0.0.9");
  EXPECT_EQ(node.announce_hostname, "node.invalid");
  EXPECT_EQ(node.announce_port, 7001);
  EXPECT_EQ(node.announce_bus_port, 7002);
  EXPECT_EQ(node.bus_port, 7003);
}

TEST_F(SettingsOfMember, TheRulesOfFailoverReachTheMember) {
  set("cluster-node-timeout", "1234");
  set("cluster-require-full-coverage", "no");
  set("cluster-replica-no-failover", "yes");
  set("cluster-allow-replica-migration", "no");
  set("cluster-migration-barrier", "3");
  set("cluster-replica-validity-factor", "4");
  set("repl-ping-replica-period", "5");
  const NodeSettings node = node_settings(config_.settings(), 1);
  EXPECT_EQ(node.node_timeout.count(), 1234);
  EXPECT_FALSE(node.require_full_coverage);
  EXPECT_TRUE(node.replica_no_failover);
  EXPECT_FALSE(node.allow_replica_migration);
  EXPECT_EQ(node.migration_barrier, 3);
  EXPECT_EQ(node.replica_validity_factor, 4);
  EXPECT_EQ(node.replica_ping_period.count(), 5);
}

TEST_F(SettingsOfMember, TheLargestNodeTimeoutStillFitsTheClock) {
  set("cluster-node-timeout", "9223372036854775807");
  EXPECT_LE(node_settings(config_.settings(), 1).node_timeout, kLongestWait);
  EXPECT_GT(bus().keepalive, std::chrono::hours{24});
}

TEST_F(SettingsOfMember, LinksHaveTheNodeTimeoutAndASecondAtLeast) {
  set("cluster-node-timeout", "4000");
  EXPECT_EQ(bus().connect_timeout.count(), 4000);
  EXPECT_EQ(bus().keepalive.count(), 8000);
  set("cluster-node-timeout", "100");
  EXPECT_EQ(bus().connect_timeout.count(), 1000);
  EXPECT_EQ(bus().strangers_patience.count(), 1000);
}

TEST_F(SettingsOfMember, LinksLeaveAQuarterOfTheDescriptorsAndStrangersGetFew) {
  EXPECT_EQ(bus(4096).max_links, 3072U);
  EXPECT_EQ(bus(4096).max_strangers, 64U);
  EXPECT_EQ(bus(20).max_links, 32U);
  EXPECT_EQ(bus(20).max_strangers, 16U);
  EXPECT_EQ(bus(1'000'000).max_strangers, 128U);
}

TEST_F(SettingsOfMember, ANodeOnOneLoopbackAddressCallsOthersFromIt) {
  set("bind", "-127.0.0.5");
  EXPECT_EQ(bus().loopback_source_address, "127.0.0.5");
  set("bind", "127.0.0.5 127.0.0.6");
  EXPECT_EQ(bus().loopback_source_address, "");
  set("bind", "*");
  EXPECT_EQ(bus().loopback_source_address, "");
}

TEST_F(SettingsOfMember, BoundAddressesThatMayBeMissingComeLastAndAWildcardMeansNone) {
  EXPECT_EQ(bound_ips({"-::1", "127.0.0.2", "127.0.0.3"}), (Words{"127.0.0.2", "127.0.0.3", "::1"}));
  for (const char* all : {"*", "0.0.0.0", "-::", "-::*"})
    EXPECT_EQ(bound_ips({"127.0.0.2", all}), Words{}) << all;
}

}  // namespace
}  // namespace skein
