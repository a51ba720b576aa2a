// The time that a turn of clients may execute before replies leave and everybody else is served.
#pragma once

#include <skein/dispatch/dispatcher.h>
#include <skein/server/clients/turn.h>

namespace skein {

class TurnTime {
 public:
  TurnTime(Turn& turn, const Dispatcher& dispatcher) : turn_(turn), dispatcher_(dispatcher) {}

  void start(double ticks_per_micro) { ends_ = read_ticks() + static_cast<Ticks>(ticks_per_micro * kMicros); }
  // As of the last call that ran.
  [[nodiscard]] bool is_over() const { return dispatcher_.ticks() >= ends_; }
  // The process was stopped, or a call took its time: clocks and lease of the turn's beginning may not hold.
  void begin_anew_if_over() {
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
