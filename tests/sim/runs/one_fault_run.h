// Random runs that check what one fault may lose. They decide from the ledger of writes and the injected
// fault alone, so no exemption of the asynchronous rules can hide a loss. Without `fails_test`, a violation
// is only returned.
#pragma once

#include "runs/seed_run.h"

namespace skein::sim {

// Promise 2 in an asynchronous cluster. Each fault hits one node or host of a healthy cluster, and may lose
// only writes that an affected primary acknowledged and that no other node had when the fault began. A clean
// stop and a requested failover may lose nothing.
[[nodiscard]] SeedRun run_asynchronous_fault_seed(Seed seed, bool fails_test = true);

// The same faults with the settings of conf/production-cluster.conf or conf/production-group.conf, on three
// hosts. No write may be lost.
[[nodiscard]] SeedRun run_production_fault_seed(Seed seed, bool fails_test = true);

// With those settings, several faults hit the same host in quick succession, and the last one destroys data.
// Only the cluster, which has two copies, may lose writes, and only in the two-copy window.
[[nodiscard]] SeedRun run_faulty_host_seed(Seed seed, bool fails_test = true);

// The faults of promise 2 with the default settings, on one, two or three hosts, or with a host for each
// node. No write may be lost, no shard may turn off or use rule A3 or A4, and the shards must serve again
// while a minority is still absent.
[[nodiscard]] SeedRun run_default_fault_seed(Seed seed, bool fails_test = true);

// Each fault follows a step of a shard that is turning on or off. The shard must keep promise 2, and serve
// again while the faulty node is absent.
[[nodiscard]] SeedRun run_switching_fault_seed(Seed seed, bool fails_test = true);

}  // namespace skein::sim
