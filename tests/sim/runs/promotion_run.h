// A short random run that aims all faults at one shard, mostly just after its primary has changed.
#pragma once

#include "runs/seed_run.h"

namespace skein::sim {

[[nodiscard]] SeedRun run_promotion_seed(Seed seed, bool fails_test = true);

}  // namespace skein::sim
