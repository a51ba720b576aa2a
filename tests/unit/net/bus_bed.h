// What tests of buses on loopback stand on: packets of some sizes, two buses, and who writes down what
// happens.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>

#include <skein/cluster/bus/packet.h>
#include <skein/cluster/topology/slot_bitmap.h>
#include <skein/net/bus_link.h>

#include "free_port.h"

namespace skein {

using namespace std::chrono_literals;
using asio::ip::tcp;

inline PacketHeader header(MessageType type) {
  PacketHeader h;
  h.type = type;
  h.sender = *NodeId::parse(std::string(40, 'a'));
  static const std::string kNoSlots(SlotBitmap::kBytes, '\0');
  h.slots = kNoSlots;
  h.flags = NodeFlag::kPrimary;
  h.port = 7000;
  h.bus_port = 17000;
  return h;
}

inline std::shared_ptr<const std::string> ping() {
  return std::make_shared<const std::string>(encode_heartbeat(header(MessageType::kPing), {}, {}));
}

// A heartbeat of about this size.
inline std::shared_ptr<const std::string> long_ping(std::size_t size) {
  const GossipEntry entry{.id = *NodeId::parse(std::string(40, 'e')),
                          .bus_port = 17001,
                          .flags = NodeFlag::kPrimary};
  const std::vector<GossipEntry> gossip(size / kGossipBytes, entry);
  return std::make_shared<const std::string>(encode_heartbeat(header(MessageType::kPing), gossip, {}));
}

inline std::shared_ptr<const std::string> message(std::size_t size, char fill = 'm') {
  const std::string text(size, fill);
  return std::make_shared<const std::string>(
      encode_publish(header(MessageType::kPublish), {"channel", text}));
}

// What happened, in order.
class Recorder : public BusOwner {
 public:
  std::vector<std::string> happened;
  std::vector<BusKey> inbound;
  std::vector<std::string> packets;
  std::vector<BusTrouble> troubles;
  std::string remote_ip;
  std::function<void(BusKey)> on_packet;

  BusAdmission admission = BusAdmission::kMember;

  [[nodiscard]] BusAdmission check_admission(std::string_view, std::string_view) const override {
    return admission;
  }
  BusKey on_bus_accepted() override {
    inbound.push_back(1001 + 2 * inbound.size());
    return inbound.back();
  }
  void on_bus_up(BusKey link) override { happened.push_back("up " + std::to_string(link)); }
  void on_bus_down(BusKey link) override { happened.push_back("down " + std::to_string(link)); }
  void on_bus_packet(BusKey link, std::string_view remote, std::string_view,
                     std::string_view bytes) override {
    packets.emplace_back(bytes);
    remote_ip = remote;
    if (on_packet) on_packet(link);
  }
  void on_bus_messages(BusKey link, const NodeId& /*sender*/, std::string_view bytes) override {
    on_bus_packet(link, {}, {}, bytes);
  }
  void on_bus_caught_up() override {}
  void on_bus_trouble(BusKey link, std::string_view /*peer*/, BusTrouble trouble) override {
    happened.push_back("trouble " + std::to_string(link));
    troubles.push_back(trouble);
  }
  void on_bus_handshake_failed(std::string_view /*peer*/, std::string_view /*why*/) override {}
  void on_bus_accept_failed(std::string_view why) override {
    happened.push_back("not accepted: " + std::string(why));
  }
  void on_bus_name_unknown(std::string_view name, std::string_view) override {
    happened.push_back("unknown " + std::string(name));
  }
};

class BusTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(here.listen({"127.0.0.1"}, port)); }

  // Runs the loop until the fact holds, for ten seconds at most.
  bool until(const std::function<bool()>& fact) {
    const auto end = std::chrono::steady_clock::now() + 10s;
    while (!fact() && std::chrono::steady_clock::now() < end) {
      loop.run_one_for(50ms);
      loop.restart();
    }
    return fact();
  }

  asio::io_context loop{1};
  std::uint16_t port = free_port();
  Recorder at_here;
  Recorder at_there;
  Bus here{loop, at_here, {}};
  Bus there{loop, at_there, {}};
};

// A stranger's socket that has sent these bytes.
struct Stranger {
  Stranger(asio::io_context& loop, std::uint16_t port, std::string_view bytes) : socket(loop) {
    socket.connect({asio::ip::make_address_v4("127.0.0.1"), port});
    send(bytes);
  }
  void send(std::string_view bytes) {
    asio::error_code cut_off;
    asio::write(socket, asio::buffer(bytes), cut_off);
  }
  tcp::socket socket;
};

}  // namespace skein
