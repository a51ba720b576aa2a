// Scripted restarts of a synchronous shard, for the waits in src/replication/README.md#restart-recovery.
// seal_scenarios.h has those with proof, and the stories named recovery_* have the asynchronous ones.
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> recovery_scenarios();

// Sets sync-recovery-timeout on every node.
void set_recovery_timeout(Sim& sim, milliseconds timeout);

}  // namespace skein::sim
