// Every case in which a safety check accepts what it would otherwise report. Each one is a documented
// exception to a guarantee, and tests/sim/README.md gives its exact condition. Runs count them by these
// names.
#pragma once

#include <string_view>

namespace skein::sim::exemption {

// Reasons why an acknowledged write may be lost.
inline constexpr std::string_view kNotReplicated = "lost: not replicated before a failover";
inline constexpr std::string_view kOnlyCopy = "lost: a restart dropped the only copy";
inline constexpr std::string_view kReplicaSilent = "lost: the replica did not answer after a restart";
inline constexpr std::string_view kUnrelatedFiles = "lost: data files with different replication IDs";
inline constexpr std::string_view kRestartedReplica = "lost: only in the file of a restarted replica";
inline constexpr std::string_view kRedisPeers = "lost: the other nodes are Redis";
inline constexpr std::string_view kTwoPrimaries = "lost: two primaries after FORCE or TAKEOVER";
inline constexpr std::string_view kEpochBump = "lost: epoch raised without a lease";
inline constexpr std::string_view kInterruptedMigration = "lost: interrupted slot migration";

// The same for synchronous replication.
inline constexpr std::string_view kSyncOff = "lost: sync-replication was off or pending";
inline constexpr std::string_view kSyncAllMembersLost = "lost: no member of the in-sync set kept its data";
inline constexpr std::string_view kSyncTakeover = "lost: TAKEOVER overrode the in-sync set";
inline constexpr std::string_view kSyncResharding = "lost: key-by-key resharding under faults";

// Reasons why a primary may acknowledge a write after a newer promotion for the slot.
inline constexpr std::string_view kForce = "second writer: FORCE";
inline constexpr std::string_view kTakeover = "second writer: TAKEOVER";
inline constexpr std::string_view kVotersDiffer = "second writer: voters differ after TAKEOVER";
inline constexpr std::string_view kMigration = "second writer: other end of a migration";
inline constexpr std::string_view kUnsavedPromotion = "second writer: promotion not saved";
inline constexpr std::string_view kClockDrift = "second writer: clock drift";
inline constexpr std::string_view kRedisVoters = "second writer: Redis voters";

inline constexpr std::string_view kEmptiedAfterTakeover = "replica emptied: unreachable at TAKEOVER";
inline constexpr std::string_view kEmptiedAfterTimeout = "replica emptied: silent past the limit";
inline constexpr std::string_view kEmptiedAfterMove = "replica emptied: had only another shard's keys";
inline constexpr std::string_view kKeysWithoutSlots = "stray keys: TAKEOVER of no slots";
inline constexpr std::string_view kQueuedClaim = "unsaved claim: sent after demotion";
inline constexpr std::string_view kEpochCollision = "shared epoch: left to the collision rule";

}  // namespace skein::sim::exemption
