// Decides which replies wait for the append-only file, for how long, and what becomes of them when it takes
// nothing.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/command/key_finder.h>
#include <skein/dispatch/transactions.h>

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
    parts_.turns.drop_waiting_for_file(now - RepliesAhead::kLongestWait);
}

void FileAppender::apply_settings() {
  if (!is_on()) return;
  // Writes that one policy has acknowledged stay acknowledged under another.
  if (!std::exchange(was_always_, is_always())) ahead_.let_go(written_);
  if (!is_always()) unsafe_.forget();
  judge_guard();
  note_safe();
  if (trouble_.empty() || !tells_unwritten()) return;
  ahead_.let_go(last_told());
  parts_.turns.on_file_safe(end_of_stream());
}

// With trouble nothing changes any more, and a call that goes on tells of nothing new.
bool FileAppender::is_behind() const {
  return trouble_.empty() && end_of_stream() > std::max(safe_, ahead_.told());
}

// Costs nothing where nobody has to wait.
void FileAppender::judge_guard() {
  const bool always = is_on() && is_always();
  const bool waits_for_job = trouble_.empty() && write_ != nullptr && !slow_sync_.lets_replies_go(waiting());
  guards_ = is_on() && (waits_for_base_ ? always && !trouble_.empty() : always || waits_for_job);
  parts_.turns.guard_file(guards_ ? this : nullptr);
  KeyEvents& events = parts_.keyspace.context().events;
  if (always) {
    // A key that has expired is gone after a restart, too, whether or not the file has its removal.
    events.listen(unsafe_, KeyEvents::kAll & ~kEventsByTime);
  } else {
    events.stop(unsafe_);
  }
}

bool FileAppender::shows_unsafe(const Session& session, const Prepared* request) const {
  // A change without an effect is in no file, and nobody waits for it. Once writes are refused the stream
  // goes on with messages alone, and with keys that expire.
  const ReplOffset end = trouble_.empty() ? end_of_stream() : last_write_;
  const ReplOffset told = std::max(safe_, ahead_.told());
  if (end <= told || (!trouble_.empty() && goes_on_anyway())) return false;
  // Written in another history it may lie beyond the end of this one.
  if (session.written > told && session.written <= end) return true;
  if (request == nullptr || request->command == nullptr || !is_always() || unsafe_.empty()) return false;
  // With trouble, which may last, a call that shows any of it has been refused.
  return trouble_.empty() && may_tell_unsafe(session, *request);
}

// A write that changes nothing tells of what is there, too.
bool FileAppender::may_tell_unsafe(const Session& session, const Prepared& request) const {
  const Command& command = *request.command;
  // A transaction that is broken off tells that a watched key has changed.
  if (command.traits.executes && session.transaction != nullptr && session.dirty_watch) return true;
  if (request.hinted && command.single_key) return unsafe_.has(request.hash);
  return any_call(session, command, request.arguments,
                  [&](const Command& called, std::span<const std::string_view> words) {
                    return called.traits.runs_script || (called.is(flag::kReadOnly | flag::kWrite) &&
                                                         shows_change(session.db, called, words));
                  });
}

bool FileAppender::hides_changes() const {
  return is_on() && !trouble_.empty() && !tells_unwritten() && !unsafe_.empty();
}

bool FileAppender::shows_change(int db, const Command& command,
                                std::span<const std::string_view> arguments) const {
  keys_.clear();
  if (command.traits.reads_by_pattern || !find_keys(command, arguments, keys_)) return true;
  // A command that tells of all keys at once waits for a sync, and not for room on a disk.
  if (keys_.empty()) return trouble_.empty();
  const Database& database = parts_.keyspace.db(db);
  return std::any_of(keys_.begin(), keys_.end(), [&](const FoundKey& key) {
    return unsafe_.has(database.ref(arguments[key.position]).hash);
  });
}

}  // namespace skein
