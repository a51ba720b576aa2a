// The only writer of the gates that the node shuts (NodeFacts::gates). A gate is shut while one of its causes
// holds.
#pragma once

#include <bitset>
#include <cstdint>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/command/flags.h>
#include <skein/command/gates.h>

namespace skein {

struct NodeFacts;

enum class GateCause : std::uint8_t {
  kDebugGuarded,
  kInCluster,
  kAllPaused,     // CLIENT PAUSE ALL
  kWritesPaused,  // CLIENT PAUSE WRITE
  kWritersHeld,   // FAILOVER, a takeover, the end
  kBeingPromoted,
  kLoading,
  kHoldingBack,  // a primary that has lost its data, where reads are allowed while it is down
  kSnapshotsFail,
  kFileFails,
  kFileLacksChanges,
  kMemoryShort,
  kReadOnlyReplica,
  kResigned,  // a primary that has asked a Sentinel to replace it
  kPrimaryLost,
  kFewReplicas,
  kLeaseLapsed,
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
  // Whether one of these gates is shut, by whichever cause.
  [[nodiscard]] bool shuts(std::uint32_t gates) const { return (gates_ & gates) != 0; }

 private:
  void flip(GateCause cause);

  std::uint32_t& gates_;
  std::bitset<32> causes_;
};

}  // namespace skein
