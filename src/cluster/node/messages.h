// Messages that clients publish, between members: a message leaves once for each of those whose clients may
// listen.
//
// A message waits for a link where there is none yet, or none at the moment: behind a break of the network,
// and in a cluster that has just been made, where a member is known before both ends believe each other.
#pragma once

#include <deque>

#include "member_part.h"

namespace skein::member {

class Heartbeats;
class TakeoverState;

class Messages final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
    const TakeoverState& takeover;
  };
  Messages(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void publish(const PublishBody& message, Audience audience);
  void on_message(const Arrival& arrival, const PublishBody& message);

  // Another member listens to what happens to keys.
  [[nodiscard]] bool has_key_event_listeners() const { return has_key_event_listeners_; }
  [[nodiscard]] bool primary_tells_key_events() const;
  void on_heartbeat(const Arrival& arrival);
  // Tells of a change, forgets listeners that have gone, and sends what could not leave before.
  void on_tick(Now now);

  // The messages of one turn have left.
  void on_taken() { unsent_ = 0; }
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }
  void forget(NodeIndex index);  // the node is about to be removed

 private:
  struct Waiting {
    MessageType type;
    PacketBytes bytes;
    MonoTime since;
  };
  struct Queue {
    NodeIndex to;
    std::size_t size = 0;
    std::deque<Waiting> messages;
  };
  [[nodiscard]] bool can_hear(NodeIndex index) const;
  [[nodiscard]] bool may_hear_soon(NodeIndex index) const;
  [[nodiscard]] Queue* queue_for(NodeIndex index);
  void keep(NodeIndex index, MessageType type, const PacketBytes& bytes);
  void note_who_knows_us(MonoTime now);
  void send_waiting(MonoTime now);
  [[nodiscard]] bool is_for(NodeIndex index, Audience audience) const;
  [[nodiscard]] PacketHeader header(MessageType type);

  const Uses uses_;
  bool told_ = false;  // the others were told that this node hears key events
  bool has_key_event_listeners_ = false;
  std::size_t unsent_ = 0;  // bytes, since the owner last took effects
  std::uint64_t dropped_ = 0;
  std::vector<Queue> queues_;
  // The epochs as they were last saved.
  Epoch current_epoch_;
  Epoch config_epoch_;
};

}  // namespace skein::member
