// The shard record of synchronous replication names a shard's primary and its in-sync set (the nodes that
// have every acknowledged write). This file also defines the state that a Paxos acceptor keeps for a record.
// Rule numbers refer to src/cluster/node/sync/README.md.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/paxos.h>
#include <skein/cluster/node/shard_record/lineage.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein::insync {

// Random identifiers, for which zero means none. A Term identifies one node's period as the shard's primary;
// unlike a Raft term, it is not a counter. An Incarnation identifies one node's copy of the data, and changes
// when the node restarts or discards the data.
using ShardId = std::uint64_t;
using Term = std::uint64_t;
using Incarnation = std::uint64_t;

inline constexpr std::size_t kMinAcceptors = 3;  // With fewer, there is no automatic failover.
inline constexpr std::size_t kMaxAcceptors = 9;
inline constexpr std::size_t kMaxMembers = 64;

// Identifies a version of a shard's record; within a shard, a greater ID is newer. Records form series. One
// node creates the first record of a series without consensus, when sync-replication is turned on or on
// CLUSTER FAILOVER TAKEOVER. The later records are chosen by Paxos.
struct RecordId {
  ShardId shard = 0;
  std::uint64_t epoch = 0;   // The config epoch in which the series began.
  std::uint64_t series = 0;  // Orders the series of one epoch.
  Incarnation founder = 0;   // Breaks the tie between series that two nodes began concurrently.
  std::uint64_t number = 0;

  friend auto operator<=>(const RecordId&, const RecordId&) = default;
};

// A member of the in-sync set. A node that restarts or discards its data takes a new random `incarnation`,
// and so no longer counts as the same member.
struct Member {
  NodeId node;
  Incarnation incarnation = 0;

  friend bool operator==(const Member&, const Member&) = default;
};

// The slots of a shard, and the config epoch with which its primary announces them (rule 13).
struct ShardClaim {
  Epoch epoch;
  SlotBitmap slots;

  friend bool operator==(const ShardClaim&, const ShardClaim&) = default;
};

struct Record {
  RecordId id;
  Term term = 0;                  // Changes whenever a member becomes the primary.
  bool is_on = false;             // False in the record that turns synchronous replication off.
  std::vector<Member> members;    // The primary comes first.
  std::vector<NodeId> acceptors;  // The nodes that choose the next record, sorted.
  // Set if the shard uses `cluster-quorum nodes`. The record then replaces the election.
  std::optional<ShardClaim> claim{};

  [[nodiscard]] const Member& primary() const { return members.front(); }
  [[nodiscard]] bool has(const Member& member) const {
    return std::ranges::find(members, member) != members.end();
  }
  // Returns the node's entry, in whichever incarnation it is listed, or null.
  [[nodiscard]] const Member* find(const NodeId& node) const {
    const auto found = std::ranges::find(members, node, &Member::node);
    return found == members.end() ? nullptr : &*found;
  }
  [[nodiscard]] bool has_acceptor(const NodeId& node) const {
    return std::ranges::find(acceptors, node) != acceptors.end();
  }
  // Returns whether the acceptors for which `agrees(NodeId)` is true are a quorum: a majority, or exactly
  // half including the shard's primary (rule 12).
  template <typename Agrees>
  [[nodiscard]] bool is_quorum(Agrees&& agrees) const {
    const auto votes = 2 * static_cast<std::size_t>(std::ranges::count_if(acceptors, agrees));
    return votes > acceptors.size() ||
           (votes == acceptors.size() && has_acceptor(primary().node) && agrees(primary().node));
  }

  friend bool operator==(const Record&, const Record&) = default;
};

// How a shard replaces its primary. src/cluster/README.md follows a failover in each mode.
enum class FailoverMode : std::uint8_t {
  kElection,            // Asynchronous replication: the primaries elect a replica, as in Redis.
  kRecordThenElection,  // A shard record chooses the successor, and an election gives it the slots.
  kRecord,              // `cluster-quorum nodes`: the record also gives it the slots and the config epoch.
};

// Returns the mode of a shard with this record. Null means that the shard has none.
[[nodiscard]] inline FailoverMode failover_mode(const Record* record) {
  if (record == nullptr || !record->is_on) return FailoverMode::kElection;
  return record->claim ? FailoverMode::kRecord : FailoverMode::kRecordThenElection;
}

// A ballot contains the proposer's incarnation, which changes on restart, so a restarted proposer cannot
// reuse a ballot.
using Ballot = paxos::Ballot<Incarnation>;
// What a Paxos acceptor has promised and accepted for a shard's next record.
using Vote = paxos::Vote<Incarnation, std::optional<Record>>;

struct ShardState {
  Record record;
  Vote vote;

  [[nodiscard]] bool has_claim() const { return record.claim || (vote.value && vote.value->claim); }

  friend bool operator==(const ShardState&, const ShardState&) = default;
};

// What nodes.conf holds for synchronous replication.
struct SavedRecords {
  std::vector<ShardState> shards;      // In the order in which this node first heard of them.
  std::map<NodeId, ShardId> shard_of;  // The shard that each node, including this one, last reported.
  Lineage lineage{};

  friend bool operator==(const SavedRecords&, const SavedRecords&) = default;
};

}  // namespace skein::insync
