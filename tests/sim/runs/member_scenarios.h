// Runs that test when a synchronous shard keeps or removes a member: under packet loss, with silent links,
// after restarts, and when a node deletes keys (src/cluster/node/sync/README.md#sick-hosts).
#pragma once

#include "runs/seed_run.h"
#include "runs/sync_scenarios.h"

namespace skein::sim {

// One host of the production cluster loses 20 to 50 % of its packets. It then fails, at once if a primary on
// it has no member elsewhere. The other hosts must serve every shard, with every acknowledged write.
[[nodiscard]] SeedRun run_lossy_seed(Seed seed);

// Each of these must pass as it is, and fail with a planted bug.
[[nodiscard]] std::span<const SyncScenario> member_scenarios();

// An asynchronous primary returns on a blank disk while its replica is unreachable. Returns whether the
// replica is elected afterwards.
[[nodiscard]] bool replaces_blank_primary(Seed seed);

// A primary loses its last writes in a power cut, and restores them over a slow network from a replica that
// may not be promoted. Returns whether it has them all when it stops replicating.
[[nodiscard]] bool restores_every_write(Seed seed, bool is_synchronous);

}  // namespace skein::sim
