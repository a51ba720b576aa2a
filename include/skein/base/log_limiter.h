// Rate limits one kind of log message, so that a client or peer that keeps triggering it cannot flood the
// log.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include <skein/base/time.h>

namespace skein {

class LogLimiter {
 public:
  // Allows one line per `interval` on average. The default is one per second.
  LogLimiter() = default;
  explicit LogLimiter(seconds interval) : interval_(interval) {}

  // Returns nullopt if this line must be suppressed, and otherwise the number of lines suppressed since the
  // last one. After a quiet period, up to `burst` lines are allowed at once.
  std::optional<std::uint64_t> next(MonoTime now, int burst = 1) {
    if (refilled_at_ - now > interval_ * (burst - 1)) {
      ++suppressed_;
      return std::nullopt;
    }
    refilled_at_ = std::max(refilled_at_, now) + interval_;
    return std::exchange(suppressed_, 0);
  }
  // Returns the number of suppressed lines for a summary, which itself counts as a line. Returns 0 if there
  // are none or the messages have not stopped yet.
  std::uint64_t take_suppressed(MonoTime now) {
    return suppressed_ == 0 || refilled_at_ > now ? 0 : next(now).value_or(0);
  }
  void reset() { *this = LogLimiter(interval_); }

 private:
  seconds interval_{1};
  MonoTime refilled_at_{};  // When the full burst is available again. Each line adds one interval.
  std::uint64_t suppressed_ = 0;
};

}  // namespace skein
