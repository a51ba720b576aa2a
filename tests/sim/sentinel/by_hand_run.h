// One seed: a site is lost with the primary, a person promotes a replica elsewhere, and the site comes back.
#pragma once

#include <cstdint>

#include "seed_run.h"

namespace skein::sim {

struct ByHandRun : SentinelRun {
  bool is_promoted = false;   // by hand: no Sentinel was quicker
  bool is_undecided = false;  // both had been written to, and a person decided
  bool is_kept = false;       // the one that was promoted by hand is the primary in the end
};
[[nodiscard]] ByHandRun run_promotion_by_hand(std::uint64_t seed);

}  // namespace skein::sim
