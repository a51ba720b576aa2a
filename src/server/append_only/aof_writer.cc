#include "aof_writer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/session/replica_session.h>

namespace skein {

namespace {

constexpr seconds kSyncEvery{1};
constexpr seconds kRetryEvery{1};
constexpr seconds kCheckEvery{1};

}  // namespace

AofWriter::AofWriter(Parts parts, Owner& owner)
    : parts_(parts), owner_(owner), slow_sync_(parts.loop, [this] { on_slow_sync(); }) {}

// Waits for the background jobs, because they read buffers that the replication log reader keeps alive.
AofWriter::~AofWriter() {
  for (const auto& job : {write_, sync_}) {
    if (job != nullptr) (void)job->wait(kLongestWait);
  }
}

void AofWriter::begin(Source from, std::unique_ptr<IncrFile> file, bool waits_for_base) {
  SKEIN_ASSERT(!is_on());
  stream_.emplace(std::move(from.stream));
  skipped_ = &from.asides;
  id_at_ = std::move(from.id_at);
  waits_for_base_ = waits_for_base;
  was_always_ = is_always();
  acks_ = {};
  last_sync_ = read_boot_clock();
  take_file(std::move(file));
  committed_ = written_;
  update_gate();
  reported_fsync_ = waits_for_base ? kNothingKept : synced_;
  owner_.on_fsynced(reported_fsync_);
}

// Returns whether the file must record exact replication offsets. After a restart, a cluster primary or its
// Sentinels compare the AOF's offset with those of the replicas to detect lost writes.
bool AofWriter::needs_exact_offsets() const { return parts_.settings.is_on_bus() || owner_.has_backlog(); }

// Makes `file` the current incremental file.
void AofWriter::use_file(std::unique_ptr<IncrFile> file) {
  file_ = std::move(file);
  size_ = file_->size();
  if (needs_exact_offsets()) file_->keep_offset_exact();
}

// Writes the current offset to the AOF if a replica has started replicating beyond the AOF's
// last recorded offset. Pings advance the offset but are not written to the AOF. Without this record, a
// restarted primary would wrongly conclude that the replica has writes that the AOF lacks.
void AofWriter::record_replica_start() {
  const auto recorded = file_->end_offset();
  if (!needs_exact_offsets() || !recorded || *recorded >= std::min(stream_->latest_start(), written_)) return;
  if (auto written = file_->record_position(position_at(written_)); !written) return fail(written.error());
  size_ = file_->size();
}

// In cluster mode, a new replication ID changes the data's version, so it is recorded like a write.
void AofWriter::record_new_id(bool syncs) {
  const IncrFile::Position position = position_at(written_);
  if (!parts_.settings.is_on_bus() || !file_->end_offset() || file_->end_id() == position.id) return;
  if (auto written = file_->record_position(position); !written) return fail(written.error());
  size_ = file_->size();
  checkpoint(syncs);
}

void AofWriter::take_file(std::unique_ptr<IncrFile> file) {
  use_file(std::move(file));
  begins_at_ = written_ = stream_->at();
  synced_record_ = {};
  base_end_ = synced_ = {};
}

void AofWriter::restart_in(std::unique_ptr<IncrFile> file, ReplOffset from) {
  (void)wait_for(write_, kLongestWait);
  (void)wait_for(sync_, kLongestWait);
  SKEIN_ASSERT(stream_->at() <= from);
  stream_->advance(static_cast<std::size_t>(from - stream_->at()));
  skipped_->forget_before(from);
  take_file(std::move(file));
  abandoned_ = false;
  waits_for_base_ = true;
}

void AofWriter::on_base_written() {
  if (!std::exchange(waits_for_base_, false)) return;
  base_end_ = begins_at_;
  clear_error();
  update_gate();
  last_sync_ = {};  // This makes the next periodic fsync due immediately.
  // Write any data that an earlier write error left unwritten, because clients may still be waiting for it.
  if (!is_always() && !is_busy() && stream_->behind() > 0) write_now();
  // Report the committed offset now. Writes made during the rewrite may already be fsynced, and no later
  // event would report them.
  if (error_.empty() && (!is_always() || synced_ == written_)) report_commit();
}

void AofWriter::end() {
  if (!is_on()) return;
  (void)wait_for(write_, kLongestWait);
  (void)wait_for(sync_, kLongestWait);
  when_idle_ = {};
  stream_.reset();
  file_.reset();
  error_.clear();
  abandoned_ = waits_for_base_ = false;
  update_gate();
  parts_.turns.on_committed(Commit::kDurable, kAllOffsets);
  reported_fsync_.reset();
  owner_.on_fsynced(std::nullopt);
  owner_.on_error_changed();
}

ReplOffset AofWriter::end_of_stream() const {
  return stream_->at() + static_cast<std::int64_t>(stream_->behind());
}

std::size_t AofWriter::waiting() const { return stream_ ? stream_->behind() : 0; }

// Collects the unwritten parts of the stream in `pieces_`, skipping replica-only ranges. With
// aof-timestamp-enabled, it puts a timestamp annotation first.
void AofWriter::gather() {
  stream_->pieces(SIZE_MAX, blocks_);
  pieces_.clear();
  ReplOffset at = stream_->at();
  for (const std::string_view block : blocks_) {
    skipped_->strip(at, block, [&](std::string_view piece) { pieces_.push_back(piece); });
    at = at + static_cast<std::int64_t>(block.size());
  }
  timestamp_.clear();
  const std::int64_t second = parts_.keyspace.context().now.value / 1000;
  if (pieces_.empty() || !parts_.settings.aof_timestamp_enabled || second == second_) return;
  timestamp_ = fmt::format("#TS:{}\r\n", second);
  pieces_.insert(pieces_.begin(), timestamp_);
}

void AofWriter::note_written(ReplOffset end) {
  if (!timestamp_.empty()) second_ = parts_.keyspace.context().now.value / 1000;
  stream_->advance(static_cast<std::size_t>(end - stream_->at()));
  skipped_->forget_before(end);
  written_ = end;
  size_ = file_->size();
  if (!waits_for_base_ && !abandoned_) clear_error();
}

void AofWriter::report_commit() {
  if (waits_for_base_) return;
  committed_ = is_always() ? synced_ : written_;
  parts_.turns.on_committed(Commit::kDurable, committed_);
  const ReplOffset durable = std::max(synced_, base_end_);
  if (std::exchange(reported_fsync_, durable) != durable) owner_.on_fsynced(durable);
}

void AofWriter::write_now() {
  const ReplOffset end = end_of_stream();
  gather();
  const MonoTime begun = read_boot_clock();
  // After an error, write a checksum record even if there is no data, to find out whether the disk has space
  // again.
  const bool checksums = !error_.empty();
  if (!pieces_.empty() || checksums) {
    if (auto written = file_->write(pieces_, position_at(end), checksums); !written)
      return fail(written.error());
  }
  const auto took = std::chrono::duration_cast<microseconds>(read_boot_clock() - begun);
  parts_.events.add("aof-write", took, parts_.keyspace.context().now);
  note_written(end);
  committed_ = written_;
}

std::shared_ptr<AofJob> AofWriter::job_for_file() const {
  auto job = std::make_shared<AofJob>();
  job->file = file_;
  job->size = file_->size();
  job->end = position_at(written_);
  return job;
}

void AofWriter::write_async(bool syncs) {
  gather();
  auto job = job_for_file();
  job->pieces = pieces_;
  job->end = position_at(end_of_stream());
  job->writes = true;
  job->syncs = syncs;
  if (syncs) parts_.turns.gate().keys(Commit::kDurable).on_propagated(job->end.offset);
  run(write_, write_thread_, job);
}

// Ends the file with a checksum record, which also stores the replication offset. Starts a background fsync
// if `syncs` is set.
void AofWriter::checkpoint(bool syncs) {
  last_sync_ = read_boot_clock();
  pieces_.clear();
  if (!file_->has_checksum()) {
    if (auto sealed = file_->write(pieces_, position_at(written_), true); !sealed)
      return fail(sealed.error());
    size_ = file_->size();
  }
  if (!syncs) return;
  auto job = job_for_file();
  job->syncs = true;
  run(sync_, sync_thread_, job);
}

void AofWriter::run(std::shared_ptr<AofJob>& running, std::unique_ptr<JobThread>& thread,
                    const std::shared_ptr<AofJob>& job) {
  SKEIN_ASSERT(running == nullptr);
  if (thread == nullptr) thread = std::make_unique<JobThread>(parts_.loop);
  running = job;
  update_gate();
  thread->submit([job] { job->run(); },
                 [this, &running, job, alive = std::weak_ptr(alive_)] {
                   if (alive.expired() || running != job) return;
                   running.reset();
                   finish_job(*job);
                   notify_if_idle();
                   on_end_of_turn();
                   // Release the clients that wrote during the job, whose data may just have been written.
                   if (is_on() && error_.empty()) report_commit();
                   owner_.on_job_finished();
                 });
}

void AofWriter::when_idle(std::function<void()> act) {
  when_idle_ = std::move(act);
  notify_if_idle();
}

void AofWriter::notify_if_idle() {
  if (when_idle_ && !is_busy()) std::exchange(when_idle_, {})();
}

bool AofWriter::wait_for(std::shared_ptr<AofJob>& running, nanoseconds timeout) {
  while (running != nullptr) {
    if (!running->wait(timeout)) return false;
    const auto job = std::exchange(running, nullptr);
    finish_job(*job);
  }
  return true;
}

Error AofWriter::timeout_error(seconds timeout) {
  return Error(fmt::format("the disk has not answered for {} seconds", timeout.count()));
}

Result<void> AofWriter::wait_for_disk(seconds timeout) {
  if (wait_for(write_, timeout) && wait_for(sync_, timeout)) return {};
  return timeout_error(timeout);
}

bool AofWriter::is_stuck() const {
  const auto waits = [](const std::shared_ptr<AofJob>& job) {
    return job != nullptr && !job->wait(AofJob::kTimeout);
  };
  return waits(write_) || waits(sync_);
}

void AofWriter::finish_job(AofJob& job) {
  const UnixMillis now = parts_.keyspace.context().now;
  // Record the replies that a slow fsync has let through, so that a write error does not hold their clients.
  if (slow_sync_.is_on() && !holds_replies_) acks_.acknowledge(end_of_stream());
  if (!is_busy()) slow_sync_.on_end();
  update_gate();
  if (!job.written) return fail(job.written.error());
  if (job.writes) {
    parts_.events.add("aof-write", job.write_took, now);
    if (!job.syncs) parts_.events.add("aof-write-pending-fsync", job.write_took, now);
    note_written(job.end.offset);
  }
  if (job.syncs) {
    if (job.make) finish_switch(job);
    if (!job.synced) return abandon_file(job.synced.error());
    if (is_always()) parts_.events.add("aof-fsync-always", job.sync_took, now);
    synced_ = std::max(synced_, job.end.offset);
    if (job.writes) synced_record_ = job.end;
    if (job.writes) parts_.turns.gate().keys(Commit::kDurable).commit(job.end.offset);
  }
  report_commit();
}

void AofWriter::finish_switch(AofJob& job) {
  Result<void> outcome = job.synced;
  if (outcome && !job.made) outcome = job.made.error();
  if (outcome) use_file(std::move(*job.made));
  job.on_made(std::move(outcome));
}

void AofWriter::fail(const Error& error) {
  last_try_ = read_boot_clock();
  const bool is_new = error_.empty();
  error_ = error.message();
  if (is_new) last_write_ = end_of_stream();
  acks_.acknowledge(committed_);
  acks_.on_error(abandoned_ ? std::max(synced_, begins_at_) : written_);
  // Before the first base file exists, no reply has waited for the AOF.
  if (acks_unwritten() || (is_new && waits_for_base_ && !is_always())) acks_.acknowledge(last_visible());
  if (is_new) {
    parts_.logger.warning(fmt::format(
        "Error writing to the AOF file: {}. Writes are refused until it can be written. {} To recover, "
        "free disk space, run BGREWRITEAOF if only this file is affected, or run CONFIG SET appendonly no, after which a restart loses the writes that no snapshot has.",
        error_, describe_wait()));
    update_gate();
    owner_.on_error_changed();
  }
  if (acks_unwritten()) parts_.turns.on_committed(Commit::kDurable, end_of_stream());
}

// Stops using the file for good. After a failed fsync the kernel may discard the dirty pages, and a retry
// would falsely report success.
void AofWriter::abandon_file(const Error& error) {
  abandoned_ = true;
  fail(error);
  owner_.on_sync_failed();
}

void AofWriter::clear_error() {
  if (error_.empty()) return;
  error_.clear();
  acks_.on_written();
  parts_.logger.warning("The append-only file can be written again.");
  update_gate();
  owner_.on_error_changed();
}

void AofWriter::on_end_of_turn() {
  if (!stream_ || stream_->behind() == 0) [[likely]]
    return;
  if (!is_always() && is_busy()) slow_sync_.on_write();
  if (write_ != nullptr) return;
  if (!error_.empty()) return;  // on_cron retries the write.
  if (is_always()) {
    write_async(true);
  } else if (sync_ != nullptr) {
    ++delayed_;
    write_async(false);
  } else {
    write_now();
  }
}

void AofWriter::on_slow_sync() {
  if (is_always() || !error_.empty()) return;
  parts_.logger.verbose("Slow AOF fsync: writes are temporarily acknowledged before they reach the AOF.");
  update_gate();
  acks_.acknowledge(end_of_stream());
  parts_.turns.on_committed(Commit::kDurable, acks_.acked());
}

// Abandons the AOF file if more than kMaxBuffered bytes are unwritten, and discards the unwritten data of an
// abandoned file. A replica needs this limit because it keeps receiving writes during an AOF error, whereas a
// primary refuses writes.
void AofWriter::discard_unwritten() {
  if (!abandoned_ && stream_->behind() > kMaxBuffered) abandon_file(Error(error_));
  if (!abandoned_) return;
  const ReplOffset end = end_of_stream();
  stream_->advance(stream_->behind());
  skipped_->forget_before(end);
}

void AofWriter::retry_write(MonoTime now) {
  discard_unwritten();
  const bool has_nothing = waits_for_base_ && stream_->behind() == 0;
  if (abandoned_ || has_nothing || now - last_try_ < kRetryEvery) return;
  last_try_ = now;
  if (is_always()) return write_async(true);
  write_now();
  if (error_.empty()) report_commit();
}

void AofWriter::on_cron(MonoTime now, bool may_sync) {
  if (!stream_) return;
  check_timeouts(now);
  if (now - last_check_ >= kCheckEvery && !abandoned_) {
    last_check_ = now;
    if (!file_->has_name()) {
      base_end_ = synced_ = {};
      abandon_file(Error("the file has been removed"));
    }
  }
  notify_if_idle();
  if (slow_sync_.is_on()) {
    if (!holds_replies_) acks_.acknowledge(end_of_stream());
    update_gate();
  }
  if (needs_exact_offsets()) file_->keep_offset_exact();
  if (is_busy()) return;
  const bool syncs = is_always() || (may_sync && parts_.settings.appendfsync != AppendFsync::kNo);
  if (error_.empty()) record_new_id(syncs);
  if (is_busy()) return;
  if (error_.empty()) record_replica_start();
  if (!error_.empty()) return retry_write(now);
  const bool is_done = file_->has_checksum() && (!syncs || synced_ == written_);
  if (!is_done && now - last_sync_ >= kSyncEvery) checkpoint(syncs);
}

void AofWriter::start_fsync() {
  on_end_of_turn();
  if (stream_ && !is_busy() && error_.empty() && synced_ != written_) checkpoint(true);
}

std::optional<DataStamp> AofWriter::fsynced_position() const {
  if (!is_on() || !is_always() || waits_for_base_ || !error_.empty()) return std::nullopt;
  return DataStamp{synced_record_.id, synced_record_.offset, synced_record_.offset};
}

void AofWriter::fsync_position() {
  if (is_busy() || !fsynced_position()) return;
  const IncrFile::Position end = position_at(end_of_stream());
  if (end.id != synced_record_.id || end.offset != synced_record_.offset) write_async(true);
}

Result<void> AofWriter::flush(bool sync) {
  if (!is_on()) return {};
  if (auto waited = wait_for_disk(AofJob::kTimeout); !waited) return waited;
  if (abandoned_) return Error(error_);
  gather();
  const IncrFile::Position end = position_at(end_of_stream());
  if (pieces_.empty() && file_->has_checksum()) {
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
      abandon_file(synced.error());
      return synced;
    }
    synced_ = written_;
  }
  report_commit();
  // Ignore a failure to write the closing record, because all data is already on disk.
  if (sync) (void)file_->close(end);
  return {};
}

void AofWriter::switch_file(AofJob::MakeFile make, std::function<void(Result<void>)> done) {
  auto job = job_for_file();
  job->syncs = true;
  job->make = std::move(make);
  job->on_made = std::move(done);
  run(write_, write_thread_, job);
}

}  // namespace skein
