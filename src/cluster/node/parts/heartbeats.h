// What leaves in this node's name, and what its headers say.
#pragma once

#include "member_part.h"

namespace skein::member {

// Whether a primary was replaced: asked for by it, and answered.
struct HeirTalk {
  std::optional<HeirQuestion> question{};
  std::optional<HeirAnswer> answer{};
  std::optional<HeldData> held{};  // by which a replica answers where its primary's data end
};

class Heartbeats final : public Part {
 public:
  using Part::Part;

  void ping(NodeIndex index, Now now);
  void send_heartbeat(MessageType type, LinkId link, NodeIndex to, Now now, const HeirTalk& heirs = {});
  // With just these in it.
  void send_heartbeat(MessageType type, LinkId link, NodeIndex to, std::span<const GossipEntry> gossip,
                      std::span<const ForgottenNode> forgotten, Now now, const HeirTalk& heirs = {});
  void tell_about(MessageType type, NodeIndex to, std::span<const NodeIndex> about, Now now);
  void send_bare(MessageType type, NodeIndex to, MonoTime deadline);
  void send_update(NodeIndex to, NodeIndex about, MonoTime now);
  void broadcast_fail(NodeIndex failed, MonoTime now);
  void broadcast_pong(Now now);
  [[nodiscard]] PacketHeader own_header(MessageType type);
  void send(LinkId link, MessageType type, PacketBytes bytes, MonoTime deadline);
  void send_at_once(LinkId link, MessageType type, PacketBytes bytes);  // it shows what is saved alone

 private:
  [[nodiscard]] GossipEntry gossip_about(NodeIndex index, Now now) const;
  [[nodiscard]] bool may_speak_by(LinkId link) const;
  [[nodiscard]] MonoTime worth_until(MonoTime now) const;
  [[nodiscard]] std::uint32_t wire_seconds(MonoTime time, Now now) const;

  std::uint32_t gossip_round_ = 0;
  // The bitmap in own headers, and what it was made from.
  SlotBitmap header_slots_;
  std::uint64_t header_slots_revision_ = 0;
  NodeIndex header_slots_of_ = kNoNode;
};

}  // namespace skein::member
