// Scripted runs in which one host of a synchronous cluster is faulty: its network flaps, its address
// vanishes, or its primary crashes. Each must pass as it is, and fail with a planted bug.
#pragma once

#include <span>

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> host_scenarios();

}  // namespace skein::sim
