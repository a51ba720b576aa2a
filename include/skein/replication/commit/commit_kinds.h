// Names the conditions for which a client's replies can be held.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <skein/base/ids.h>

namespace skein {

// The conditions under which an offset counts as committed. Each has its own queue of waiting clients.
enum class Commit : std::uint8_t {
  kLease,       // The primary has renewed its write lease, which commits every offset at once.
  kAnyReplica,  // At least one replica has acknowledged the offset.
  kDurable,     // The AOF has the offset, as `appendfsync` requires.
  kInSyncSet,   // Every member of the in-sync set has acknowledged the offset (sync-replication).
  kClaim,       // The shard record holds this node's slots and config epoch (cluster-quorum nodes).
  kFreed,       // The memory of a flush has been freed. The offset is the number of that flush.
  kRelayed,     // No node is behind with the Pub/Sub messages on the cluster bus. It has no offsets.
  kWindow,      // The offset lies within the write window. This delays the next write, and holds no reply.
};
inline constexpr std::size_t kCommitKinds = 8;

// Stands for an offset that is not known yet, because the write has not been added to the stream.
inline constexpr ReplOffset kPendingOffset{INT64_MAX};
// Committing this offset releases every hold, including those with a pending offset.
inline constexpr ReplOffset kAllOffsets = kPendingOffset;
// Precedes every offset. As a commit offset, it means that not even the data at offset 0 is committed.
inline constexpr ReplOffset kBeforeAllOffsets{-1};

// How much of the replication stream the AOF or the in-sync set has committed.
struct CommitProgress {
  ReplOffset committed;  // Replies may show the writes up to this offset.
  ReplOffset end;        // No write that clients can have seen lies after this offset.

  // Returns whether a client's last write, at offset `written`, is not committed yet. An offset beyond `end`
  // is from an earlier replication ID, and does not count.
  [[nodiscard]] bool is_uncommitted(ReplOffset written) const {
    return written > std::max(committed, ReplOffset{}) && written <= end;
  }
  // Returns the offset that must be committed before a client gets its replies.
  [[nodiscard]] ReplOffset needed_for(ReplOffset seen, ReplOffset written) const;
};

}  // namespace skein
