#include <skein/replication/commit/write_window.h>

#include <algorithm>

namespace skein {

void WriteWindow::update(const CommitProgress& progress, ReplOffset replicated, std::uint64_t changes,
                         nanoseconds round_trip, MonoTime now) {
  if (start_.offset == kBeforeAllOffsets) {
    const ReplOffset first = progress.committed == kBeforeAllOffsets ? progress.end : progress.committed;
    start_ = period_start_ = {first, changes, now};
  }
  replicated_ = replicated;
  add_sample({progress.end, changes, now});
  advance_start(progress.committed);
  if (uncommitted_.empty()) start_.changes = changes;
  const nanoseconds max_age = kMaxAge + round_trip;
  measure_rate(max_age, now);

  const bool is_old = members_lag(now) > max_age;
  const bool has_many_keys = changes - start_.changes > kMaxChangedKeys;
  const std::int64_t recent_bytes = std::max(last_period_bytes_, start_.offset - period_start_.offset);
  const std::int64_t size = std::clamp(2 * recent_bytes, kMinBytes, kMaxBytes);
  limit_ = start_.offset + (is_old || has_many_keys ? 0 : size);
}

nanoseconds WriteWindow::members_lag(MonoTime now) const {
  const auto lacked = std::ranges::partition_point(uncommitted_, [&](const Sample& each) {
    return each.offset <= replicated_;
  });
  return lacked == uncommitted_.end() ? nanoseconds{0} : now - lacked->time;
}

void WriteWindow::add_sample(const Sample& end) {
  if (end.offset <= (uncommitted_.empty() ? start_ : uncommitted_.back()).offset) return;
  if (uncommitted_.size() < kMaxSamples) return uncommitted_.push_back(end);
  uncommitted_.back() = {end.offset, end.changes, uncommitted_.back().time};
}

void WriteWindow::advance_start(ReplOffset committed) {
  start_.offset = std::max(start_.offset, committed);
  for (; !uncommitted_.empty() && uncommitted_.front().offset <= committed; uncommitted_.pop_front())
    start_.changes = uncommitted_.front().changes;
}

// A period in which writes have waited but none was committed continues until the next commit. Otherwise,
// commits that each take longer than a period, as on a slow disk, would keep the window at its minimum.
void WriteWindow::measure_rate(nanoseconds period, MonoTime now) {
  const std::int64_t bytes = start_.offset - period_start_.offset;
  if (now - period_start_.time < period || (bytes == 0 && !uncommitted_.empty())) return;
  last_period_bytes_ = bytes;
  period_start_ = {start_.offset, start_.changes, now};
}

}  // namespace skein
