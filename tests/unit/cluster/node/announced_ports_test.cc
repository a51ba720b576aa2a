#include <gtest/gtest.h>

#include <skein/cluster/node/types/saved_state.h>
#include <skein/cluster/node/types/settings.h>

namespace skein::ports_test {
namespace {

using Ports = std::pair<int, int>;  // plain, TLS

Ports ports_of(const NodeAddress& address) {
  return {address.port_of(PortKind::kPlain), address.port_of(PortKind::kTls)};
}
Ports announced(const NodeSettings& settings) { return ports_of(settings.announced_ports()); }

TEST(AnnouncedPorts, TheBusLiesAboveTheBasePort) {
  EXPECT_EQ((NodeSettings{.port = 1, .tls_port = 2}.announced_ports().bus_port), 10001);
  EXPECT_EQ((NodeSettings{.port = 1, .tls_port = 2, .tls_cluster = true}.announced_ports().bus_port), 10002);
  EXPECT_EQ((NodeSettings{.port = 0, .tls_port = 2}.announced_ports().bus_port), 10002);
}

TEST(AnnouncedPorts, OneAnnouncedPortStandsForTheBasePort) {
  EXPECT_EQ(announced({.port = 1, .announce_port = 8}), Ports(8, 0));
  EXPECT_EQ(announced({.port = 1, .tls_port = 2, .announce_port = 8}), Ports(8, 2));
  EXPECT_EQ(announced({.port = 1, .tls_port = 2, .tls_cluster = true, .announce_port = 8}), Ports(1, 8));
  EXPECT_EQ(announced({.port = 1, .tls_port = 1, .announce_port = 8}), Ports(8, 8));
  EXPECT_EQ(announced(
                {.port = 1, .tls_port = 2, .tls_cluster = true, .announce_port = 8, .announce_tls_port = 9}),
            Ports(8, 9));
}

TEST(AnnouncedPorts, TheTlsPortInAFileOfALaterVersionIsRead) {
  const auto read = [](const std::string& address) {
    const auto state =
        parse_nodes_conf(std::string(40, 'a') + " " + address +
                         " myself,master - 0 0 1 connected\nvars currentEpoch 1 lastVoteEpoch 0\n");
    return ports_of(state->topology.self().address);
  };
  EXPECT_EQ(read("127.0.0.1:0@17000,,tls-port=7000"), Ports(0, 7000));
  EXPECT_EQ(read("127.0.0.1:6000@17000,,tls-port=7000"), Ports(6000, 7000));
  EXPECT_EQ(read("127.0.0.1:6000@17000,,tls-port=0"), Ports(6000, 0));
}

}  // namespace
}  // namespace skein::ports_test
