// Decides how long a replica waits before it requests another full sync after failed ones.
//
// Each attempt costs the primary a snapshot. A transient failure is retried soon. A failure caused by the
// data or by renamed commands repeats until an operator fixes it, so it gets longer delays. This class does
// no I/O.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include <skein/base/backoff.h>

namespace skein {

enum class SyncFailure : std::uint8_t {
  kInterrupted,   // The connection or the local disk failed, so a retry may succeed.
  kDamaged,       // The RDB data is corrupt.
  kCannotHold,    // The RDB data is valid but contains something that Skein does not support.
  kStreamBroken,  // The RDB was loaded, but a command after it could not be executed.
};

class SyncRetry {
 public:
  // The minimum interval between connection attempts. It matches Redis's replication cron, and is far below
  // the limit of 20 attempts per second.
  static constexpr seconds kShortest{1};

  void on_failed(SyncFailure trouble, std::string_view why, MonoTime now);
  // Records that a dataset was loaded. This resets the backoff, except after kStreamBroken, which is
  // forgotten only after ten minutes without a failure.
  void on_installed(MonoTime now);

  // Returns the number of consecutive failures.
  [[nodiscard]] int failures() const { return failures_; }
  [[nodiscard]] SyncFailure trouble() const { return trouble_; }
  [[nodiscard]] const std::string& why() const { return why_; }
  // Returns when the next full sync may be requested, or MonoTime{} if the normal reconnect interval is
  // enough.
  [[nodiscard]] MonoTime not_before() const { return not_before_; }
  [[nodiscard]] nanoseconds gap(MonoTime now) const { return std::max(not_before_ - now, nanoseconds{0}); }
  // Returns true if there was no failure, or if replication has worked for long enough since the last one.
  [[nodiscard]] bool is_over(MonoTime now) const;

 private:
  int failures_ = 0;
  // Each kind of failure has its own backoff, so that a dropped connection does not change the delay for a
  // more persistent cause. The order is that of SyncFailure.
  std::array<Backoff, 4> backoffs_{Backoff{seconds{1}, seconds{8}}, Backoff{seconds{1}, seconds{300}},
                                   Backoff{seconds{120}, seconds{600}}, Backoff{seconds{1}, seconds{300}}};
  SyncFailure trouble_ = SyncFailure::kInterrupted;
  std::string why_;
  MonoTime not_before_{};
  // When a dataset was last loaded, or MonoTime{} if none was since the last failure.
  MonoTime installed_at_{};
};

}  // namespace skein
