// The heartbeat extension of synchronous replication, and the text forms of it and of the saved records.
// A message describes its sender's state, so a lost message is made up for by the next one.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/shard_record/record.h>

namespace skein::insync {

// Describes a node's data, so that a shard without a primary can rank its candidates.
struct Candidacy {
  ReplOffset offset;
  bool has_data = false;
  bool is_loading = false;
  // The node is a member or a former member, or its data is known to be a prefix of the last primary's.
  bool is_comparable = false;
  bool can_be_elected = false;  // The node owns the shard's slots, or may run an election for them.
  bool is_recovering = false;   // The node has heard that all members have restarted and loaded their files.
  std::optional<DataPosition> loaded_position;  // Where the files of a restarted primary end.

  friend bool operator==(const Candidacy&, const Candidacy&) = default;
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
  bool is_forced = false;  // Acceptors take part even if they can reach the record's primary.

  friend bool operator==(const Request&, const Request&) = default;
};

struct Message {
  PeerStatus status;
  // The records that the status names, each sent only if the receiver is not known to have it.
  std::optional<Record> own_record;
  std::optional<Record> your_record;
  std::optional<Request> request;  // For the record after `status.own`.
  std::optional<Vote> vote;        // For the record after `status.yours`.

  friend bool operator==(const Message&, const Message&) = default;
};

// Both texts are comma-separated hexadecimal fields without spaces. The parsers return nullopt for a
// malformed text, and ignore fields that a later version has appended.
[[nodiscard]] std::string encode(const Message& message);
[[nodiscard]] std::string encode(const SavedRecords& saved);
[[nodiscard]] std::optional<Message> parse_message(std::string_view text);
[[nodiscard]] std::optional<SavedRecords> parse_saved_records(std::string_view text);

}  // namespace skein::insync
