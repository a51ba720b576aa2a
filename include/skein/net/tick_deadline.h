// Aligns the periodic timers of a process, so that one wake-up serves all that have the same period.
#pragma once

#include <unistd.h>

#include <chrono>

namespace skein {

// Returns when a timer with this period should expire next, which is between half a period and one and a half
// from now. Each process has its own phase, so that the nodes on one machine do not all wake at once.
[[nodiscard]] inline std::chrono::steady_clock::time_point next_tick_deadline(
    std::chrono::nanoseconds period) {
  static const std::chrono::nanoseconds kPhase = ::getpid() * std::chrono::milliseconds{37};
  const auto latest = std::chrono::steady_clock::now() + period + (period / 2);
  return latest - ((latest.time_since_epoch() + kPhase) % period);
}

}  // namespace skein
