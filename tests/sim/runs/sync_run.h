// Runs of a cluster with synchronous replication.
#pragma once

#include "runs/seed_run.h"

namespace skein::sim {

// Waits until every node reports the state `on` and every replica is in sync, or reports a violation.
bool await_in_sync(Sim& sim, nanoseconds limit = seconds{40});

// One seed of random faults under writers and readers. Afterwards every shard must serve again, and every
// replica must rejoin its in-sync set, without an operator's help.
SeedRun run_sync_seed(Seed seed, bool fails_test = true);

}  // namespace skein::sim
