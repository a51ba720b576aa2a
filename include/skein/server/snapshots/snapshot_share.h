// Decides how long a background snapshot may work in each round of the event loop. It gets all idle time,
// and an eighth of a busy thread.
#pragma once

#include <algorithm>

#include <skein/base/time.h>

namespace skein {

class SnapshotShare {
 public:
  // `were_commands_run` says whether the loop has executed commands since on_left(). A result of zero means
  // that this round is skipped.
  [[nodiscard]] nanoseconds allowance(MonoTime now, bool were_commands_run) {
    if (were_commands_run) {
      busy_at_ = now;
      has_polled_ = false;
      credit_ = std::min<nanoseconds>(credit_ + (now - left_at_) / kOthersPerShare, kMaxSlice);
      is_paying_ = credit_ >= kShortSlice;
      return is_paying_ ? credit_ : nanoseconds{};
    }
    is_paying_ = false;
    // The loop serves the sockets that it has just polled after this call, so one quiet round proves nothing.
    has_polled_ = !has_polled_;
    if (has_polled_) return {};
    return now - busy_at_ < kRecently ? kShortSlice : kIdleSlice;
  }

  // Ends a round that has begun at `begun`.
  void on_left(MonoTime begun, MonoTime now) {
    if (is_paying_) credit_ = std::max<nanoseconds>(credit_ - (now - begun), -kMaxSlice);
    left_at_ = now;
  }

 private:
  static constexpr int kOthersPerShare = 7;
  // While clients are active, idle time is used in short slices, because each delays the next request.
  static constexpr microseconds kShortSlice{20};
  static constexpr microseconds kIdleSlice{250};
  static constexpr milliseconds kMaxSlice{1};
  static constexpr milliseconds kRecently{1};

  MonoTime left_at_{};
  MonoTime busy_at_{};
  nanoseconds credit_{};
  bool is_paying_ = false;
  bool has_polled_ = false;
};

}  // namespace skein
