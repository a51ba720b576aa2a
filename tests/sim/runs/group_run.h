// Random and scripted runs in which replica groups form, are adopted and are dissolved, and clusters have
// witnesses.
#pragma once

#include <span>

#include "runs/group_stage.h"
#include "runs/seed_run.h"

namespace skein::sim {

[[nodiscard]] SeedRun run_group_seed(Seed seed, bool fails_test = true);
[[nodiscard]] SeedRun run_witness_seed(Seed seed);

// Each scenario passes as it is, and fails if one rule of src/cluster/forming/README.md#replica-groups is
// left out.
struct GroupScenario {
  const char* name;
  void (*script)(GroupStage& stage);
  GroupStage::Shape shape{};

  // Returns the violation, if there is one.
  [[nodiscard]] std::optional<std::string> run(std::uint64_t seed) const;
};
[[nodiscard]] std::span<const GroupScenario> group_scenarios();

}  // namespace skein::sim
