// The value of the key that marks an unfinished copy at the target. It holds what --resume must know about
// the earlier run. Does no I/O.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <skein/cluster/topology/slot_bitmap.h>

namespace skein::copy {

struct Marker {
  struct SourceShard {
    std::string run_id;
    std::uint64_t keys = 0;
    SlotBitmap slots;
  };
  // A node's min-replicas-to-write and min-replicas-max-lag.
  struct WriteRule {
    std::string replicas;
    std::string max_lag;
  };

  std::vector<SourceShard> shards;            // The source, as it was last seen.
  std::map<std::string, WriteRule> unfenced;  // While the source is fenced: its earlier settings, by run ID.
  std::string selection{};                    // Selection::text(). Release 0.4.0 has not recorded it.

  // Ignores invalid lines.
  [[nodiscard]] static Marker parse(std::string_view text);
  [[nodiscard]] std::string text() const;

  // Describes a shard whose slots now have another process as their primary, with under half of the keys.
  // Returns an empty string if there is none.
  [[nodiscard]] std::string find_lost_keys(const std::vector<SourceShard>& now) const;
};

}  // namespace skein::copy
