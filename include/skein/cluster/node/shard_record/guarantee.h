// Says whether a single fault can lose a write that a shard acknowledges now, and why. Each primary reports
// this in its heartbeats.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/base/ids.h>

namespace skein::insync {

// The values are sent on the bus.
enum class Guarantee : std::uint8_t {
  kUnknown,  // Nothing has been reported.
  kHolds,    // A replica on another host is in sync.
  kOneHost,  // Only replicas on the primary's host are in sync, so it holds for the failure of a process.
  // From here on, the guarantee does not hold.
  kTurnedOff,  // The primary has `sync-replication no`, which is the default of release 0.4.0.
  kNoReplica,
  kStarting,    // The shard waits for a replica's first sync, or for a node's answer.
  kReplicaOut,  // The shard is synchronous, but no replica is in sync.
  kNoPrimary,   // The primary is down, is recovering or has lost its write lease.
  // These name a node that is unsuitable for `sync-replication auto`.
  kRedisNode,            // This replica, or this primary of any shard, runs Redis or Valkey.
  kAsynchronousReplica,  // It has `sync-replication no`.
  kWritableReplica,      // It accepts writes, or evicts keys by itself.
  kFarReplica,           // It has answered no ping within 10 ms.
};

struct GuaranteeStatus {
  Guarantee state = Guarantee::kUnknown;
  std::optional<NodeId> node{};  // The node that prevents the guarantee, if there is one.

  [[nodiscard]] bool holds() const { return state == Guarantee::kHolds || state == Guarantee::kOneHost; }

  friend bool operator==(const GuaranteeStatus&, const GuaranteeStatus&) = default;
};

}  // namespace skein::insync
