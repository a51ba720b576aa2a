#include "file_appender.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/command/replica_session.h>

namespace skein {

namespace {

constexpr seconds kSyncEvery{1};
constexpr seconds kRetryEvery{1};
constexpr seconds kLookEvery{1};

}  // namespace

FileAppender::FileAppender(Parts parts, Owner& owner)
    : parts_(parts), owner_(owner), slow_sync_(parts.loop, [this] { on_slow_sync(); }) {}

// Waits for the background jobs, because they read buffers that the replication log reader keeps alive.
FileAppender::~FileAppender() {
  for (const auto& job : {write_, sync_}) {
    if (job != nullptr) (void)job->wait(kLongestWait);
  }
}

void FileAppender::begin(Source from, std::unique_ptr<Increment> file, bool waits_for_base) {
  SKEIN_ASSERT(!is_on());
  stream_.emplace(std::move(from.stream));
  asides_ = &from.asides;
  history_ = &from.history;
  waits_for_base_ = waits_for_base;
  was_always_ = is_always();
  ahead_ = {};
  last_sync_ = read_boot_clock();
  take_file(std::move(file));
  safe_ = written_;
  judge_guard();
  told_kept_ = waits_for_base ? kNothingKept : synced_;
  owner_.on_kept(told_kept_);
}

// A cluster's primary that restarts compares the offset of its AOF with the last write of its replicas.
void FileAppender::use_file(std::unique_ptr<Increment> file) {
  file_ = std::move(file);
  size_ = file_->size();
  if (parts_.settings.cluster_enabled) file_->keep_offset_exact();
}

// A replica that has just synced does not know where the last write before its starting offset was. If the
// AOF ended before that offset, the replica would seem to be ahead, though only pings lie between the two.
void FileAppender::record_replica_start() {
  const auto recorded = file_->end_offset();
  if (!parts_.settings.cluster_enabled || !recorded ||
      *recorded >= std::min(stream_->latest_start(), written_))
    return;
  if (auto written = file_->record_position({history_->id, written_}); !written) return fail(written.error());
  size_ = file_->size();
}

void FileAppender::take_file(std::unique_ptr<Increment> file) {
  use_file(std::move(file));
  begins_at_ = written_ = stream_->at();
  base_end_ = synced_ = {};
}

void FileAppender::start_over_in(std::unique_ptr<Increment> file, ReplOffset from) {
  (void)wait_for(write_, kLongestWait);
  (void)wait_for(sync_, kLongestWait);
  SKEIN_ASSERT(stream_->at() <= from);
  stream_->advance(static_cast<std::size_t>(from - stream_->at()));
  asides_->forget_before(from);
  take_file(std::move(file));
  is_lost_ = false;
  waits_for_base_ = true;
}

void FileAppender::on_base_written() {
  if (!std::exchange(waits_for_base_, false)) return;
  base_end_ = begins_at_;
  clear_trouble();
  judge_guard();
  last_sync_ = {};  // This makes the next periodic fsync due immediately.
  // After a write error, some data may still be unwritten, and its clients may still be waiting.
  if (!is_always() && !is_at_work() && stream_->behind() > 0) write_now();
  // Writes made during the rewrite may already be fsynced, and no later event would report them as committed.
  if (trouble_.empty() && (!is_always() || synced_ == written_)) note_safe();
}

void FileAppender::end() {
  if (!is_on()) return;
  (void)wait_for(write_, kLongestWait);
  (void)wait_for(sync_, kLongestWait);
  when_quiet_ = {};
  stream_.reset();
  file_.reset();
  trouble_.clear();
  is_lost_ = waits_for_base_ = false;
  judge_guard();
  parts_.turns.on_committed(kAllOffsets);
  told_kept_.reset();
  owner_.on_kept(std::nullopt);
  owner_.on_trouble_changed();
}

ReplOffset FileAppender::end_of_stream() const {
  return stream_->at() + static_cast<std::int64_t>(stream_->behind());
}

std::size_t FileAppender::waiting() const { return stream_ ? stream_->behind() : 0; }

// Collects the unwritten parts of the stream in `pieces_`, skipping replica-only ranges. With
// aof-timestamp-enabled, it puts a timestamp annotation first.
void FileAppender::gather() {
  stream_->pieces(SIZE_MAX, blocks_);
  pieces_.clear();
  ReplOffset at = stream_->at();
  for (const std::string_view block : blocks_) {
    asides_->strip(at, block, [&](std::string_view piece) { pieces_.push_back(piece); });
    at = at + static_cast<std::int64_t>(block.size());
  }
  timestamp_.clear();
  const std::int64_t second = parts_.keyspace.context().now.value / 1000;
  if (pieces_.empty() || !parts_.settings.aof_timestamp_enabled || second == second_) return;
  timestamp_ = fmt::format("#TS:{}\r\n", second);
  pieces_.insert(pieces_.begin(), timestamp_);
}

void FileAppender::note_written(ReplOffset end) {
  if (!timestamp_.empty()) second_ = parts_.keyspace.context().now.value / 1000;
  stream_->advance(static_cast<std::size_t>(end - stream_->at()));
  asides_->forget_before(end);
  written_ = end;
  size_ = file_->size();
  if (!waits_for_base_ && !is_lost_) clear_trouble();
}

void FileAppender::note_safe() {
  if (waits_for_base_) return;
  safe_ = is_always() ? synced_ : written_;
  parts_.turns.on_committed(safe_);
  const ReplOffset durable = std::max(synced_, base_end_);
  if (std::exchange(told_kept_, durable) != durable) owner_.on_kept(durable);
}

void FileAppender::write_now() {
  const ReplOffset end = end_of_stream();
  gather();
  const MonoTime begun = read_boot_clock();
  // After an error, write a checksum record even if there is no data, to find out whether the disk has space
  // again.
  const bool seals = !trouble_.empty();
  if (!pieces_.empty() || seals) {
    if (auto written = file_->write(pieces_, {history_->id, end}, seals); !written)
      return fail(written.error());
  }
  const auto took = std::chrono::duration_cast<microseconds>(read_boot_clock() - begun);
  parts_.events.add("aof-write", took, parts_.keyspace.context().now);
  note_written(end);
  safe_ = written_;
}

std::shared_ptr<FileJob> FileAppender::job_for_file() const {
  auto job = std::make_shared<FileJob>();
  job->file = file_;
  job->size = file_->size();
  job->end = {history_->id, written_};
  return job;
}

void FileAppender::write_elsewhere(bool syncs) {
  gather();
  auto job = job_for_file();
  job->pieces = pieces_;
  job->end.offset = end_of_stream();
  job->writes = true;
  job->syncs = syncs;
  if (syncs) parts_.turns.gate().keys().assign_offset(job->end.offset);
  run(write_, write_thread_, job);
}

// Ends the file with a checksum record, which also stores the replication offset. Starts a background fsync
// if `syncs` is set.
void FileAppender::seal_and_sync(bool syncs) {
  last_sync_ = read_boot_clock();
  pieces_.clear();
  if (!file_->is_sealed()) {
    if (auto sealed = file_->write(pieces_, {history_->id, written_}, true); !sealed)
      return fail(sealed.error());
    size_ = file_->size();
  }
  if (!syncs) return;
  auto job = job_for_file();
  job->syncs = true;
  run(sync_, sync_thread_, job);
}

void FileAppender::run(std::shared_ptr<FileJob>& place, std::unique_ptr<JobThread>& thread,
                       const std::shared_ptr<FileJob>& job) {
  SKEIN_ASSERT(place == nullptr);
  if (thread == nullptr) thread = std::make_unique<JobThread>(parts_.loop);
  place = job;
  judge_guard();
  thread->submit([job] { job->run(); },
                 [this, &place, job, alive = std::weak_ptr(alive_)] {
                   if (alive.expired() || place != job) return;
                   place.reset();
                   take_outcome(*job);
                   act_if_quiet();
                   on_end_of_turn();
                   // Release the clients that wrote during the job, whose data may just have been written.
                   if (is_on() && trouble_.empty()) note_safe();
                 });
}

void FileAppender::when_quiet(std::function<void()> act) {
  when_quiet_ = std::move(act);
  act_if_quiet();
}

void FileAppender::act_if_quiet() {
  if (when_quiet_ && !is_at_work()) std::exchange(when_quiet_, {})();
}

bool FileAppender::wait_for(std::shared_ptr<FileJob>& place, nanoseconds patience) {
  while (place != nullptr) {
    if (!place->wait(patience)) return false;
    const auto job = std::exchange(place, nullptr);
    take_outcome(*job);
  }
  return true;
}

Error FileAppender::does_not_answer(seconds patience) {
  return Error(fmt::format("the disk has not answered for {} seconds", patience.count()));
}

Result<void> FileAppender::wait_for_disk(seconds patience) {
  if (wait_for(write_, patience) && wait_for(sync_, patience)) return {};
  return does_not_answer(patience);
}

bool FileAppender::is_stuck() const {
  const auto waits = [](const std::shared_ptr<FileJob>& job) {
    return job != nullptr && !job->wait(FileJob::kLongest);
  };
  return waits(write_) || waits(sync_);
}

void FileAppender::take_outcome(FileJob& job) {
  const UnixMillis now = parts_.keyspace.context().now;
  if (!is_at_work()) slow_sync_.on_end();
  judge_guard();
  if (!job.written) return fail(job.written.error());
  if (job.writes) {
    parts_.events.add("aof-write", job.write_took, now);
    if (!job.syncs) parts_.events.add("aof-write-pending-fsync", job.write_took, now);
    note_written(job.end.offset);
  }
  if (job.syncs) {
    if (job.make) take_made(job);
    if (!job.synced) return lose_file(job.synced.error());
    if (is_always()) parts_.events.add("aof-fsync-always", job.sync_took, now);
    synced_ = std::max(synced_, job.end.offset);
    if (job.writes) parts_.turns.gate().keys().commit(job.end.offset);
  }
  note_safe();
}

void FileAppender::take_made(FileJob& job) {
  Result<void> outcome = job.synced;
  if (outcome && !job.made) outcome = job.made.error();
  if (outcome) use_file(std::move(*job.made));
  job.on_made(std::move(outcome));
}

void FileAppender::fail(const Error& error) {
  last_try_ = read_boot_clock();
  const bool is_new = trouble_.empty();
  trouble_ = error.message();
  if (is_new) last_write_ = end_of_stream();
  ahead_.let_go(safe_);
  ahead_.on_trouble(is_lost_ ? std::max(synced_, begins_at_) : written_);
  if (tells_unwritten()) ahead_.let_go(last_told());
  if (is_new) {
    parts_.logger.warning(fmt::format(
        "Error writing to the AOF file: {}. Writes are refused until it can be written. {} To recover, "
        "free disk space, run BGREWRITEAOF if only this file is affected, or run CONFIG SET appendonly no.",
        trouble_, describe_wait()));
    judge_guard();
    owner_.on_trouble_changed();
  }
  if (tells_unwritten()) parts_.turns.on_committed(end_of_stream());
}

// Stops using the file for good. After a failed fsync the kernel may discard the dirty pages, and a retry
// would falsely report success.
void FileAppender::lose_file(const Error& error) {
  is_lost_ = true;
  fail(error);
  owner_.on_sync_failed();
}

void FileAppender::clear_trouble() {
  if (trouble_.empty()) return;
  trouble_.clear();
  ahead_.on_written();
  parts_.logger.warning("The append-only file can be written again.");
  judge_guard();
  owner_.on_trouble_changed();
}

void FileAppender::on_end_of_turn() {
  if (!stream_ || stream_->behind() == 0) [[likely]]
    return;
  if (!is_always() && is_at_work()) slow_sync_.on_write();
  if (write_ != nullptr) return;
  if (!trouble_.empty()) return;  // on_cron retries the write.
  if (is_always()) {
    write_elsewhere(true);
  } else if (sync_ != nullptr) {
    ++delayed_;
    write_elsewhere(false);
  } else {
    write_now();
  }
}

void FileAppender::on_slow_sync() {
  if (is_always() || !trouble_.empty()) return;
  parts_.logger.verbose("Slow AOF fsync: writes are temporarily acknowledged before they reach the AOF.");
  judge_guard();
  ahead_.let_go(end_of_stream());
  parts_.turns.on_committed(ahead_.told());
}

// Discards the unwritten data if the file is abandoned, and abandons it if too much data is buffered. A
// primary refuses writes during an AOF error, but a replica keeps receiving them and needs this limit.
void FileAppender::drop_what_waits() {
  if (!is_lost_ && stream_->behind() > kMostWaiting) lose_file(Error(trouble_));
  if (!is_lost_) return;
  const ReplOffset end = end_of_stream();
  stream_->advance(stream_->behind());
  asides_->forget_before(end);
}

void FileAppender::try_again(MonoTime now) {
  drop_what_waits();
  const bool has_nothing = waits_for_base_ && stream_->behind() == 0;
  if (is_lost_ || has_nothing || now - last_try_ < kRetryEvery) return;
  last_try_ = now;
  if (is_always()) return write_elsewhere(true);
  write_now();
  if (trouble_.empty()) note_safe();
}

void FileAppender::on_cron(MonoTime now, bool may_sync) {
  if (!stream_) return;
  let_go_waiting(now);
  if (now - last_look_ >= kLookEvery && !is_lost_) {
    last_look_ = now;
    if (!file_->has_name()) {
      base_end_ = synced_ = {};
      lose_file(Error("the file has been removed"));
    }
  }
  act_if_quiet();
  if (slow_sync_.is_on()) {
    if (!guards_) ahead_.let_go(end_of_stream());
    judge_guard();
  }
  if (is_at_work()) return;
  if (trouble_.empty()) record_replica_start();
  if (!trouble_.empty()) return try_again(now);
  const bool syncs = is_always() || (may_sync && parts_.settings.appendfsync != AppendFsync::kNo);
  const bool is_done = file_->is_sealed() && (!syncs || synced_ == written_);
  if (!is_done && now - last_sync_ >= kSyncEvery) seal_and_sync(syncs);
}

Result<void> FileAppender::write_out(bool sync) {
  if (!is_on()) return {};
  if (auto waited = wait_for_disk(FileJob::kLongest); !waited) return waited;
  if (is_lost_) return Error(trouble_);
  gather();
  const Increment::Stand end{history_->id, end_of_stream()};
  if (pieces_.empty() && file_->is_sealed()) {
    note_written(end.offset);
  } else {
    auto written = file_->write(pieces_, end, true);
    // When the file is being closed, failing to write only the checksum record loses no data.
    const bool lacks_seal_only = !written && sync && pieces_.empty();
    if (!written && !lacks_seal_only) {
      fail(written.error());
      return written;
    }
    if (written) note_written(end.offset);
  }
  if (sync && synced_ != written_) {
    if (auto synced = file_->sync(file_->size()); !synced) {
      lose_file(synced.error());
      return synced;
    }
    synced_ = written_;
  }
  note_safe();
  // Ignore a failure to write the closing record, because all data is already on disk.
  if (sync) (void)file_->close(end);
  return {};
}

void FileAppender::go_on_in(FileJob::MakeFile make, std::function<void(Result<void>)> done) {
  auto job = job_for_file();
  job->syncs = true;
  job->make = std::move(make);
  job->on_made = std::move(done);
  run(write_, write_thread_, job);
}

}  // namespace skein
