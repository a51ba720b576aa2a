// Random runs of clusters with `sync-replication auto` under several faults.
#pragma once

#include "runs/seed_run.h"

namespace skein::sim {

void set_sync_mode(Host& host, SyncMode mode);

// Waits until each shard without `sync-replication yes` is on or off as rule A2 demands, has exactly its
// suitable replicas in sync, and reports that. Otherwise it reports a violation.
bool await_automatic_state(Sim& sim);

// One seed of the faults of run_sync_seed(). Nodes have `auto`, `yes` or `no`, are writable or far, or run
// Redis, and change that during the faults. Afterwards every shard must serve without an operator's help.
[[nodiscard]] SeedRun run_mixed_seed(Seed seed, bool fails_test = true);

}  // namespace skein::sim
