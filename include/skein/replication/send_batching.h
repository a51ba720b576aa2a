// Lets small writes for a synchronous replica collect while it has yet to acknowledge the previous ones.
// Each send costs both nodes a wake-up and several system calls, however few writes it carries.
#pragma once

#include <skein/base/time.h>
#include <skein/replication/log.h>

#include <cstddef>
#include <optional>

namespace skein {

class SendBatching {
 public:
  // The wait can add a round trip to a write, so a distant replica or one with a slow disk gets every write
  // at once.
  static constexpr microseconds kLongestRoundTrip{500};
  static constexpr std::size_t kFullBatch = 4096;

  [[nodiscard]] bool should_wait(std::size_t unsent, MonoTime now) const {
    return is_near_ && awaited_ && unsent < kFullBatch && now - sent_at_ < kLongestRoundTrip;
  }

  void on_sent(ReplOffset until, MonoTime now) {
    if (awaited_) return;
    awaited_ = until;
    sent_at_ = now;
  }

  void on_acknowledged(ReplOffset offset, MonoTime now) {
    if (!awaited_ || offset < *awaited_) return;
    awaited_.reset();
    is_near_ = now - sent_at_ < kLongestRoundTrip;
  }

 private:
  std::optional<ReplOffset> awaited_;
  MonoTime sent_at_{};
  bool is_near_ = false;
};

}  // namespace skein
