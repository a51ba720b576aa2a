// One seed: Sentinels and servers in some number, faults for a while, then none, and one view in the end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "failover_checker.h"

namespace skein::sim {

struct SentinelRun {
  std::uint64_t failovers = 0;
  ExceptionCounts exceptions;
  std::optional<std::string> broken;  // the rule, or what they do not agree about
  std::string last_lines;             // of all, then
  std::optional<std::string> miss;    // The first best-effort check that the run has missed.

  [[nodiscard]] const std::optional<std::string>& finding() const { return broken ? broken : miss; }
};
// Collects the results of a finished run. `broken` is the result of run_until_agreed().
[[nodiscard]] SentinelRun summarize(SentinelWorld& world, std::optional<std::string> broken);
[[nodiscard]] SentinelRun run_sentinels(std::uint64_t seed);

}  // namespace skein::sim
