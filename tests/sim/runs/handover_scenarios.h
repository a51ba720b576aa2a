// Scripted slot migrations. Scenario n provokes the failure that handover rule n + 1 of
// src/cluster/node/migration/README.md prevents. Each must pass, and must fail when its rule is left out.
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> handover_scenarios();

}  // namespace skein::sim
