// The values that a ClusterNode and its server exchange for synchronous replication.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/sync_token.h>

namespace skein {

// What a primary knows about one replication link that has a token.
struct ReplicaAck {
  SyncToken token;
  // The last offset acknowledged on this link. It is unset until the replica has finished its sync.
  std::optional<ReplOffset> offset;
};

struct CommitState {
  // Replies must wait for `offset`. This is false on a replica.
  bool is_on = false;
  // When the term changes, the outcome of held replies is unknown, so their clients must be disconnected.
  // If `is_on` becomes false within a term, held replies are released instead.
  std::uint64_t term = 0;
  // Every member of the in-sync set has the stream up to this offset. It is unset while the data that a new
  // primary has inherited is not committed; all keys count as uncommitted then.
  std::optional<ReplOffset> offset;
  // Fewer than min-sync-replicas are in sync. Writes and reads of uncommitted keys get NOREPLICAS. This can
  // be true while `is_on` is false.
  bool lacks_replicas = false;
};

// The state of this node's shard, for INFO and the readiness check.
struct SyncInfo {
  enum class State : std::uint8_t {
    kOff,
    kPending,  // The setting is on, but the guarantee does not hold yet.
    kPartial,  // The guarantee holds for this shard, but some nodes of the cluster do not have the setting.
    kOn,
    kNoPrimary  // The shard is failing over, or waits for a member that has its data.
  };
  // A node of the shard. The primary comes first.
  struct Node {
    NodeId id;
    std::string address;
    // "primary", "in-sync", or the reason why the node is not in sync.
    std::string_view state;
  };

  State state = State::kOff;
  std::uint64_t record_number = 0;
  std::size_t replicas_in_sync = 0;
  std::size_t unready_nodes = 0;   // Nodes that have the setting off or do not support it.
  bool awaits_membership = false;  // This node is a replica that is not in its shard's in-sync set.
  std::vector<Node> nodes;
};

[[nodiscard]] std::string_view name_of(SyncInfo::State state);

}  // namespace skein
