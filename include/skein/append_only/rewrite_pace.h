// Decides when the AOF is rewritten automatically: once it has grown enough since the last rewrite, with
// exponential backoff after repeated failures.
#pragma once

#include <algorithm>
#include <cstdint>

#include <skein/base/backoff.h>

namespace skein::append_only {

class RewritePace {
 public:
  struct Rule {
    int percentage = 0;  // The value of auto-aof-rewrite-percentage. Zero disables automatic rewrites.
    std::uint64_t least = 0;
  };

  void on_ended(bool well, MonoTime now) {
    failures_ = well ? 0 : failures_ + 1;
    if (well) backoff_.reset();
    // The backoff starts with the third consecutive failure, which suggests that the cause will last.
    if (failures_ >= 3) backoff_.on_failure(now);
  }
  [[nodiscard]] std::uint64_t failures() const { return failures_; }

  [[nodiscard]] static bool has_grown(const Rule& rule, std::uint64_t size, std::uint64_t base) {
    if (rule.percentage == 0 || size <= rule.least) return false;
    const auto before = static_cast<double>(std::max<std::uint64_t>(base, 1));
    return (static_cast<double>(size) / before - 1) * 100 >= rule.percentage;
  }
  // Returns how much longer the next rewrite must wait because of earlier failures.
  [[nodiscard]] milliseconds delay(MonoTime now) const {
    return std::chrono::duration_cast<milliseconds>(
        std::max(backoff_.retry_at() - now, MonoTime::duration{}));
  }

 private:
  std::uint64_t failures_ = 0;
  Backoff backoff_{std::chrono::minutes{1}, std::chrono::hours{1}};
};

}  // namespace skein::append_only
