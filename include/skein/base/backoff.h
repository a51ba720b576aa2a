// Exponential backoff: each consecutive failure doubles the delay before the next attempt, up to a limit.
#pragma once

#include <algorithm>

#include <skein/base/time.h>

namespace skein {

class Backoff {
 public:
  // Requires 0 < first <= limit.
  constexpr Backoff(seconds first, seconds limit) : first_(first), limit_(limit) {}

  // Records a failure and returns the delay before the next attempt.
  seconds on_failure(MonoTime now) {
    delay_ = std::clamp(2 * delay_, first_, limit_);
    retry_at_ = now + delay_;
    return delay_;
  }
  void reset() { *this = {first_, limit_}; }
  // Returns the earliest time for the next attempt, or MonoTime{} if nothing has failed since reset().
  [[nodiscard]] MonoTime retry_at() const { return retry_at_; }

 private:
  seconds first_;
  seconds limit_;
  seconds delay_{0};
  MonoTime retry_at_{};
};

}  // namespace skein
