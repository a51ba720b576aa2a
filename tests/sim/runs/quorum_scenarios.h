// Scripted runs of `cluster-quorum nodes`, each aimed at the failure that one of its rules prevents.
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> quorum_scenarios();

}  // namespace skein::sim
