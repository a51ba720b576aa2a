// Runs that test how long a synchronous primary waits for a member that is stalled, or only seems to be
// (src/cluster/node/sync/README.md).
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

// Each of these must pass as it is, and fail with a planted bug.
[[nodiscard]] std::span<const SyncScenario> stall_scenarios();

}  // namespace skein::sim
