// The values that a ClusterNode and its server exchange for synchronous replication.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/read_verdict.h>
#include <skein/base/sync_token.h>
#include <skein/base/time.h>
#include <skein/cluster/node/shard_record/guarantee.h>

namespace skein {

// A replica's progress on one synchronous replication link, as seen by the primary.
struct ReplicaAck {
  SyncToken token;
  // The last offset acknowledged on this link. It is unset until the replica has finished its sync.
  std::optional<ReplOffset> offset;
  MonoTime heard = MonoTime::max();  // When the replica last sent an acknowledgement.
  // How much of the stream the replica has applied, and how much it has received. Neither counts for commits.
  // Release 0.4.0 and earlier do not report `received`.
  ReplOffset applied{};
  std::optional<ReplOffset> received{};
};

struct CommitState {
  // Whether replies are held until their writes are committed. Always false on a replica.
  bool is_on = false;
  // The term changes with each failover. Uncommitted writes may then be lost, so clients with held replies
  // must be disconnected. If `is_on` becomes false within a term, held replies are released instead.
  std::uint64_t term = 0;
  // The commit offset: every member of the in-sync set has the replication stream up to here. On a new
  // primary it is unset until all members have the data that the primary had when it was promoted. Until
  // then, all keys count as uncommitted.
  std::optional<ReplOffset> offset;
  // Fewer than min-sync-replicas are in sync. All writes, and reads of keys whose last change the replicas
  // have not acknowledged, get NOREPLICAS. This can be true while `is_on` is false.
  bool lacks_replicas = false;
  // The largest usual round trip of the replicas that commits wait for. It leaves out the time that writes
  // spend in a queue, is at most 500 ms, and is zero until it has been measured.
  nanoseconds round_trip{0};
  // The offset that every in-sync replica has acknowledged. It is ahead of `offset` while this node is still
  // writing its own nodes.conf.seal.
  std::optional<ReplOffset> replicated{};
};

struct ReadLeaseStatus {
  // No successor of this primary answers a client before this time, so a command that arrived earlier may
  // run. It is the maximum on a node that needs no lease.
  MonoTime end = MonoTime::max();
  bool refuses = false;  // Later commands get an error instead of waiting.

  friend bool operator==(const ReadLeaseStatus&, const ReadLeaseStatus&) = default;
};

// The nodes that decide on a failover of this node's shard. A witness or spare reports those of a shard with
// slots.
struct QuorumInfo {
  bool uses_nodes = false;  // `cluster-quorum nodes` is in effect.
  std::vector<NodeId> acceptors;
  std::size_t reachable = 0;  // This includes the node itself, if it is an acceptor.
  bool has_quorum = false;
};

// Whether a command that has changed this node's slots or config epoch may be answered.
enum class ClaimStatus : std::uint8_t {
  kRecorded,
  kPending,
  kUnknown  // This node is not a serving primary any more, and cannot tell whether the change will take
            // effect.
};

// The state of this node's shard, for INFO and the readiness check.
struct SyncInfo {
  enum class State : std::uint8_t {
    kOff,
    kPending,  // sync-replication is set, but a failover can still lose acknowledged writes.
    kPartial,  // This shard is protected, but some nodes of the cluster have sync-replication off.
    kOn,
    kNoPrimary  // The shard is failing over, or waits for a member that has its data.
  };
  // A node of the shard. `nodes` lists the primary first.
  struct Node {
    NodeId id;
    std::string address;
    // "primary", "in-sync", or the reason why the node is not in sync.
    std::string_view state;
  };

  State state = State::kOff;
  insync::GuaranteeStatus guarantee{};
  // How often this process has let its shard continue without a node that may have acknowledged writes.
  std::uint64_t possible_losses = 0;
  std::uint64_t record_number = 0;
  std::size_t replicas_in_sync = 0;
  std::uint64_t stalls = 0;        // How often this process has removed a stalled replica.
  std::size_t unready_nodes = 0;   // Nodes that have sync-replication off or do not support it.
  bool awaits_membership = false;  // This node is a replica that has yet to join its shard's in-sync set.
  // This automatic shard has just turned synchronous replication on or off, so its replicas reconnect.
  bool is_switching = false;
  std::vector<Node> nodes;
  std::string_view seal_state = "shutdown";  // When this node writes its seal, or what is wrong with it.
  std::string_view read_lease = "not-needed";
  std::string_view health = "ok";
};

[[nodiscard]] std::string_view name_of(SyncInfo::State state);
// Returns the value of the INFO field sync_guarantee.
[[nodiscard]] std::string_view name_of(insync::Guarantee state);

}  // namespace skein
