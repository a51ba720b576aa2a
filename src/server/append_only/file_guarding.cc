// Decides which replies wait for the append-only file, for how long, and what becomes of them when it takes
// nothing.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "file_appender.h"

namespace skein {

bool FileAppender::goes_on_anyway() const {
  return owner_.follows_primary() && parts_.settings.replica_ignore_disk_write_errors;
}

// Whether clients hear of what no file has got: a primary that refuses writes owes little, and its clients
// would all stand still; a replica that is told not to mind has a primary which has it.
bool FileAppender::tells_unwritten() const { return !is_always() || goes_on_anyway(); }

// With trouble: up to where clients may have been told of the stream.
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
        "Clients that wait for it are let go unanswered after {} seconds: whether their writes stand is open.",
        RepliesAhead::kLongestWait.count());
  }
  const std::uint64_t bytes = unwritten_told();
  if (bytes == 0) return "Everything acknowledged is in it.";
  return fmt::format(
      "Clients were told of {} bytes that are not in it: they are written first once there is room, and lost if "
      "the process is killed before.",
      bytes);
}

// No client waits for ever for a disk that takes nothing, or does not answer at all. A replica refuses
// nobody's writes, and goes on as long as it holds little.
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
  // While writes are refused, only Pub/Sub messages and expiry extend the stream. Replies do not wait for those.
  return {.committed = goes_on_anyway() ? kAllOffsets : committed, .end = last_write_, .is_failing = true};
}

// Costs nothing where nobody has to wait.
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
