// Validates each incoming cluster bus packet, updates its sender's Announcement, and passes the packet to the
// registered handlers (packet_handlers.cc).
#pragma once

#include <map>

#include <skein/base/log_limiter.h>

#include "packet_drops.h"
#include "state/member_part.h"
#include "state/node_quorum.h"

namespace skein::member {

class Decisions;
class Epochs;
class UnverifiedNodes;
class Links;
class Views;
class FailureDetector;

class Packets final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    Decisions& decisions;
    Epochs& epochs;
    UnverifiedNodes& unverified;
    const Views& views;
    const FailureDetector& detector;
    NodeQuorum& quorum;
  };
  // The stages through which a packet passes, in this order.
  enum Stage : std::uint8_t {
    kUnownedLink,        // The packet came on an outbound link that belongs to no node. It goes no further.
    kHeartbeat,          // The packet is a PING, PONG or MEET from any sender.
    kAnswer,             // The packet is a PONG that answers one of this node's pings.
    kVerifiedHeartbeat,  // The heartbeat is from a known node that has completed its handshake.
    kAfterPacket         // Every packet ends here, even if a handler has stopped an earlier stage.
  };
  // Selects when a handler runs: at a Stage, or for each packet of a MessageType that a verified node sends.
  // Heartbeats trigger only stages.
  using Trigger = std::variant<Stage, MessageType>;

  Packets(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Handlers run in the order in which they were added. If one returns false, the packet skips to
  // kAfterPacket.
  template <typename Handler>
  void on(Trigger trigger, Handler handler) {
    if constexpr (std::is_void_v<std::invoke_result_t<Handler, Arrival&>>) {
      on(trigger, [handler](Arrival& arrival) { return handler(arrival), true; });
    } else {
      handlers_[trigger].emplace_back(std::move(handler));
    }
  }
  template <typename Component, typename Method>
  void on(Trigger trigger, Component& component, Method method) {
    on(trigger, std::bind_front(method, &component));
  }

  void on_packet(const PacketOrigin& origin, std::string_view bytes, Now now);
  void note_drop(const PacketOrigin& origin, const NodeId& named, std::string_view reason, Now now);
  [[nodiscard]] std::uint64_t refused() const { return refused_packets_; }

  // A handler for kHeartbeat. It must run before the heartbeat is answered, because the answer can depend on
  // the sender's report.
  void learn_dataset(const Arrival& arrival);
  // A handler for kAnswer. Only an answer can release a replica, because the age of other packets is unknown.
  void learn_released_replica(const Arrival& arrival);

 private:
  [[nodiscard]] std::string_view find_fault(const Packet& packet, LinkId link, NodeIndex sender,
                                            MonoTime now);
  void learn_header(const Arrival& arrival);
  void learn_heartbeat(const Arrival& arrival);
  bool run(Trigger trigger, Arrival& arrival);

  const Uses uses_;
  std::map<Trigger, std::vector<std::function<bool(Arrival&)>>> handlers_;
  MonoTime last_jump_{};
  PacketDrops drops_;
  LogLimiter unknown_drop_pace_;
  std::uint64_t refused_packets_ = 0;
};

}  // namespace skein::member
