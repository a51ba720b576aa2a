// The CLUSTER SYNCSLOTS subcommands that carry the control messages of a migration link.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/text.h>
#include <skein/cluster/node/migration/migrator.h>

namespace skein::link_messages {

// The source and the target each send ACK once a second, so that the other node can detect a dead connection.
inline constexpr std::string_view kAck = "ACK";
inline constexpr seconds kAckInterval{1};
// An ACK can have SIZE, CAN-SAVE, SAVE or SAVED as an extra argument.
// SIZE is followed by the source's estimate of the keys' memory usage in bytes.
inline constexpr std::string_view kSize = "SIZE";
// The target sends this first. The built-in modules whose values it accepts follow as one word.
inline constexpr std::string_view kCanSave = "CAN-SAVE";
inline constexpr std::string_view kSave = "SAVE";  // The source asks the target to put the keys on disk.
// The target's answer to SAVE. It is followed by AOF, RDB or NONE, which says where the keys are stored.
inline constexpr std::string_view kSaved = "SAVED";
inline constexpr std::string_view kInAof = "AOF";
inline constexpr std::string_view kInRdb = "RDB";
inline constexpr std::string_view kInNoFile = "NONE";
// Before the snapshot, the source sends one LIBRARY message for each of its function libraries.
inline constexpr std::string_view kLibrary = "LIBRARY";

// The status text that both nodes report while the target has not yet answered SAVE.
inline constexpr std::string_view kWaitsForSave = "the target has not saved the keys yet";

inline constexpr std::array<std::pair<LinkMessage, std::string_view>, 5> kNames{
    {{LinkMessage::kSnapshotEnd, "SNAPSHOT-EOF"},
     {LinkMessage::kRequestPause, "REQUEST-PAUSE"},
     {LinkMessage::kPaused, "PAUSED"},
     {LinkMessage::kRequestFailover, "REQUEST-FAILOVER"},
     {LinkMessage::kGrant, "FAILOVER-GRANTED"}}};

[[nodiscard]] inline std::optional<LinkMessage> parse(std::string_view name) {
  const auto* const found =
      std::ranges::find_if(kNames, [&](const auto& entry) { return equals_ignore_case(entry.second, name); });
  return found == kNames.end() ? std::nullopt : std::optional(found->first);
}

// Returns the CLUSTER SYNCSLOTS command for `message`, which must be listed in kNames.
[[nodiscard]] inline std::vector<std::string_view> command_for(LinkMessage message,
                                                               const MigrationShardId& shard) {
  std::vector<std::string_view> words{"CLUSTER", "SYNCSLOTS"};
  for (const auto& [known, name] : kNames) {
    if (known == message) words.push_back(name);
  }
  if (message == LinkMessage::kRequestPause || message == LinkMessage::kPaused) words.push_back(shard.view());
  return words;
}

// Receives the events of a migration link. A callback must not destroy the link directly, but must defer the
// destruction to the event loop.
class Listener {
 public:
  virtual ~Listener() = default;
  virtual void on_link_message(LinkMessage message, std::string_view detail) = 0;
  virtual void on_link_failed(std::string reason) = 0;
  virtual void on_link_drained() = 0;
  // Returns whether a restart would bring back some of this node's keys.
  [[nodiscard]] virtual bool has_data_on_disk() const = 0;
};

}  // namespace skein::link_messages
