// Runs in which a host of a synchronous cluster is sick, but still answers on the cluster bus
// (src/cluster/node/sync/README.md#sick-hosts).
#pragma once

#include "runs/seed_run.h"
#include "runs/sync_scenarios.h"

namespace skein::sim {

enum class SickFault : std::uint8_t {
  kUnwritableDisk,  // A full, failing or read-only disk.
  kHungDisk,
  kSlowDisk,
  kFailingSnapshots,
  kClientPortDrops,
  kClientPortRejects,
  kBlockedBusPort,
  kNoDescriptors,
  kPacketLoss,
  kStarvedCpu,
  kEndlessScript,
  kSilentLinks,  // A firewall has lost its state.
  kHeavyLoss,    // A third of the packets are lost. run_sick_seed() leaves this fault to run_lossy_seed().
  kCount
};

// Starts the fault, and ends it after `span`. Returns the extra time that the shard may take to notice it.
nanoseconds make_sick(Sim& sim, Host& host, SickFault fault, nanoseconds span);

// Adds up to two of these faults to a run that has others.
void plan_sick_hosts(Sim& sim, Random& random, nanoseconds span);

// One random host gets one fault. Every shard must accept writes within 2 T + 2 s, and then keep its primary.
[[nodiscard]] SeedRun run_sick_seed(Seed seed);

// Each of these must pass as it is, and fail with a planted bug.
[[nodiscard]] std::span<const SyncScenario> sick_scenarios();

}  // namespace skein::sim
