// A synchronous node uses this report to tell its peers about its own faults, such as a full disk. Rules
// H1 to H7 are in docs/internals/sick-hosts.md.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein::insync {

// The values are sent on the bus. A node with several faults reports the last in this list.
enum class Sickness : std::uint8_t {
  kNone,
  kSlow,        // Its primary has found this replica much slower than another.
  kBusy,        // A script has run for longer than busy-reply-threshold.
  kCannotSave,  // nodes.conf cannot be saved, so the node cannot vote.
  // From here on, a primary cannot accept writes.
  kBlockedBySave,  // The node's packets are waiting for such a save.
  kClientPort,
  kDiskError,  // The AOF or snapshots cannot be written.
  kNoDescriptors,
  kScript,  // A script has run for longer than sync-script-timeout.
};

[[nodiscard]] constexpr bool stops_writes(Sickness sickness) { return sickness >= Sickness::kBlockedBySave; }

// A node whose port is blocked can still connect to a primary.
[[nodiscard]] constexpr bool stops_replication(Sickness sickness) {
  return stops_writes(sickness) && sickness != Sickness::kClientPort;
}

struct SicknessText {
  std::string_view name;  // The value of sync_health in INFO.
  std::string_view cause;
  std::string_view fix;
};
[[nodiscard]] SicknessText describe(Sickness sickness);

struct HealthReport {
  Sickness sickness = Sickness::kNone;
  bool is_stopping = false;
  // The remaining fields concern the receiver.
  std::uint64_t asks_probe =
      0;  // If this number is new, the receiver tries to connect to the sender's client port.
  std::uint64_t probed = 0;  // The receiver's last request that the sender has carried out.
  bool was_port_open = false;
  bool finds_slow = false;  // The receiver is a slow replica of the sender.
  bool keeps_vote = false;  // The receiver is stopping, but stays an acceptor of the sender's shard.
  friend bool operator==(const HealthReport&, const HealthReport&) = default;
};

}  // namespace skein::insync
