// One seed of ordinary events, with synchronous replication if the seed is even. After each event, and while
// its faults remain, every shard must serve a read and a write unless rules/availability_rule.h allows its
// outage.
#pragma once

#include "runs/seed_run.h"

namespace skein::sim {

SeedRun run_availability_seed(Seed seed, bool fails_test = true,
                              ClusterQuorum quorum = ClusterQuorum::kPrimaries);
// The same with `sync-replication auto`.
SeedRun run_automatic_availability_seed(Seed seed);

}  // namespace skein::sim
