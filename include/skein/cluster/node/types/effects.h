// What a ClusterNode wants done, in order.
//
// The owner carries effects out one after the other. Those that promise something which
// must survive a crash are handed out only when the save before them has been reported
// complete, so an owner never has to hold one back.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/sync_token.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/message_type.h>

namespace skein {

struct UnsavedState;

// One bus connection to a member. Outbound ones are opened on the node's request and named
// by it; inbound ones are accepted and numbered by the owner. A number is never used twice.
class LinkId {
 public:
  constexpr LinkId() = default;
  static constexpr LinkId outbound(std::uint64_t number) { return LinkId{number << 1}; }
  static constexpr LinkId inbound(std::uint64_t number) { return LinkId{number << 1 | 1}; }
  [[nodiscard]] constexpr bool is_inbound() const { return (value_ & 1) != 0; }
  [[nodiscard]] constexpr bool is_none() const { return value_ == 0; }
  [[nodiscard]] constexpr std::uint64_t value() const { return value_; }
  friend constexpr auto operator<=>(LinkId, LinkId) = default;

 private:
  constexpr explicit LinkId(std::uint64_t value) : value_(value) {}
  std::uint64_t value_ = 0;
};

struct SaveTicket {
  std::uint64_t value = 0;
  friend constexpr auto operator<=>(SaveTicket, SaveTicket) = default;
};

// Connect to a member; report on_link_up or on_link_down, once.
struct OpenLink {
  LinkId link;
  NodeId node;
  std::string ip;
  std::uint16_t bus_port = 0;
  std::string tls_name{};  // the name that the peer's certificate is checked against, if not `ip`
};

// Look up all addresses of a host name, then call on_resolved, also after a failure. One call answers all
// pending requests for that name.
struct ResolveName {
  std::string name;
};

// Close it and forget it; on_link_down is not expected for it any more (and does no harm).
struct CloseLink {
  LinkId link;
};

// A member speaks by this inbound link, so that it is no stranger's any more.
struct TrustLink {
  LinkId link;
};

// Shared, because a broadcast sends the same bytes to every member.
using PacketBytes = std::shared_ptr<const std::string>;

// Bytes for a link. When the link is gone they are dropped.
struct SendPacket {
  LinkId link;
  MessageType type = MessageType::kPing;
  PacketBytes bytes;
  std::size_t messages = 1;  // A batch counts as this many packets in the statistics.
  // Heartbeats, votes, FAIL and UPDATE leave before messages of clients.
  [[nodiscard]] bool is_urgent() const {
    return type != MessageType::kPublish && type != MessageType::kPublishShard &&
           type != MessageType::kModule;
  }
};

// Make nodes.conf hold this state's text so that it survives a crash, then report on_saved with the
// ticket. One save is under way at a time; what changes meanwhile goes into the next. An
// owner that cannot save tries again: until it has, nothing that depends on it is handed out.
struct SaveTopology {
  SaveTicket ticket;
  std::shared_ptr<const UnsavedState> state;
};

// These slots belong to another node now: delete their keys, at once, before the next command.
struct SlotsLost {
  std::vector<Slot> slots;
  bool was_serving = false;  // The new owner has taken them from this node without migrating the keys.
};

// This node is a replica: copy from there, and drop a connection to anywhere else.
struct ReplicateFrom {
  NodeId primary;
  std::string ip;
  std::uint16_t port = 0;  // of clients
  // If the token changes, the link must be closed and opened again, even to the same address.
  SyncToken token{};
};

// This node is a primary again.
struct StopReplicating {};

// Closes the replication link, which is silent or leads to an earlier process of the primary. The replica
// then reconnects.
struct ClosePrimaryLink {};

// Throw away all keys: CLUSTER RESET on a replica.
struct EmptyDataset {
  bool only_dump = false;  // The node was a primary without keys, but its RDB file can still have some.
};

// A replica is about to take over on request: clients' writes wait, until `until` at most.
struct PauseWriters {
  MonoTime until;
};

// It has taken over, or has not come to it: they wait no longer.
struct ResumeWriters {};

// What begin_handover led to. When it succeeded another node owns this one's slots and this
// one is to end without another word: it still shows the others a primary.
struct HandoverEnded {
  // A replica that could take over and is no Skein: it has to be asked as a client is,
  // with CLUSTER FAILOVER. So far nobody is paused; if it does stand, a second HandoverEnded
  // tells what came of it.
  struct AskAsClient {
    NodeId replica;
    std::string ip;
    std::uint16_t port = 0;  // of clients, of the kind that replicas call
  };
  bool handed_over = false;
  std::string why;  // when it failed
  std::optional<AskAsClient> ask_as_client;
};

// A replica that is no Skein, or an older one, has what this primary has lost: as a client, tell it to take
// over (CLUSTER FAILOVER FORCE). Whether it does is seen by its claim.
struct AskToTakeOver {
  NodeId replica;
  std::string ip;
  std::uint16_t port = 0;  // of clients, of the kind that replicas call
};

// Call on_wake then: the next tick may be too late by most of its length. It takes the place of what
// was asked for before.
struct WakeAt {
  MonoTime at;
};

// A client of another member has published this: for those who listen here.
struct MessageHeard {
  std::string channel;
  std::string text;
  bool to_shard = false;
};

// Opens a TCP connection to a node's client port, closes it, and reports the result within `limit`. It
// cancels an earlier probe of the same node.
struct ProbePort {
  NodeId node;
  std::uint64_t request = 0;
  std::string ip;
  std::uint16_t port = 0;
  milliseconds limit{0};
};

enum class ClusterState : std::uint8_t { kOk, kFail };

// Whether the cluster serves has changed, as cluster_state shows.
struct StateChanged {
  ClusterState state = ClusterState::kFail;
};

enum class EventLevel : std::uint8_t { kDebug, kVerbose, kNotice, kWarning };

// Something an operator may want to read. The node itself writes no log.
struct LogEvent {
  EventLevel level = EventLevel::kNotice;
  std::string text;
};

using Effect =
    std::variant<OpenLink, ResolveName, CloseLink, TrustLink, SendPacket, SaveTopology, SlotsLost,
                 ReplicateFrom, StopReplicating, ClosePrimaryLink, EmptyDataset, PauseWriters, ResumeWriters,
                 HandoverEnded, AskToTakeOver, WakeAt, MessageHeard, StateChanged, LogEvent, ProbePort>;
using Effects = std::vector<Effect>;

}  // namespace skein
