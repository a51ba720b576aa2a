// Describes the other data nodes of this node's shard, for replication and for AOF rewrites.
#pragma once

#include <cstddef>

namespace skein {

struct ShardPeers {
  // These two are 0 without synchronous replication.
  std::size_t count = 0;
  std::size_t absent = 0;  // These nodes are stopping, unreachable or outside the in-sync set.

  // These two consider only the Skein nodes that are reachable.
  std::size_t rank = 0;  // The number of nodes with a lower ID than this one.
  bool is_any_rewriting = false;
};

}  // namespace skein
