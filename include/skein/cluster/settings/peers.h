// The other nodes as the settings record sees them, and the flow control of the messages to them.
#pragma once

#include <map>

#include <skein/cluster/settings/store.h>

namespace skein::settings_record {

// An unanswered message is repeated after this time.
inline constexpr milliseconds kResendInterval{300};

enum class Reach : std::uint8_t {
  kNone,
  kWithoutRecords,  // The link is signed, but lacks the TLS that this node requires for sending a record.
  kFull
};

struct Peer {
  Reach reach = Reach::kNone;
  MonoTime reachable_since{};
  std::optional<Status> status;     // Unset until this process has heard from the node.
  std::optional<Ballot> owed_vote;  // Its request, which is answered once the vote is saved.
  MonoTime queried_at{};
  std::uint64_t told_revision = 0;  // The last of this node's statuses that was sent to it.

  std::uint64_t last_sent = 0;
  std::uint64_t last_received = 0;
  // The serial and size of the last message with a record, until the peer echoes that serial or a later one.
  std::uint64_t record_serial = 0;
  std::size_t record_bytes = 0;

  [[nodiscard]] bool is_reachable() const { return reach != Reach::kNone; }
  [[nodiscard]] bool takes_part() const { return status && status->takes_part; }
  [[nodiscard]] RecordId saved() const { return takes_part() ? status->saved : RecordId{}; }
};

struct Envelope {
  NodeId to;
  Message message;
};

class Peers {
 public:
  // At most this many bytes of records are in flight to all reachable nodes together.
  static constexpr std::size_t kMaxBytesInFlight = 64 * kMaxDocumentBytes;

  explicit Peers(const Store& store) : store_(store) {}

  [[nodiscard]] std::map<NodeId, Peer>& all() { return peers_; }
  [[nodiscard]] const std::map<NodeId, Peer>& all() const { return peers_; }
  // Adds the node if it is new.
  void set_reach(const NodeId& id, Reach reach, MonoTime now);
  // Records the status of a known node, and returns whether it has changed.
  bool on_status(const NodeId& id, const Status& status, MonoTime now);
  void on_message(const NodeId& id, const Message& message, MonoTime now);

  // Returns whether the node, which may be this one, can vote in this node's rounds now.
  [[nodiscard]] bool can_vote(const NodeId& id) const;
  // Returns the reachable nodes that have a newer record.
  [[nodiscard]] std::vector<NodeId> find_sources() const;

  // Queues a message to a known node. It may be dropped, so the node that wants an answer must ask again.
  void send(const NodeId& to, Message message);
  // Asks a node for its status, unless that was done recently.
  void query(const NodeId& to, MonoTime now);
  [[nodiscard]] std::vector<Envelope> take_messages() { return std::exchange(outgoing_, {}); }

 private:
  [[nodiscard]] std::size_t bytes_in_flight() const;

  const Store& store_;
  std::map<NodeId, Peer> peers_;
  std::vector<Envelope> outgoing_;
};

}  // namespace skein::settings_record
