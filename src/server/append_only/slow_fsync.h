// Detects an fsync that is slow enough to delay AOF writes. Under `everysec`, replies then stop waiting for
// those writes, for at most two seconds and 64 MB. These limits bound both the data that a killed process can
// lose and the memory that an unresponsive disk can tie up.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/clock.h>
#include <skein/base/time.h>

namespace skein {

class SlowFsync {
 public:
  // `found` is called once for each slow fsync.
  SlowFsync(asio::io_context& loop, std::function<void()> found) : timer_(loop), found_(std::move(found)) {}

  // Starts the detection timer. It is called when there is data to write while a background job is running.
  void on_write() {
    if (std::exchange(is_timing_, true)) return;
    timer_.expires_after(kThreshold);
    timer_.async_wait([this](const asio::error_code& cancelled) {
      if (cancelled || !is_timing_) return;
      since_ = read_boot_clock();
      ++count_;
      found_();
    });
  }
  void on_end() {
    if (!std::exchange(is_timing_, false)) return;
    timer_.cancel();
    since_.reset();
  }

  // Returns whether replies may be sent without waiting for the AOF, given the number of unwritten bytes.
  [[nodiscard]] bool allows_early_ack(std::size_t waiting) const {
    return since_ && read_boot_clock() - *since_ < kTimeout && waiting < kMaxBytes;
  }
  [[nodiscard]] bool is_on() const { return since_.has_value(); }
  [[nodiscard]] std::uint64_t count() const { return count_; }

 private:
  // An fsync is slow if it delays a write this long. One such delay per second costs a client 1% of its time.
  static constexpr milliseconds kThreshold{10};
  static constexpr std::chrono::seconds kTimeout{2};
  static constexpr std::size_t kMaxBytes = 64UL * 1024 * 1024;

  asio::steady_timer timer_;
  std::function<void()> found_;
  bool is_timing_ = false;
  std::optional<MonoTime> since_;
  std::uint64_t count_ = 0;
};

}  // namespace skein
