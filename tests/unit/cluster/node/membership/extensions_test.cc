// Whom heartbeats tell the host name.
#include <gtest/gtest.h>

#include <skein/cluster/bus/packet.h>

#include "loopback.h"

namespace skein {
namespace {

constexpr std::string_view kSaved =
    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 127.0.0.1:7000@17000 myself,master - 0 0 1 connected\n"
    "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb 127.0.0.1:7001@17001 master - 0 0 2 connected\n"
    "vars currentEpoch 2 lastVoteEpoch 0\n";
constexpr Now kNow{MonoTime{std::chrono::hours{1}}, UnixMillis{1700000000000}};
const LinkId kLink = LinkId::inbound(1);

// A member whose one peer is played by the test.
class Extensions : public testing::Test {
 protected:
  static NodeSettings settings() {
    NodeSettings settings;
    settings.port = 7000;
    settings.announce_hostname = "one.example";
    return settings;
  }

  // The host name in the answer to a ping of the peer.
  std::string answered_name(bool understands_extensions) {
    PacketHeader header;
    header.understands_extensions = understands_extensions;
    return answer(header, false, kLink).hostname;
  }

  struct Answer {
    std::string hostname;
    bool has_placement = false;
  };
  Answer answer(PacketHeader header, bool is_marked, LinkId link) {
    header.type = MessageType::kPing;
    header.sender = *NodeId::parse(std::string(NodeId::kSize, 'b'));
    header.port = 7001;
    header.bus_port = 17001;
    header.flags = NodeFlag::kPrimary;
    node_.on_packet({link, "127.0.0.1", "127.0.0.1"}, encode_heartbeat(header, {}, {}, is_marked), kNow);
    std::optional<Answer> found;
    for (Effects effects = node_.take_effects(); !effects.empty(); effects = node_.take_effects()) {
      for (const auto& effect : effects) {
        if (const auto* save = std::get_if<SaveTopology>(&effect)) node_.on_saved(save->ticket, kNow);
        const auto* send = std::get_if<SendPacket>(&effect);
        if (send == nullptr || send->link != link) continue;
        const auto decoded = decode_packet(*send->bytes);
        const auto& packet = std::get<Packet>(decoded);
        EXPECT_TRUE(packet.understands_extensions);
        found = Answer{std::string(packet.hostname), packet.placement.has_value()};
      }
    }
    EXPECT_TRUE(found.has_value()) << "no answer";
    return found.value_or(Answer{});
  }

  FakeKeys keys_;
  ClusterNode node_{settings(), parse_nodes_conf(kSaved).value(), Random{1}, keys_, kNow};
};

// A redis without a host name understands names and never says so.
TEST_F(Extensions, TheHostNameGoesToThoseWhoDoNotSayThatTheyUnderstandIt) {
  EXPECT_EQ(answered_name(false), "one.example");
  EXPECT_EQ(answered_name(true), "one.example");
}

TEST_F(Extensions, OnlyAPeerThatRunsASupportedSkeinNowGetsSkeinsExtensions) {
  EXPECT_TRUE(answer({}, true, LinkId::inbound(1)).has_placement);
  EXPECT_FALSE(answer({}, false, LinkId::inbound(2)).has_placement) << "it has returned as Redis";
  EXPECT_TRUE(answer({}, true, LinkId::inbound(3)).has_placement);
  EXPECT_FALSE(answer({.has_capabilities = false}, true, LinkId::inbound(4)).has_placement)
      << "a release before 0.4.0";
}

}  // namespace
}  // namespace skein
