// Maintains NodeFacts::gates, the bit mask of checks that can refuse or block a command before it runs. A
// gate is closed while at least one of its causes is active. No other class writes the mask.
#pragma once

#include <bitset>
#include <cstdint>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/gates.h>

namespace skein {

enum class GateCause : std::uint8_t {
  kDebugGuarded,
  kInCluster,
  kNotServingGroup,
  kAllPaused,       // CLIENT PAUSE ALL is in effect.
  kWritesPaused,    // CLIENT PAUSE WRITE is in effect.
  kFailover,        // The FAILOVER command has paused writes.
  kManualFailover,  // A manual cluster failover has paused writes.
  kShutdown,        // A shutdown has paused writes.
  kSlotHandover,    // An atomic slot migration has paused writes.
  kSnapshotMemory,  // A snapshot has paused writes to stay within the container's memory limit.
  kBeingPromoted,
  kLoading,
  // This primary has lost its data, so it refuses reads despite cluster-allow-reads-when-down.
  kHoldingBack,
  kSnapshotsFail,
  kFileFails,
  kFileLacksChanges,
  kMemoryShort,
  kReadOnlyReplica,
  kResigned,  // This primary has asked a Sentinel to replace it.
  kPrimaryLost,
  kAwaitsFirstSync,
  kFewReplicas,
  kFewSyncReplicas,
  kLeaseLapsed,
  kReadLeaseUnchecked,
  kKeysInFlight,
  kLongCall,
};

class GateMask {
 public:
  explicit GateMask(NodeFacts& facts) : gates_(facts.gates) {}

  void set(GateCause cause, bool is_so) {
    if (holds(cause) != is_so) [[unlikely]]
      flip(cause);
  }
  [[nodiscard]] bool holds(GateCause cause) const { return causes_[static_cast<std::size_t>(cause)]; }
  // Returns true if any of the given gates is closed.
  [[nodiscard]] bool shuts(std::uint32_t gates) const { return (gates_ & gates) != 0; }
  // Returns true if a failover or a shutdown has paused writes. CLIENT PAUSE does not count.
  [[nodiscard]] bool holds_writers() const {
    return holds(GateCause::kFailover) || holds(GateCause::kManualFailover) || holds(GateCause::kShutdown);
  }

 private:
  void flip(GateCause cause);

  std::uint32_t& gates_;
  std::bitset<32> causes_;
};

}  // namespace skein
