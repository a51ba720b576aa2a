// Limits how far a synchronous primary's writes run ahead of its in-sync set, for all clients together. This
// code does no I/O and reads no clock.
//
// The window is a single offset. A client whose last addition to the stream lies beyond it may not add more.
// Each client can thus make one write of any size, and a pipeline slows to the pace of the slowest member.
// The window ends at the commit offset while a member lacks a write for too long, or the uncommitted writes
// have changed too many keys. Otherwise its size follows the recent commit rate, because a fast primary could
// fill a slow link for many seconds before its first write has become old.
#pragma once

#include <cstdint>
#include <deque>

#include <skein/base/time.h>
#include <skein/replication/commit/commit_kinds.h>

namespace skein {

class WriteWindow {
 public:
  // The oldest write that a member lacks may be this old, plus a round trip.
  static constexpr milliseconds kMaxAge{100};
  // With this many changed keys, about 3 % of all other keys count as uncommitted too (see UncommittedKeys).
  static constexpr std::uint64_t kMaxChangedKeys = 16384;
  static constexpr std::int64_t kMinBytes = std::int64_t{256} << 10;
  static constexpr std::int64_t kMaxBytes = std::int64_t{16} << 20;

  // Call it after each event loop iteration and at each cluster tick. `changes` is the total of
  // UncommittedKeys::changes, and `round_trip` the usual round trip of the most distant member. All members
  // have the stream up to `replicated`.
  void update(const CommitProgress& progress, ReplOffset replicated, std::uint64_t changes,
              nanoseconds round_trip, MonoTime now);

  [[nodiscard]] ReplOffset limit() const { return limit_; }
  // Returns the offset at which the uncommitted writes begin. Data that the primary has inherited from before
  // the first update is not among them.
  [[nodiscard]] ReplOffset start() const { return start_.offset; }
  // Returns the age of the oldest write that a member lacks. A write that waits only for the primary's own
  // disk does not count, because a pipeline would then advance by one write per fsync.
  [[nodiscard]] nanoseconds members_lag(MonoTime now) const;

 private:
  // The end of the stream at some time, and the total number of key changes up to there.
  struct Sample {
    ReplOffset offset = kBeforeAllOffsets;
    std::uint64_t changes = 0;
    MonoTime time{};
  };
  // Further samples replace the newest one, which makes the window more cautious.
  static constexpr std::size_t kMaxSamples = 4096;

  void add_sample(const Sample& end);
  void advance_start(ReplOffset committed);
  void measure_rate(nanoseconds period, MonoTime now);

  std::deque<Sample> uncommitted_;
  ReplOffset replicated_ = kBeforeAllOffsets;
  Sample start_;
  Sample period_start_;  // This is `start_` as it was when the current measurement of the rate began.
  std::int64_t last_period_bytes_ = 0;
  ReplOffset limit_ = kAllOffsets;
};

}  // namespace skein
