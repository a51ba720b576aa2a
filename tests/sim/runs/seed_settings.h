// The server settings that each random seed draws.
#pragma once

#include <skein/base/random.h>

#include "sim.h"

namespace skein::sim {

// Draws the backlog size, the ping period, and the kind and the duration of each step of a full sync.
[[nodiscard]] ReplicationSettings draw_replication_settings(Random& random);
// Draws those, and the validity factor, the kind of data file and the time to load it.
void draw_settings(ClusterShape& shape, Random& random);
// Draws the numbers of nodes and slots. Most clusters have six nodes, which fail over nearly as often as
// larger ones at a fraction of the cost.
void draw_size(ClusterShape& shape, Random& random);

}  // namespace skein::sim
