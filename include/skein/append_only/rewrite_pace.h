// Decides when the AOF is rewritten automatically: once it has grown enough since the last rewrite, with
// exponential backoff after repeated failures.
#pragma once

#include <algorithm>
#include <cstdint>

#include <skein/base/time.h>

namespace skein::append_only {

class RewritePace {
 public:
  struct Rule {
    int percentage = 0;  // The value of auto-aof-rewrite-percentage. Zero disables automatic rewrites.
    std::uint64_t least = 0;
  };

  void on_ended(bool well, MonoTime now) {
    failures_ = well ? 0 : failures_ + 1;
    // What made it fail will mostly last a while: from the third time on it is waited for.
    constexpr std::uint64_t kPatience = 3;
    constexpr std::uint64_t kMostDoublings = 6;
    const std::uint64_t doublings =
        failures_ < kPatience ? 0 : std::min(failures_ - kPatience, kMostDoublings);
    not_before_ =
        failures_ < kPatience ? MonoTime{} : now + std::min(minutes{1} * (1 << doublings), minutes{60});
  }
  [[nodiscard]] std::uint64_t failures() const { return failures_; }

  [[nodiscard]] static bool has_grown(const Rule& rule, std::uint64_t size, std::uint64_t base) {
    if (rule.percentage == 0 || size <= rule.least) return false;
    const auto before = static_cast<double>(std::max<std::uint64_t>(base, 1));
    return (static_cast<double>(size) / before - 1) * 100 >= rule.percentage;
  }
  // Returns how much longer the next rewrite must wait because of earlier failures.
  [[nodiscard]] milliseconds delay(MonoTime now) const {
    return std::chrono::duration_cast<milliseconds>(std::max(not_before_ - now, MonoTime::duration{}));
  }

 private:
  using minutes = std::chrono::minutes;
  std::uint64_t failures_ = 0;
  MonoTime not_before_{};
};

}  // namespace skein::append_only
