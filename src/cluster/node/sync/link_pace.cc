#include <skein/cluster/node/sync/link_pace.h>

#include <algorithm>
#include <utility>

namespace skein::insync {

namespace {

// A replica may need this many times as long for a write as its primary did.
constexpr int kExecutionFactor = 2;
// A replica applies a large value or transaction in one step, during which it reports nothing.
constexpr nanoseconds kApplyTimePerByte{20};      // 1 s for 50 MB.
constexpr nanoseconds kTransferTimePerByte{100};  // 1 s for 10 MB.
constexpr std::int64_t kSmallWriteBytes = std::int64_t{64} * 1024;
constexpr milliseconds kSmallWriteTime{10};
constexpr milliseconds kMaxRoundTrip{500};
// A longer round trip raises the estimate by this fraction of the difference.
constexpr int kRoundTripSmoothing = 4;

}  // namespace

void LinkPace::on_report(const ReplicaAck& link) {
  const bool has_moved =
      link.received != last_.received || link.applied != last_.applied || link.offset != last_.offset;
  const bool awaits_disk = link.offset < link.applied && link.heard != last_.heard;
  if (has_moved || awaits_disk) quiet_ = {};
  last_ = link;
}

void LinkPace::update(std::optional<ReplOffset> acknowledged, ReplOffset previous_end, ReplOffset end,
                      MonoTime now) {
  lacks_writes_ = acknowledged < end;
  if (!lacks_writes_) quiet_ = {};
  if (sample_ && acknowledged >= sample_->offset) {
    add_round_trip(std::max(now - sample_->sent, nanoseconds{0}), sample_->is_unloaded);
    sample_.reset();
  }
  if (!sample_ && acknowledged && lacks_writes_ && end > previous_end)
    sample_ = {end, now, acknowledged == previous_end && end - previous_end <= kSmallWriteBytes};
}

void LinkPace::on_time_passed(nanoseconds time, ReplOffset end) {
  if (!lacks_writes_) return;
  quiet_ += time;
  longest_pause_ = std::max(longest_pause_, stalled_for(end) + round_trip());
}

// The primary lets its clients run ahead by a round trip. If the time that writes spend in a queue could
// raise the estimate, the estimate and the queue would therefore make each other grow.
void LinkPace::add_round_trip(nanoseconds time, bool is_unloaded) {
  time = std::min<nanoseconds>(time, kMaxRoundTrip);
  if (!round_trip_ || time < *round_trip_) {
    round_trip_ = time;
  } else if (is_unloaded) {
    *round_trip_ += (time - *round_trip_) / kRoundTripSmoothing;
  }
}

void LinkPace::on_new_goal(ReplOffset acknowledged, ReplOffset goal) {
  goal_from_ = acknowledged;
  goal_bytes_ = goal - acknowledged;
  longest_pause_ = {};
  work_ = std::exchange(later_work_, {});
  if (acknowledged >= goal) work_ = {};
}

// A write that closely follows the goal can reach the replica together with it. Later writes do not extend
// the current wait, or a busy primary would never remove a stalled replica.
void LinkPace::on_executed(nanoseconds time, nanoseconds waited, bool is_after_goal) {
  if (waited <= kStallLimit) work_ += time;
  if (is_after_goal) later_work_ += time;
}

nanoseconds LinkPace::stalled_for(ReplOffset end) const {
  const std::int64_t unapplied =
      std::max(std::min(last_.received.value_or(last_.applied), end), last_.applied) - last_.applied;
  return quiet_ - round_trip() - kExecutionFactor * work_ - unapplied * kApplyTimePerByte;
}

nanoseconds LinkPace::own_delay(nanoseconds lag) const {
  const bool is_loaded = goal_bytes_ > kSmallWriteBytes || work_ > kSmallWriteTime;
  return is_loaded ? std::min(lag, longest_pause_) : lag;
}

nanoseconds LinkPace::extra_lag(ReplOffset end) const {
  if (!reports_progress()) return {};
  const std::int64_t lacked = end - goal_from_.value_or(last_.applied);
  return round_trip() + kExecutionFactor * work_ + lacked * kTransferTimePerByte;
}

}  // namespace skein::insync
