// Counts the bytes that were acknowledged to clients but are not in the AOF. Killing the process loses them.
// After a write error, replies are held under every policy, and their clients are disconnected after
// kLongestWait without learning the outcome. An acknowledged write can therefore be missing only if it was
// buffered during a slow fsync (slow_fsync.h), if its fsync failed, or if this node is a replica.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

class UnwrittenAcks {
 public:
  // How long a reply waits for a failing disk. This is longer than a busy but healthy disk needs, and shorter
  // than most client timeouts.
  static constexpr seconds kLongestWait{5};

  // Records that replies have been sent for the writes up to offset `end`.
  void acknowledge(ReplOffset end) { acked_ = std::max(acked_, end); }
  [[nodiscard]] ReplOffset acked() const { return acked_; }

  // Records a write error. The AOF is known to be complete up to the given offset.
  void on_error(ReplOffset whole) { valid_until_ = std::min(valid_until_.value_or(whole), whole); }
  void on_written() { valid_until_.reset(); }
  // Returns the number of acknowledged bytes that the AOF lacks. Normally the AOF ends at the stream offset
  // `written`. During a write error, the offset from `on_error` is used instead.
  [[nodiscard]] std::uint64_t bytes(ReplOffset written) const {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, acked_ - valid_until_.value_or(written)));
  }

 private:
  ReplOffset acked_;
  std::optional<ReplOffset> valid_until_;  // This offset is set only during a write error.
};

}  // namespace skein
