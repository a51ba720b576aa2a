// One seed of atomic slot migrations under traffic. Faults strike at random times, and right after steps of
// the protocol. Even seeds use synchronous replication.
#pragma once

#include "seed_run.h"

namespace skein::sim {

[[nodiscard]] SeedRun run_migration_seed(Seed seed, bool fails_test = true,
                                         ClusterQuorum quorum = ClusterQuorum::kPrimaries);
// The same with `sync-replication auto`.
[[nodiscard]] SeedRun run_automatic_migration_seed(Seed seed);

}  // namespace skein::sim
