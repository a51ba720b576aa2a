// The RDB field skein-slots, which records the slots that the writer's shard owned. Keys alone do not show
// whether a slot is empty or belongs to another shard, so --restore needs it to combine the dumps of a
// cluster.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

class Topology;

struct SavedSlots {
  Epoch epoch;  // The config epoch of the shard's primary.
  UnixMillis time{};
  std::vector<std::string> members;  // Sorted prefixes of the cluster's lowest node IDs.
  SlotBitmap slots;

  // Returns the field's text, which is empty for a replica that does not know its primary.
  [[nodiscard]] static std::string encode(const Topology& topology, UnixMillis now);
  [[nodiscard]] static std::optional<SavedSlots> parse(std::string_view text);

  // A cluster has no ID, so this tests whether most members of the smaller cluster are in the other too.
  [[nodiscard]] bool is_same_cluster(const SavedSlots& other) const;
};

}  // namespace skein
