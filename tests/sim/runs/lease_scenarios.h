// Scripted runs in which clients keep reading at a primary that is being replaced. Each must pass as it is,
// and show a stale read when a rule of src/cluster/node/sync/README.md#the-read-lease is left out.
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> lease_scenarios();

// By default, one packet in a thousand takes up to 200 ms. This makes the network ten times as fast.
void use_fast_network(SyncStage& stage);

}  // namespace skein::sim
