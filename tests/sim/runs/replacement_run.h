// Runs in which the pods of a cache are replaced by empty ones with the same names
// (src/cluster/node/placement/README.md#replacing-the-nodes-of-a-cache).
#pragma once

#include <span>

#include "runs/seed_run.h"

namespace skein::sim {

class CacheStage;

struct ReplacementScenario {
  std::string_view name;
  bool is_group;
  void (*script)(CacheStage& stage);

  // Returns the violation, if there is one.
  [[nodiscard]] std::optional<std::string> run(std::uint64_t seed) const;
};

[[nodiscard]] std::span<const ReplacementScenario> replacement_scenarios();

// Random pods are lost, also during partitions and repairs. Every fourth seed has only partitions.
[[nodiscard]] SeedRun run_replacement_seed(Seed seed);

}  // namespace skein::sim
