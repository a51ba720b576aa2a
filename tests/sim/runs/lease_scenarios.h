// Scripted runs in which clients keep reading at a primary that is being replaced. Each must pass as it is,
// and show a stale read when a rule of docs/internals/read-lease.md is left out.
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> lease_scenarios();

}  // namespace skein::sim
