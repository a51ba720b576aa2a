// Decides when replies wait for the AOF, how long they wait, and what happens to them after a write error.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "file_appender.h"

namespace skein {

bool FileAppender::goes_on_anyway() const {
  return owner_.follows_primary() && parts_.settings.replica_ignore_disk_write_errors;
}

// Returns whether replies are sent after a write error although the AOF lacks their data. Without `always`
// they are, because a primary refuses new writes, so little data is at risk, and its clients would otherwise
// hang. A replica that ignores disk errors also sends them, because its primary has the data.
bool FileAppender::tells_unwritten() const { return !is_always() || goes_on_anyway(); }

// During a write error, returns the offset up to which clients may have seen the stream's writes.
ReplOffset FileAppender::last_told() const {
  return owner_.follows_primary() ? end_of_stream() : last_write_;
}

std::uint64_t FileAppender::unwritten_told() const {
  if (!is_on()) return 0;
  RepliesAhead ahead = ahead_;
  if (slow_sync_.is_on() && !guards_) ahead.let_go(end_of_stream());
  return ahead.bytes(written_);
}

std::string FileAppender::describe_wait() const {
  if (!tells_unwritten()) {
    return fmt::format(
        "Waiting clients are disconnected without a reply after {} seconds. Their writes may not be durable.",
        RepliesAhead::kLongestWait.count());
  }
  const std::uint64_t bytes = unwritten_told();
  if (bytes == 0) return "The AOF contains all acknowledged writes.";
  return fmt::format(
      "{} bytes of acknowledged writes are not in the AOF. They will be written "
      "when the disk recovers, and are lost if the process is killed first.",
      bytes);
}

// Limits how long clients wait for a full or unresponsive disk. On a replica, an unresponsive disk counts as
// an error only when too much data is buffered, because a replica cannot refuse its primary's writes.
void FileAppender::let_go_waiting(MonoTime now) {
  const auto is_stuck = [&](std::shared_ptr<FileJob>& place) {
    return place != nullptr && place->is_overdue(now) && !wait_for(place, FileJob::kLongest);
  };
  const bool answers = !is_stuck(write_) && !is_stuck(sync_);
  if (!answers && (!owner_.follows_primary() || waiting() > kMostWaiting))
    fail(does_not_answer(FileJob::kLongest));
  if (is_always() && (!answers || !trouble_.empty()))
    parts_.turns.drop_uncommitted(now - RepliesAhead::kLongestWait);
}

void FileAppender::apply_settings() {
  if (!is_on()) return;
  // Writes that one policy has acknowledged stay acknowledged under another.
  if (!std::exchange(was_always_, is_always())) ahead_.let_go(written_);
  judge_guard();
  note_safe();
  if (trouble_.empty() || !tells_unwritten()) return;
  ahead_.let_go(last_told());
  parts_.turns.on_committed(end_of_stream());
}

CommitSource::Progress FileAppender::progress() const {
  const ReplOffset committed = std::max(safe_, ahead_.told());
  if (trouble_.empty()) return {.committed = committed, .end = end_of_stream()};
  // While writes are refused, only Pub/Sub messages and expiry extend the stream. Replies do not wait for
  // those.
  return {.committed = goes_on_anyway() ? kAllOffsets : committed, .end = last_write_, .is_failing = true};
}

// Registers with the reply gate only while replies must wait, so that requests pay nothing at other times.
void FileAppender::judge_guard() {
  const bool always = is_on() && is_always();
  const bool waits_for_job = trouble_.empty() && write_ != nullptr && !slow_sync_.lets_replies_go(waiting());
  guards_ = is_on() && (waits_for_base_ ? always && !trouble_.empty() : always || waits_for_job);
  parts_.turns.gate().set_source(guards_ ? this : nullptr);
  parts_.turns.gate().keys().set_tracking(always);
}

bool FileAppender::hides_changes() const {
  return is_on() && !trouble_.empty() && !tells_unwritten() && !parts_.turns.gate().keys().empty();
}

}  // namespace skein
