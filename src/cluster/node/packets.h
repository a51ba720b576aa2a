// Validates each incoming cluster bus packet and passes it to its handlers in the required order.
#pragma once

#include <skein/base/log_pace.h>

#include "member_part.h"
#include "packet_drops.h"

namespace skein::member {

class Addresses;
class Caution;
class CautionState;
class Claims;
class Confirmations;
class Decisions;
class Elections;
class Epochs;
class Forgetting;
class Forming;
class Hearsay;
class Heartbeats;
class Inquiries;
class Links;
class Messages;
class NameSearch;
class Newcomers;
class OpenSlots;
class OpenVotes;
class OwnAddress;
class Promotion;
class Removal;
class Roles;
class Rows;
class Seeds;
class SlotMoves;
class SpareSearch;
class TakeoverState;
class Takeovers;
class Views;
class Votes;
class Watch;
class WriteLease;

class Packets final : public Part {
 public:
  struct Uses {
    Addresses& addresses;
    Links& bus_links;
    Caution& caution;
    const CautionState& caution_state;
    Claims& claims;
    Confirmations& confirmations;
    Decisions& decisions;
    Elections& elections;
    Epochs& epochs;
    Forgetting& forgetting;
    Forming& forming;
    Hearsay& hearsay;
    Heartbeats& heartbeats;
    Inquiries& inquiries;
    Messages& messages;
    SlotMoves& moves;
    NameSearch& name_search;
    Newcomers& newcomers;
    OpenSlots& open_slots;
    OpenVotes& open_votes;
    OwnAddress& own_address;
    Promotion& promotion;
    Removal& removal;
    Roles& roles;
    Rows& rows;
    Seeds& seeds;
    SpareSearch& spare_search;
    TakeoverState& takeover;
    Takeovers& takeovers;
    const Views& views;
    Votes& votes;
    Watch& watch;
    WriteLease& write_lease;
  };
  Packets(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_packet(const PacketOrigin& origin, std::string_view bytes, Now now);
  [[nodiscard]] std::uint64_t refused() const { return refused_packets_; }

 private:
  [[nodiscard]] std::string_view find_fault(const Packet& packet, LinkId link, NodeIndex sender,
                                            MonoTime now);
  void note_drop(const PacketOrigin& origin, const NodeId& named, std::string_view reason, Now now);
  void learn_epochs(const Arrival& arrival);
  void on_vote_request(const Arrival& arrival);
  void on_heartbeat(Arrival& arrival);
  bool on_answer_by_own_link(Arrival& arrival);
  void on_gossip(const Arrival& arrival);

  const Uses uses_;
  MonoTime last_leap_{};
  PacketDrops drops_;
  LogPace strange_drop_pace_;
  std::uint64_t refused_packets_ = 0;
};

}  // namespace skein::member
