// Forwards Pub/Sub messages over the cluster bus, once to each node that may have subscribers.
//
// Messages are queued briefly for a node that has no usable link. That happens after a network interruption,
// and in a new cluster before both nodes have completed their handshakes.
#pragma once

#include <deque>

#include <skein/cluster/bus/message_batch.h>

#include "state/member_part.h"

namespace skein::member {

class Heartbeats;
class ManualFailoverState;

class PubSubRelay final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
    const ManualFailoverState& mf_state;
  };
  PubSubRelay(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void publish(const PublishBody& message, Audience audience);
  void on_message(const Arrival& arrival);
  [[nodiscard]] bool accept(LinkId link, const NodeId& sender, const BatchReader& batch, MonoTime now);

  // Returns whether another node has subscribers to keyspace notifications.
  [[nodiscard]] bool has_key_event_subscribers() const { return has_key_event_subscribers_; }
  [[nodiscard]] bool primary_tells_key_events() const;
  void on_heartbeat(const Arrival& arrival);
  // Sends the queued messages. If this node has gained its first or lost its last subscriber to keyspace
  // notifications, announces that. Also rechecks whether other nodes have such subscribers.
  void on_tick(Now now);

  // Called when the server collects the pending packets.
  void before_take() {
    if (batch_.count() != 0) send_batch();
    unsent_ = 0;
  }
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }
  void forget(NodeIndex index);  // Drops the queue of a node that is about to be removed.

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
  void send_batch();
  [[nodiscard]] std::vector<PacketBytes> split(std::string_view batch);
  [[nodiscard]] bool should_queue(NodeIndex index) const;
  [[nodiscard]] Queue* queue_for(NodeIndex index);
  void enqueue(NodeIndex index, MessageType type, const PacketBytes& bytes);
  void note_who_knows_us(MonoTime now);
  void send_waiting(MonoTime now);
  [[nodiscard]] bool is_for(NodeIndex index, Audience audience) const;
  [[nodiscard]] PacketHeader header(MessageType type);

  const Uses uses_;
  bool announced_ =
      false;  // Whether this node last announced that it has subscribers to keyspace notifications.
  bool has_key_event_subscribers_ = false;
  std::size_t unsent_ = 0;  // The bytes published since the server last collected the pending packets.
  std::uint64_t dropped_ = 0;
  BatchWriter batch_;  // These messages have been published but not sent.
  Audience batch_audience_ = Audience::kEverybody;
  std::vector<Queue> queues_;
  // The epochs as last saved in nodes.conf.
  Epoch current_epoch_;
  Epoch config_epoch_;
};

}  // namespace skein::member
