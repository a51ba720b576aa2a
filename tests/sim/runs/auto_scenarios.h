// Scripted runs for the rules of `sync-replication auto` (src/cluster/node/sync/README.md#the-default-mode).
#pragma once

#include "runs/sync_scenarios.h"

namespace skein::sim {

[[nodiscard]] std::span<const SyncScenario> auto_scenarios();

// A primary dies when the voters have its shard's very first record, but its replica does not. Returns the
// violation, if there is one.
[[nodiscard]] std::optional<std::string> run_missed_first_record(std::uint64_t seed);

}  // namespace skein::sim
