// A seed's run: writes, rewrites, settings and full syncs in an order that the seed decides, with the faults
// asked for. Then the faults end, and a rewrite has to succeed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "world.h"

namespace skein::rewrite_sim {

struct SeedOutcome {
  std::string broken;                    // the rule, the seed and the last points; empty: all rules held
  std::vector<std::string_view> points;  // that were passed before the faults ended
};

[[nodiscard]] SeedOutcome run_seed(std::uint64_t seed, std::size_t actions, Fault fault);

}  // namespace skein::rewrite_sim
