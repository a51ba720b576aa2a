// One seed: a cluster of its own shape, faults of its own kinds, and calm at the end.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "machines/journal.h"
#include "sim.h"
#include "trouble.h"

namespace skein::sim {

// What every seed is at least.
inline constexpr std::uint32_t kFewestNodes = 6;
inline constexpr std::uint32_t kFewestFaults = 3;
inline constexpr nanoseconds kShortestSeed = seconds{20};

struct SeedRun {
  std::uint32_t nodes = 0;
  nanoseconds span{0};  // virtual
  Tally tally{};
  std::optional<std::string> broken{};
  std::uint64_t fingerprint = 0;

  // Returns the violation, or else the best-effort miss.
  [[nodiscard]] const std::optional<std::string>& finding() const { return broken ? broken : tally.miss; }
};

// Collects the results of a finished run. Without `fails_test`, its violation does not fail the running test.
[[nodiscard]] SeedRun summarize_run(Sim& sim, bool fails_test = true);

// With `fails_test`, a broken rule fails the running test. `mixture`: the faults, else the seed draws it.
[[nodiscard]] SeedRun run_seed(Seed seed, bool fails_test = true,
                               std::optional<Trouble::Mixture> mixture = std::nullopt);

// Runs the seeds of a random test, prints their totals and checks the limits on exemptions and misses.
// Returns the totals if at least `default_count` seeds ran and all passed, so that the caller can check what
// they covered.
struct SeedTotals : Tally {
  std::uint64_t seeds = 0;
};
std::optional<SeedTotals> run_seeds(std::uint64_t default_count, const std::function<SeedRun(Seed)>& run_one,
                                    std::vector<Exemption> own_limits = {});

// SKEIN_SIM_SEEDS and SKEIN_SIM_FIRST_SEED, or what the test would have.
[[nodiscard]] std::uint64_t seeds_wanted(std::uint64_t otherwise);
[[nodiscard]] std::uint64_t first_seed(std::uint64_t otherwise);
// For tests with a fixed range of seeds, which SKEIN_SIM_SEEDS can shorten but not extend.
[[nodiscard]] std::uint64_t seeds_up_to(std::uint64_t most);

// Ends all faults, closes open slots and waits until the nodes agree.
void calm_down(Sim& sim, SlotMoves& moves);
// Returns the slots that clients write to.
[[nodiscard]] std::vector<Slot> busy_slots(const Cluster& cluster);

}  // namespace skein::sim
