// Runs of a cluster with synchronous replication.
#pragma once

#include "runs/seed_run.h"

namespace skein::sim {

// Faults are dense and overlap, because the protocol's own steps take only milliseconds.
inline constexpr nanoseconds kSyncFaultSpan = seconds{9};

[[nodiscard]] ClusterShape draw_sync_shape(Random& random);
[[nodiscard]] std::vector<FaultKind> draw_sync_faults(Random& random, const ClusterShape& shape);

// Waits until every node reports the state `on` and every replica is in sync, or reports a violation.
bool await_in_sync(Sim& sim, nanoseconds limit = seconds{40});

// Changes the shape to one, two, three or five shards with `cluster-quorum nodes` and at least three nodes.
void use_node_quorum(ClusterShape& shape, Random& random, std::uint32_t min_shards = 1);
// Sets `cluster-quorum primaries` and then `nodes` within `span`, on each node at its own time.
void plan_quorum_switch(Sim& sim, Random& random, nanoseconds span);

// One seed of random faults under writers and readers. Afterwards every shard must serve again, and every
// replica must rejoin its in-sync set, without an operator's help.
SeedRun run_sync_seed(Seed seed, bool fails_test = true, ClusterQuorum quorum = ClusterQuorum::kPrimaries);

}  // namespace skein::sim
