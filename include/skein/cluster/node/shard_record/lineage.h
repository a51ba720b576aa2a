// The replication IDs that a node's data has had. A data file from before a full sync can have a higher
// offset than the shard's present data, for example if it ends in writes that were never committed. The IDs
// let the node recognize such a file, so that it is not taken for the newest copy after all members have
// restarted.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include <skein/base/ids.h>

namespace skein::insync {

struct Lineage {
  // Each list keeps this many of its newest IDs.
  static constexpr std::size_t kMaxIds = 16;
  using Ids = std::span<const ReplicationId>;

  std::vector<ReplicationId> current;    // IDs in the history of the shard's present data.
  std::vector<ReplicationId> abandoned;  // IDs of data that was replaced.

  // Updates both lists. `ids` are all known replication IDs of the data in memory. `is_confirmed` means that
  // this is the shard's data, because the node serves it or has synced it. Returns whether anything has
  // changed.
  bool update(Ids ids, bool is_confirmed);
  [[nodiscard]] bool is_abandoned(Ids ids) const {
    return std::ranges::find_first_of(ids, abandoned) != ids.end();
  }

  friend bool operator==(const Lineage&, const Lineage&) = default;
};

}  // namespace skein::insync
