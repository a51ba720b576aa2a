#include <skein/cluster/node/links/twin_probe.h>

#include <algorithm>

#include <skein/base/random.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/forming/protocol.h>
#include <skein/cluster/node/types/saved_state.h>
#include <skein/cluster/node/types/settings.h>

namespace skein {

std::optional<NodeAddress> choose_twin_address(const SavedState& saved, const NodeSettings& settings,
                                               std::span<const std::string> own_ips) {
  NodeAddress there = saved.topology.self().address;
  if (there.bus_port == 0) return std::nullopt;
  const bool is_own_ip = there.ip.empty() || there.ip == settings.announce_ip ||
                         std::find(own_ips.begin(), own_ips.end(), there.ip) != own_ips.end();
  if (is_own_ip && there.bus_port == settings.announced_ports().bus_port) return std::nullopt;
  if (there.ip.empty()) {
    // A member that never met another knows its ports alone: its twin is on this machine.
    if (own_ips.empty()) return std::nullopt;
    there.ip = own_ips.front();
  }
  return there;
}

namespace {

PacketHeader anonymous_header(MessageType type, Random& random, const NodeSettings& settings) {
  const NodeAddress ports = settings.announced_ports();
  PacketHeader header;
  header.type = type;
  header.sender = *NodeId::parse(random.hex(NodeId::kSize));
  header.port = ports.port;
  header.other_port = ports.other_port;
  header.bus_port = ports.bus_port;
  header.flags = NodeFlag::kPrimary | NodeFlag::kMyself;
  return header;
}

}  // namespace

std::string encode_save_failure(Random& random, const NodeSettings& settings, const NodeId& id) {
  PacketHeader header = anonymous_header(MessageType::kPong, random, settings);
  header.understands_extensions = true;
  return encode_heartbeat(header, {}, {.group = settings.wish.group, .fault = id.view()});
}

std::string encode_ping_of_nobody(Random& random, const NodeSettings& settings, std::string_view question) {
  PacketHeader header = anonymous_header(MessageType::kPing, random, settings);
  header.understands_extensions = !question.empty() || settings.is_group();
  return encode_heartbeat(header, {}, {.forming = question, .group = settings.wish.group},
                          settings.mark_packets);
}

NodeId find_anonymous_sender(std::string_view bytes, std::string_view remote_ip, const Topology& topology) {
  const auto decoded = decode_packet(bytes);
  const auto* packet = std::get_if<Packet>(&decoded);
  if (packet == nullptr || !packet->marked || packet->gossip_count != 0 || packet->current_epoch != Epoch{})
    return {};
  if (packet->type != MessageType::kPing && packet->type != MessageType::kPong) return {};
  if (!packet->forming.empty()) {
    const auto question = forming::parse_question(packet->forming);
    return question ? question->asker : NodeId{};
  }
  NodeId sender;
  topology.for_each_node([&](NodeIndex, const Node& node) {
    if (!node.in_handshake() && node.address.ip == remote_ip && node.address.bus_port == packet->bus_port)
      sender = node.id;
  });
  return sender;
}

TwinVerdict judge_twin_answer(std::string_view bytes, const NodeId& own_id) {
  const auto decoded = decode_packet(bytes);
  const auto* packet = std::get_if<Packet>(&decoded);
  if (packet == nullptr || packet->type != MessageType::kPong) return TwinVerdict::kNotAMember;
  return packet->sender == own_id ? TwinVerdict::kOwnIdAnswers : TwinVerdict::kAnotherAnswers;
}

}  // namespace skein
