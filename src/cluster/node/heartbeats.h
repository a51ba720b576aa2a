// The packets that leave in this node's name, and what their headers say.
#pragma once

#include "member_part.h"
#include "members/bans.h"

namespace skein::member {

class CautionState;
class OpenSlots;
class OpenVotes;
class OwnAddress;
class TakeoverState;

// Questions and answers that go with one heartbeat.
struct Talk {
  std::optional<HeirQuestion> question{};  // a primary's, whether it was replaced
  std::optional<HeirAnswer> answer{};
  std::optional<HeldData> held{};  // by which a replica answers where its primary's data end
  std::string forming{};           // the answer to a node that asks its seeds
  bool answers_ping = false;
};

class Heartbeats final : public Part {
 public:
  struct Uses {
    const Bans& bans;
    const CautionState& caution_state;
    const OpenSlots& open_slots;
    const OpenVotes& open_votes;
    const OwnAddress& own_address;
    const TakeoverState& takeover;
  };
  Heartbeats(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void ping(NodeIndex index, Now now);
  void send_heartbeat(MessageType type, LinkId link, NodeIndex to, Now now, const Talk& talk = {});
  // A heartbeat with just these entries in it.
  void send_heartbeat(MessageType type, LinkId link, NodeIndex to, std::span<const GossipEntry> gossip,
                      std::span<const ForgottenNode> forgotten, Now now, const Talk& talk = {});
  void tell_about(MessageType type, NodeIndex to, std::span<const NodeIndex> about, Now now);
  void send_bare(MessageType type, NodeIndex to, MonoTime deadline);
  void send_update(NodeIndex to, NodeIndex about, MonoTime now);
  void broadcast_fail(NodeIndex failed, MonoTime now);
  void broadcast_pong(Now now);
  void show_open_slots(Now now);  // to the replicas of this node
  [[nodiscard]] PacketHeader own_header(MessageType type);
  void send(LinkId link, MessageType type, PacketBytes bytes, MonoTime deadline);
  void send_at_once(LinkId link, MessageType type, PacketBytes bytes);  // the packet shows saved state alone

  // Headers say whether a client of this node listens to what happens to keys.
  void set_hears_key_events(bool on) { hears_key_events_ = on; }
  [[nodiscard]] bool hears_key_events() const { return hears_key_events_; }

 private:
  [[nodiscard]] NodeId shard_id_for(NodeIndex to) const;
  void ask_as_nobody(MessageType type, LinkId link, NodeIndex to, Now now);
  void note_ping(NodeIndex to, LinkId link, MonoTime now);  // for the lease: a PING or MEET leaves
  [[nodiscard]] std::optional<Placement> placement_for(NodeIndex to) const;
  [[nodiscard]] GossipEntry gossip_about(NodeIndex index, Now now) const;
  [[nodiscard]] bool may_speak_by(LinkId link) const;
  [[nodiscard]] MonoTime worth_until(MonoTime now) const;
  [[nodiscard]] std::uint32_t wire_seconds(MonoTime time, Now now) const;

  const Uses uses_;
  bool hears_key_events_ = false;
  std::uint32_t gossip_round_ = 0;
  // The bitmap in own headers, and what it was made from.
  SlotBitmap header_slots_;
  std::uint64_t header_slots_revision_ = 0;
  NodeIndex header_slots_of_ = kNoNode;
};

}  // namespace skein::member
