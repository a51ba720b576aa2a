// Runs with `cluster-replica-exchange yes`. Rule numbers refer to src/cluster/node/placement/README.md.
#pragma once

#include <span>
#include <string_view>

#include "runs/seed_run.h"

namespace skein::sim {

class ExchangeStage;

struct ExchangeScenario {
  std::string_view name;
  // One letter for the host of each node: three primaries, then their first replicas, and so on.
  std::string_view hosts;
  void (*script)(ExchangeStage& stage);

  // Returns the violation, if there is one. Successive seeds use asynchronous replication and the two
  // quorums.
  [[nodiscard]] std::optional<std::string> run(std::uint64_t seed) const;
};

[[nodiscard]] std::span<const ExchangeScenario> exchange_scenarios();

// Places the nodes at random, and injects faults while replicas move. Afterwards no swap of two replicas may
// be able to repair a shard, and the replicas must stay where they are. Adds the number of moves to `moves`.
[[nodiscard]] SeedRun run_exchange_seed(Seed seed, std::uint64_t& moves);

}  // namespace skein::sim
