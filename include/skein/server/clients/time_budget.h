// Limits how long one event loop iteration executes commands before it sends replies and handles other
// events.
#pragma once

#include <skein/dispatch/dispatcher.h>
#include <skein/server/clients/turn.h>

namespace skein {

class TimeBudget {
 public:
  TimeBudget(Turn& turn, const Dispatcher& dispatcher) : turn_(turn), dispatcher_(dispatcher) {}

  void start(double ticks_per_micro) { ends_ = read_ticks() + static_cast<Ticks>(ticks_per_micro * kMicros); }
  // Returns whether the budget was used up when the last command finished. It does not read the clock.
  [[nodiscard]] bool is_over() const { return dispatcher_.ticks() >= ends_; }
  // Refreshes the cached time and rechecks the write lease if the time budget is used up. Both may be stale
  // after a slow command, or if the process was paused.
  void refresh_if_over() {
    if (is_over()) [[unlikely]]
      turn_.begin();
  }

 private:
  static constexpr double kMicros = 1000;

  Turn& turn_;
  const Dispatcher& dispatcher_;
  Ticks ends_ = 0;
};

}  // namespace skein
