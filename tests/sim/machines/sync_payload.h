// The simulator's stand-ins for an RDB file in a full sync, and for the argument of a write in the stream.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "dataset.h"

namespace skein::sim {

// What a cluster node sends with its data.
struct SyncMetadata {
  std::string recovery_points;
  KeyValue marks = 0;  // The slot migration marks, which only a full sync carries.
};

struct SyncPayload {
  Dataset data;
  SyncMetadata metadata;
};

[[nodiscard]] std::string encode_payload(const SyncPayload& payload);
// Returns nullopt if the checksum does not match.
[[nodiscard]] std::optional<SyncPayload> decode_payload(std::string_view bytes);

// All changes have one size, so that diverged histories often reach equal offsets.
using ChangeText = std::array<char, 22>;
[[nodiscard]] ChangeText encode_change(const Change& change);
[[nodiscard]] std::optional<Change> decode_change(std::string_view text);

}  // namespace skein::sim
