// The server settings that each random seed draws.
#pragma once

#include <skein/base/random.h>

#include "machines/replication_node.h"

namespace skein::sim {

// Draws the backlog size, the ping period, and the kind and the duration of each step of a full sync.
[[nodiscard]] ReplicationSettings draw_replication_settings(Random& random);

}  // namespace skein::sim
