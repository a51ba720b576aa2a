// What a packet changes.
#pragma once

#include <skein/base/log_pace.h>

#include "member_part.h"
#include "packet_drops.h"

namespace skein::member {

class Packets final : public Part {
 public:
  using Part::Part;

  void on_packet(const PacketOrigin& origin, std::string_view bytes, Now now);
  [[nodiscard]] std::uint64_t refused() const { return refused_packets_; }

 private:
  [[nodiscard]] std::string_view find_fault(const Packet& packet, LinkId link, NodeIndex sender,
                                            MonoTime now);
  void note_drop(const PacketOrigin& origin, const NodeId& named, std::string_view reason, Now now);
  void learn_epochs(const Arrival& arrival);
  void learn_config_epoch(const Arrival& arrival);
  void on_heartbeat(Arrival& arrival);
  bool on_answer_by_own_link(Arrival& arrival);
  bool finish_handshake(Arrival& arrival);
  void on_pong(const Arrival& arrival);
  void on_fail(const Arrival& arrival, const FailBody& body);
  void on_update(const Arrival& arrival, const UpdateBody& body);
  void on_gossip(const Arrival& arrival);
  void on_gossip_about_known(const Arrival& arrival, const GossipEntry& entry, NodeIndex index);

  MonoTime last_leap_{};
  PacketDrops drops_;
  LogPace strange_drop_pace_;
  std::uint64_t refused_packets_ = 0;
};

}  // namespace skein::member
