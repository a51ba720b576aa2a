// Scripted runs and random settings for the seal (src/cluster/node/sync/README.md#the-seal) and for clean
// stops with synchronous replication.
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> seal_scenarios();

// In some seeds, turns on `appendfsync always`. Also schedules changes of that setting, errors of the seal
// file and downgrades, which all end within `span`.
void plan_seal_events(Sim& sim, std::uint64_t seed, nanoseconds span);

}  // namespace skein::sim
