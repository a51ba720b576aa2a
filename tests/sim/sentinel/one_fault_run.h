// Checks promise 2 under Sentinel, from the write tree and the injected fault alone.
#pragma once

#include <cstdint>

#include "seed_run.h"

namespace skein::sim {

// Each fault hits one server of a healthy deployment, and sometimes the Sentinel on its host. It may lose
// only writes that this server acknowledged and that no other server had when the fault began, or that its
// AOF had not fsynced. A clean stop and SENTINEL FAILOVER may lose nothing. No operator may be needed
// afterwards.
[[nodiscard]] SentinelRun run_sentinel_fault_seed(std::uint64_t seed);

}  // namespace skein::sim
