// Runs background work on the main thread in short slices, with pauses in which clients are served.
#pragma once

#include <algorithm>
#include <functional>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/time.h>
#include <skein/server/clients/turn.h>

namespace skein {

class SliceTimer {
 public:
  // The target duration of a slice. The `slice` callback must check the clock itself, and return once this
  // much time has passed.
  static constexpr microseconds kSlice{250};

  SliceTimer(asio::io_context& loop, Turn& turn, std::function<void()> slice)
      : timer_(loop), turn_(turn), slice_(std::move(slice)) {}

  // Schedules the next slice, with a delay that limits the work to the fraction `share` of the thread's time.
  // `took` is the duration of the previous slice. Each slice runs as its own event loop iteration, and is
  // skipped if a slow script is in progress.
  void schedule(microseconds took, double share) {
    // Cap the measured duration, so that a slice during which the process was descheduled does not cause a
    // long delay.
    const microseconds worked = std::min(took, 4 * kSlice);
    timer_.expires_after(std::chrono::duration_cast<nanoseconds>(worked * (1 / share - 1)));
    is_scheduled_ = true;
    timer_.async_wait([this](const asio::error_code& cancelled) {
      if (cancelled) return;
      is_scheduled_ = false;
      if (turn_.is_held()) return;
      turn_.begin();
      slice_();
      turn_.end();
    });
  }
  [[nodiscard]] bool is_scheduled() const { return is_scheduled_; }

 private:
  asio::steady_timer timer_;
  Turn& turn_;
  std::function<void()> slice_;
  bool is_scheduled_ = false;
};

}  // namespace skein
