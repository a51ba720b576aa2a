#include <algorithm>

#include "heartbeats.h"
#include "pubsub_relay.h"
#include "state/manual_failover_state.h"

namespace skein::member {

namespace {

// While more than this many published bytes are unsent, further Pub/Sub messages are dropped. One command can
// raise notifications for a million keys, and the server sends nothing until that command finishes.
constexpr std::size_t kMaxUnsentBytes = std::size_t{256} * 1024 * 1024;
// The size and age limits of the queue for a node without a link. Connecting is normally immediate, or takes
// about a second if the SYN has to be retransmitted.
constexpr std::size_t kMaxQueuedBytes = std::size_t{1024} * 1024;
constexpr milliseconds kLongestWait{2000};
// This long after connecting to a peer, assume that it knows this node even if it has not connected back.
constexpr milliseconds kKnownAfter{1000};
// A heartbeat can overtake a batch only before that is being written, so only a single message may be larger.
constexpr std::size_t kMaxBatchBytes = std::size_t{32} * 1024;

MessageType type_for(Audience audience) {
  return audience == Audience::kShard ? MessageType::kPublishShard : MessageType::kPublish;
}

}  // namespace

bool PubSubRelay::is_for(NodeIndex index, Audience audience) const {
  const Node& node = topology_.node(index);
  if (audience == Audience::kKeyEventSubscribers) return announced(index).hears_key_events;
  if (audience == Audience::kEverybody) return true;
  const NodeIndex primary = self().is_replica() ? self().primary : kSelf;
  return node.is_replica() ? node.primary == primary : index == primary;
}

// Pub/Sub packets do not wait for nodes.conf to be saved, so their headers carry the last saved epochs.
PacketHeader PubSubRelay::header(MessageType type) {
  PacketHeader header = uses_.heartbeats.own_header(type);
  if (!outbox_.has_barrier()) {
    current_epoch_ = header.current_epoch;
    config_epoch_ = header.config_epoch;
  }
  header.current_epoch = current_epoch_;
  header.config_epoch = config_epoch_;
  return header;
}

// Returns whether to queue messages for the node. A PFAIL or FAIL node is unlikely to reconnect in time.
bool PubSubRelay::should_queue(NodeIndex index) const {
  const Node& node = topology_.node(index);
  return !node.is_flagged() && node.address.is_known() && uses_.mf_state.successor().is_none();
}

PubSubRelay::Queue* PubSubRelay::queue_for(NodeIndex index) {
  const auto at =
      std::find_if(queues_.begin(), queues_.end(), [&](const Queue& queue) { return queue.to == index; });
  return at == queues_.end() ? nullptr : &*at;
}

void PubSubRelay::enqueue(NodeIndex index, MessageType type, const PacketBytes& bytes) {
  Queue* queue = queue_for(index);
  if (queue == nullptr) queue = &queues_.emplace_back(Queue{.to = index});
  if (queue->size > 0 && queue->size + bytes->size() > kMaxQueuedBytes) {
    ++dropped_;
    return;
  }
  queue->size += bytes->size();
  queue->messages.push_back({type, bytes, shared_.last_tick});
}

void PubSubRelay::publish(const PublishBody& message, Audience audience) {
  if (unsent_ > kMaxUnsentBytes) {
    ++dropped_;
    return;
  }
  const std::size_t size = batch_.size() + message.channel.size() + message.message.size();
  if (batch_.count() != 0 && (audience != batch_audience_ || size > kMaxBatchBytes)) send_batch();
  batch_audience_ = audience;
  batch_.add(type_for(audience), message);
}

// Redis and Valkey nodes get one PUBLISH packet for each message, and so does a node that has no
// link, because it may return as one of those.
void PubSubRelay::send_batch() {
  const MessageType type = type_for(batch_audience_);
  const std::size_t count = batch_.count();
  const auto batch = std::make_shared<const std::string>(batch_.finish());
  unsent_ += batch->size();
  std::vector<PacketBytes> packets;
  each_other([&](NodeIndex index) {
    if (topology_.node(index).in_handshake() || !is_for(index, batch_audience_)) return;
    // If messages are already queued for the node, queue these too to preserve their order.
    const bool send_now = conditions_.can_receive(index) && (queues_.empty() || queue_for(index) == nullptr);
    const NodeLinks& link = links(index);
    if (send_now && settings_.mark_packets && link.marked_out == link.out)
      return uses_.heartbeats.send_at_once(link.out, type, batch, count);
    if (!send_now && !should_queue(index)) return;
    if (packets.empty()) packets = split(*batch);
    for (const PacketBytes& packet : packets)
      send_now ? uses_.heartbeats.send_at_once(link.out, type, packet) : enqueue(index, type, packet);
  });
}

std::vector<PacketBytes> PubSubRelay::split(std::string_view batch) {
  std::vector<PacketBytes> packets;
  auto reader = BatchReader::open(batch);
  SKEIN_ASSERT(reader.has_value());
  const PacketHeader own = header(reader->type());
  while (const auto message = reader->next()) {
    packets.push_back(
        std::make_shared<const std::string>(encode_publish(own, *message, settings_.mark_packets)));
    unsent_ += packets.back()->size();
  }
  return packets;
}

bool PubSubRelay::accept(LinkId link, const NodeId& sender, const BatchReader& batch, MonoTime now) {
  const NodeIndex index = topology_.find(sender);
  if (index.is_none() || index == kSelf || links(index).in != link || topology_.node(index).in_handshake() ||
      health(index).hearsay)
    return false;
  health(index).data_received = now;
  outbox_.count_received(batch.type(), batch.count());
  return true;
}

// Records which peers will accept this node's Pub/Sub messages. A peer accepts them once it has received this
// node's PONG on the link that the peer opened. The messages use the link that this node opened, so allow one
// tick for the PONG to arrive first.
void PubSubRelay::note_who_knows_us(MonoTime now) {
  each_other([&](NodeIndex index) {
    auto& link = links(index);
    if (link.is_known_there || !link.out_is_up) return;
    link.is_known_there = (!link.in.is_none() && now - link.in_created >= kClusterTick) ||
                          now - link.out_created >= kKnownAfter;
  });
}

void PubSubRelay::send_waiting(MonoTime now) {
  for (Queue& queue : queues_) {
    auto& messages = queue.messages;
    if (conditions_.can_receive(queue.to)) {
      for (const Waiting& message : messages)
        uses_.heartbeats.send_at_once(links(queue.to).out, message.type, message.bytes);
      messages.clear();
    }
    while (!messages.empty() && now - messages.front().since > kLongestWait) {
      queue.size -= messages.front().bytes->size();
      messages.pop_front();
      ++dropped_;
    }
  }
  std::erase_if(queues_, [](const Queue& queue) { return queue.messages.empty(); });
}

void PubSubRelay::forget(NodeIndex index) {
  std::erase_if(queues_, [&](const Queue& queue) { return queue.to == index; });
}

void PubSubRelay::on_message(const Arrival& arrival) {
  const auto& message = std::get<PublishBody>(arrival.packet.body);
  outbox_.push_at_once(MessageHeard{.channel = std::string(message.channel),
                                    .text = std::string(message.message),
                                    .to_shard = arrival.packet.type == MessageType::kPublishShard});
}

bool PubSubRelay::primary_tells_key_events() const {
  return !self().primary.is_none() && announced(self().primary).is_skein();
}

void PubSubRelay::on_heartbeat(const Arrival& arrival) {
  has_key_event_subscribers_ = has_key_event_subscribers_ || arrival.packet.hears_key_events;
}

void PubSubRelay::on_tick(Now now) {
  note_who_knows_us(now.mono);
  send_waiting(now.mono);
  if (announced_ != uses_.heartbeats.hears_key_events()) {
    announced_ = uses_.heartbeats.hears_key_events();
    uses_.heartbeats.broadcast_pong(now);
  }
  if (!has_key_event_subscribers_) return;
  has_key_event_subscribers_ = false;
  each_other([&](NodeIndex index) {
    has_key_event_subscribers_ = has_key_event_subscribers_ || announced(index).hears_key_events;
  });
}

}  // namespace skein::member
