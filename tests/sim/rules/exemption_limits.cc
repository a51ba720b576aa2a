#include "rules/exemption_limits.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

namespace skein::sim {

namespace {

// Applies the Chernoff-Hoeffding bound, which holds for any independent samples between 0 and 1.
bool is_mean_above(double percent, double sum, double samples) {
  constexpr double kFalseAlarms = 1e-6;
  const double limit = percent / 100;
  const double mean = sum / samples;
  if (mean <= limit) return false;
  if (limit <= 0) return true;
  double divergence = mean * std::log(mean / limit);
  if (mean < 1) divergence += (1 - mean) * std::log((1 - mean) / (1 - limit));
  return std::exp(-samples * divergence) < kFalseAlarms;
}

}  // namespace

void ExemptionRates::add_seed(const Tally& seed) {
  ++seeds_;
  for (const auto& [exemption, times] : seed.exemptions) {
    const auto own = std::ranges::find(own_limits_, exemption);
    Use& use = uses_[own == own_limits_.end() ? exemption : *own];
    use.times += times;
    ++use.seeds;
    use.write_shares +=
        static_cast<double>(times) / static_cast<double>(std::max(times, seed.count(EventKind::kWrite)));
  }
}

std::string ExemptionRates::describe(const Exemption& exemption, const Use& use) const {
  std::string line = fmt::format("  exempted {:>7} x {}: {:.1f} % of seeds (limit {})", use.times,
                                 exemption.name, 100 * use.seeds / seeds_, exemption.limit.seeds);
  if (exemption.limit.writes < 100)
    line += fmt::format(", {:.2f} % of writes (limit {})", 100 * use.write_shares / seeds_,
                        exemption.limit.writes);
  return line + "\n";
}

std::string ExemptionRates::report() const {
  std::string lines;
  for (const auto& [exemption, use] : uses_) lines += describe(exemption, use);
  return lines;
}

std::string ExemptionRates::exceeded() const {
  std::string lines;
  for (const auto& [exemption, use] : uses_) {
    if (is_mean_above(exemption.limit.seeds, use.seeds, seeds_) ||
        is_mean_above(exemption.limit.writes, use.write_shares, seeds_))
      lines += describe(exemption, use);
  }
  return lines;
}

void MissRate::add_seed(std::uint64_t seed, const std::optional<std::string>& miss) {
  ++seeds_;
  if (!miss) return;
  ++misses_;
  fmt::print("Best-effort miss in seed {}: {}\n", seed, *miss);
}

bool MissRate::is_exceeded() const {
  constexpr std::uint64_t kMisses = 10;
  constexpr std::uint64_t kSeeds = 5000;
  if (misses_ * kSeeds > kMisses * std::max(seeds_, kSeeds)) return true;
  return misses_ > 0 &&
         is_mean_above(100.0 * kMisses / kSeeds, static_cast<double>(misses_), static_cast<double>(seeds_));
}

}  // namespace skein::sim
