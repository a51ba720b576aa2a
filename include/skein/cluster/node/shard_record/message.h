// The heartbeat extension for synchronous replication, and the text encodings of this extension and of the
// shard records in nodes.conf. Each message describes its sender's whole state, so the next message makes up
// for a lost one.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/shard_record/guarantee.h>
#include <skein/cluster/node/shard_record/health_report.h>
#include <skein/cluster/node/shard_record/record.h>
#include <skein/cluster/node/shard_record/seal.h>

namespace skein::insync {

// Describes a node's data, so that a shard without a primary can rank its candidates.
struct Candidacy {
  ReplOffset offset;
  bool has_data = false;
  bool is_loading = false;
  // Whether `offset` can be compared with those of other candidates: the node is or was in the in-sync set,
  // or its data is known to be a prefix of the last primary's.
  bool is_comparable = false;
  bool can_be_elected = false;  // The node owns the shard's slots, or may run an election for them.
  // The node has heard that all members of the in-sync set have restarted and loaded their files.
  bool is_recovering = false;
  // On a restarted primary, the replication ID and offset of the data that it loaded from disk.
  std::optional<DataPosition> loaded_position;

  friend bool operator==(const Candidacy&, const Candidacy&) = default;
};

// Accompanies a Candidacy, and shows that its sender ranks datasets by their versions.
struct VersionReport {
  std::optional<DataStamp> stamp;  // Unset if the sender has no version of this shard's data.

  friend bool operator==(const VersionReport&, const VersionReport&) = default;
};

struct PeerStatus {
  Incarnation incarnation = 0;
  bool is_enabled = false;             // The sender has `sync-replication yes`.
  bool is_leaving = false;             // The sender is handing over its role in order to shut down.
  RecordId own;                        // The sender's newest record of its own shard.
  RecordId yours;                      // The sender's newest record of the receiver's shard.
  std::optional<Candidacy> candidacy;  // Sent only within a shard.

  friend bool operator==(const PeerStatus&, const PeerStatus&) = default;
};

// A Paxos prepare request, or an accept request if it has a value.
struct Request {
  Ballot ballot;
  std::optional<Record> value;
  bool is_forced = false;  // If set, acceptors vote even if they can still reach the shard's primary.
  std::optional<ShardClaim> claim{};  // In a successor's prepare request, the claim that it will propose.

  friend bool operator==(const Request&, const Request&) = default;
};

// A primary's request for a read lease (src/cluster/node/sync/README.md#the-read-lease).
struct LeaseRequest {
  Term term = 0;
  std::int64_t sent = 0;  // The primary's clock, in nanoseconds. It increases with each request.
  bool gives_up = false;  // The primary takes no lease from this request or any earlier one.

  [[nodiscard]] bool supersedes(const LeaseRequest& other) const {
    return term != other.term || sent > other.sent;
  }

  friend bool operator==(const LeaseRequest&, const LeaseRequest&) = default;
};

struct LeaseAnswer {
  LeaseRequest request;
  bool is_granted = false;    // As a member, the sender answers no client until the lease is over.
  bool is_confirmed = false;  // As an acceptor, the sender knew no successor to the primary's record.

  friend bool operator==(const LeaseAnswer&, const LeaseAnswer&) = default;
};

// The sender's last request to the receiver, and its answer to the receiver's last request.
struct LeaseMessage {
  std::optional<LeaseRequest> request;
  std::optional<LeaseAnswer> answer;

  friend bool operator==(const LeaseMessage&, const LeaseMessage&) = default;
};

// The part of a message that `sync-replication auto` needs. Release 0.4.0 neither sends nor reads it.
struct AutoReport {
  bool is_auto = false;       // The sender has `sync-replication auto`.
  bool may_diverge = false;   // As a replica, the sender would accept writes or evict keys by itself.
  bool is_streaming = false;  // The receiver is the sender's primary, and the sender has synced from it.
  bool finds_far = false;     // The receiver is a replica that is too far from the sender.
  // These two accompany a Candidacy.
  bool is_placed = false;       // The sender's data is from a file that an operator has put in place.
  bool is_empty = false;        // The sender has no keys of the shard.
  GuaranteeStatus guarantee{};  // Only a primary reports it.

  friend bool operator==(const AutoReport&, const AutoReport&) = default;
};

struct Message {
  PeerStatus status;
  // The shard records identified by `status.own` and `status.yours`. Each is omitted if the receiver is known
  // to have it.
  std::optional<Record> own_record;
  std::optional<Record> your_record;
  std::optional<Request> request;  // The sender's proposal for the next record of its own shard.
  std::optional<Vote> vote;        // The sender's vote on the next record of the receiver's shard.
  std::optional<Seal> seal{};      // The seal that the sender found at startup. Sent with `status.candidacy`.
  std::optional<VersionReport> version{};  // Also sent with `status.candidacy`.
  LeaseMessage lease{};
  HealthReport health{};
  AutoReport automatic{};

  friend bool operator==(const Message&, const Message&) = default;
};

// Returns nullopt if the message contains no claim.
[[nodiscard]] std::optional<Epoch> highest_claim_epoch(const Message& message);

// An encoding starts with this prefix if it contains a claim. A release without claims rejects such a
// nodes.conf, so it cannot drop the claim and keep the rest of the record.
inline constexpr std::string_view kClaimsPrefix = "v2,";

// The heartbeat extension and the saved records are both encoded as comma-separated hexadecimal fields
// without spaces. The parsers return nullopt for a malformed text, and ignore fields that a later version has
// appended.
[[nodiscard]] std::string encode(const Message& message);
[[nodiscard]] std::string encode(const SavedRecords& saved);
[[nodiscard]] std::optional<Message> parse_message(std::string_view text);
[[nodiscard]] std::optional<SavedRecords> parse_saved_records(std::string_view text);

}  // namespace skein::insync
