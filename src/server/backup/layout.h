// Finds the shards of a running cluster. A standalone server counts as one shard with all slots.
#pragma once

#include <string>
#include <vector>

#include <skein/cluster/topology/slot_bitmap.h>

#include "blocking_client.h"

namespace skein {

struct LiveShard {
  ServerAddress address;  // The primary's client address.
  std::string node_id{};
  std::string config_epoch{};
  SlotBitmap slots{};
  std::size_t replicas = 0;  // Those that are not marked as failing.
};

// Asks each primary for its own slots. Fails if one is unreachable, a slot has no owner or two, or slots are
// being migrated. The shards are sorted by their lowest slot.
[[nodiscard]] Result<std::vector<LiveShard>> read_layout(const Login& login);

// Returns whether the same primaries own the same slots in the same config epochs.
[[nodiscard]] bool is_same_layout(const std::vector<LiveShard>& a, const std::vector<LiveShard>& b);

// Returns host:port.
[[nodiscard]] std::string name_of(const LiveShard& shard);

}  // namespace skein
