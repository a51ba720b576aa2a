// The rewrite of the append-only file under faults: at every point the manifest on the disk names only files
// that are there and holds every acknowledged write, and once faults end a rewrite succeeds.
#include <gtest/gtest.h>

#include <cstdlib>
#include <set>
#include <string>
#include <utility>

#include "seed_run.h"
#include "unit/append_only/effect_name.h"

namespace skein::rewrite_sim {
namespace {

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::stoull(text);
}
std::uint64_t first_seed() { return from_environment("SKEIN_SIM_FIRST_SEED", 1); }
std::uint64_t seed_count() { return from_environment("SKEIN_SIM_SEEDS", 40); }

// A seed runs the same way up to the fault, so each point of its run is struck once.
void strike_each_point(Fault::Kind kind) {
  constexpr std::size_t kActions = 120;
  for (std::uint64_t seed = first_seed(); seed < first_seed() + seed_count(); ++seed) {
    const SeedOutcome plain = run_seed(seed, kActions, {});
    ASSERT_TRUE(plain.broken.empty()) << plain.broken;
    for (std::size_t point = 0; point < plain.points.size(); ++point) {
      const SeedOutcome struck = run_seed(seed, kActions, {kind, point});
      ASSERT_TRUE(struck.broken.empty()) << struck.broken;
    }
  }
}

constexpr std::size_t kLongRun = 1500;

TEST(RewriteSeeds, AKillAtEachEffect) { strike_each_point(Fault::Kind::kKill); }

TEST(RewriteSeeds, AFullDiskAtEachEffect) { strike_each_point(Fault::Kind::kFullDisk); }

TEST(RewriteSeeds, KillsAndFullDisksByChance) {
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 5 * seed_count(); ++seed) {
    const SeedOutcome outcome = run_seed(seed, kLongRun, {.kind = Fault::Kind::kByChance});
    ASSERT_TRUE(outcome.broken.empty()) << outcome.broken;
  }
}

TEST(RewriteSeeds, ReachEveryEffect) {
  std::set<std::string_view> reached;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const SeedOutcome outcome = run_seed(seed, kLongRun, {.kind = Fault::Kind::kByChance});
    reached.insert(outcome.points.begin(), outcome.points.end());
  }
  const auto names = []<typename... Asked>(std::variant<Asked...>*) {
    return std::vector{append_only::effect_name<Asked>()...};
  }(static_cast<append_only::RewriteEffect*>(nullptr));
  for (const std::string_view name : names) EXPECT_TRUE(reached.contains(name)) << name;
}

}  // namespace
}  // namespace skein::rewrite_sim
