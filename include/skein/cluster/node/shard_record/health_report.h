// A synchronous node uses this report to tell its peers about its own faults, such as a full disk. Rules
// H1 to H9 are in src/cluster/node/sync/README.md#sick-hosts.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <skein/base/ids.h>

namespace skein::insync {

// The values are sent on the bus. SicknessWatch decides which one a node with several faults reports.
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
  kScript,      // A script has run for longer than sync-script-timeout.
  kPacketLoss,  // A node on a third host reaches this node's replica, but not this node (rule H8).
};

[[nodiscard]] constexpr bool stops_writes(Sickness sickness) { return sickness >= Sickness::kBlockedBySave; }

// A node whose port is blocked, or whose network loses packets, can still connect to a primary.
[[nodiscard]] constexpr bool stops_replication(Sickness sickness) {
  return stops_writes(sickness) && sickness != Sickness::kClientPort && sickness != Sickness::kPacketLoss;
}

struct SicknessText {
  std::string_view name;  // The value of sync_health in INFO.
  std::string_view cause;
  std::string_view fix;
};
[[nodiscard]] SicknessText describe(Sickness sickness);

// Asks the receiver to compare its network paths to the sender and to `other` (rule H8).
struct PathRequest {
  std::uint64_t number = 0;
  NodeId other;
  friend bool operator==(const PathRequest&, const PathRequest&) = default;
};

// The values are sent on the bus.
enum class PathVerdict : std::uint8_t {
  kUnknown,
  kAskerAnswers,    // The path to the asking node loses no packets.
  kOnlyAskerFails,  // That path loses packets, and the path to the other node does not.
  kOtherFails,      // The other node does not answer reliably.
};

// The part of a heartbeat that carries path checks (rule H8) and reports a silent replication link (rule H9).
struct LinkReport {
  std::optional<PathRequest> request{};
  std::uint64_t answered = 0;  // The receiver's last request that the sender has carried out.
  PathVerdict verdict = PathVerdict::kUnknown;
  bool misses_acks = false;  // The receiver is a replica whose replication link is silent (rule H9).
  friend bool operator==(const LinkReport&, const LinkReport&) = default;
};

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
  LinkReport links{};
  friend bool operator==(const HealthReport&, const HealthReport&) = default;
};

}  // namespace skein::insync
