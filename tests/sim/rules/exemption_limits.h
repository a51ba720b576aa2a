// Checks the limits in exemptions.h, and the rate of best-effort misses, over the seeds of one random test.
//
// A limit is a long-run average, which a few seeds can exceed by chance. It therefore counts as exceeded only
// if the observed rate has a probability below one in a million for code that keeps to the limit. The more
// seeds a run has, the closer to the limit it must stay.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "machines/journal.h"
#include "rules/exemptions.h"

namespace skein::sim {

class ExemptionRates {
 public:
  // `own_limits` replaces the limits of some exemptions, for a test whose seeds meet their conditions more
  // often.
  explicit ExemptionRates(std::vector<Exemption> own_limits = {}) : own_limits_(std::move(own_limits)) {}

  void add_seed(const Tally& seed);
  // Returns a line with the rates and limits of each exemption that has applied.
  [[nodiscard]] std::string report() const;
  // Returns only the lines of the exemptions that exceed a limit.
  [[nodiscard]] std::string exceeded() const;

 private:
  struct Use {
    std::uint64_t times = 0;
    double seeds = 0;
    double write_shares = 0;  // The sum over the seeds of the fraction of their writes.
  };

  [[nodiscard]] std::string describe(const Exemption& exemption, const Use& use) const;

  std::vector<Exemption> own_limits_;
  double seeds_ = 0;
  std::map<Exemption, Use> uses_;
};

// A test may miss a best-effort check in 10 of 5,000 seeds. A shorter run fails above 10 misses too, or
// earlier if chance cannot explain its misses. scripts/run-seeds.py applies the same rate to the sum of its
// batches.
class MissRate {
 public:
  // Prints the seed's miss, if it has one, in the form that scripts/run-seeds.py reads.
  void add_seed(std::uint64_t seed, const std::optional<std::string>& miss);
  [[nodiscard]] bool is_exceeded() const;

 private:
  std::uint64_t seeds_ = 0;
  std::uint64_t misses_ = 0;
};

}  // namespace skein::sim
