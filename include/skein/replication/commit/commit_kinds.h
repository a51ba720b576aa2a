// Names the conditions for which a client's replies can be held.
#pragma once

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
};
inline constexpr std::size_t kCommitKinds = 7;

// Stands for an offset that is not known yet, because the write has not been added to the stream.
inline constexpr ReplOffset kPendingOffset{INT64_MAX};
// Committing this offset releases every hold, including those with a pending offset.
inline constexpr ReplOffset kAllOffsets = kPendingOffset;

}  // namespace skein
