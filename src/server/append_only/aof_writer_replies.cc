// Decides when replies wait for the AOF, how long they wait, and what happens to them after a write error.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "aof_writer.h"

namespace skein {

bool AofWriter::ignores_errors() const {
  return owner_.follows_primary() && parts_.settings.replica_ignore_disk_write_errors;
}

// Returns whether clients may rely on writes that a disk error has kept out of the AOF. That is so only on a
// replica, whose primary has the data, and with `always` only if the replica ignores disk errors.
bool AofWriter::acks_unwritten() const {
  return ignores_errors() || (owner_.follows_primary() && !is_always());
}

// During a write error, returns the offset up to which clients may have seen the stream's writes.
ReplOffset AofWriter::last_visible() const {
  return owner_.follows_primary() ? end_of_stream() : last_write_;
}

std::uint64_t AofWriter::unwritten_acked() const {
  if (!is_on()) return 0;
  UnwrittenAcks acks = acks_;
  if (slow_sync_.is_on() && !holds_replies_) acks.acknowledge(end_of_stream());
  return acks.bytes(written_);
}

std::string AofWriter::describe_wait() const {
  std::string text;
  if (!acks_unwritten()) {
    text = fmt::format(
        "Waiting clients are disconnected without a reply after {} seconds. Their writes may not be durable. ",
        UnwrittenAcks::kLongestWait.count());
  }
  const std::uint64_t bytes = unwritten_acked();
  if (bytes == 0) return text + "The AOF contains all acknowledged writes.";
  return fmt::format(
      "{}{} bytes of acknowledged writes are not in the AOF. They will be written "
      "when the disk recovers, and are lost if the process is killed first.",
      text, bytes);
}

// Limits how long clients wait for a full or unresponsive disk. On a replica, an unresponsive disk counts as
// an error only when too much data is buffered, because a replica cannot refuse its primary's writes.
void AofWriter::check_timeouts(MonoTime now) {
  const auto is_stuck = [&](std::shared_ptr<AofJob>& running) {
    return running != nullptr && running->is_overdue(now) && !wait_for(running, AofJob::kTimeout);
  };
  const bool answers = !is_stuck(write_) && !is_stuck(sync_);
  if (!answers && (!owner_.follows_primary() || waiting() > kMaxBuffered)) {
    // No write has failed, so this is the end of a slow fsync's wait, after which only `always` holds
    // replies.
    if (error_.empty() && !is_always()) {
      acks_.acknowledge(end_of_stream());
      parts_.turns.on_committed(Commit::kDurable, acks_.acked());
    }
    fail(timeout_error(AofJob::kTimeout));
  }
  if (!error_.empty() || (is_always() && !answers))
    parts_.turns.drop_uncommitted(now - UnwrittenAcks::kLongestWait);
}

void AofWriter::apply_settings() {
  if (!is_on()) return;
  // If the previous `appendfsync` policy was not `always`, record all written data as acknowledged, because
  // clients did not have to wait for its fsync.
  if (!std::exchange(was_always_, is_always())) acks_.acknowledge(written_);
  update_gate();
  report_commit();
  if (error_.empty() || !acks_unwritten()) return;
  acks_.acknowledge(last_visible());
  parts_.turns.on_committed(Commit::kDurable, end_of_stream());
}

CommitProgress AofWriter::progress() const {
  const ReplOffset committed = std::max(committed_, acks_.acked());
  if (error_.empty()) return {.committed = committed, .end = end_of_stream()};
  // Report the stream as ending where the error began. Writes have been refused since then, so the rest of
  // the stream has only Pub/Sub messages and expirations, for which replies need not wait.
  return {.committed = ignores_errors() ? kAllOffsets : committed, .end = last_write_};
}

// Makes replies start or stop waiting for the AOF. ReplyGate holds the waiting replies. This writer registers
// with ReplyGate only while replies must wait, so that requests have no overhead at other times.
void AofWriter::update_gate() {
  const bool always = is_on() && is_always();
  const bool waits_for_job = write_ != nullptr && !slow_sync_.allows_early_ack(waiting());
  holds_replies_ = is_on() && (!error_.empty() || (!waits_for_base_ && (always || waits_for_job)));
  parts_.turns.gate().set_source(Commit::kDurable, holds_replies_ ? this : nullptr);
  // With `always`, track the keys whose changes are not yet fsynced, so that replies that show them wait too.
  // Expirations are left out, because an expired key is gone after a restart even if the AOF lacks its
  // deletion.
  parts_.turns.gate().keys(Commit::kDurable).set_tracking(always, KeyEvents::kAll & ~kEventsByTime);
  parts_.turns.gate().keys(Commit::kDurable).ignore_keyless_commands(!error_.empty());
}

bool AofWriter::refuses_dirty_reads() const {
  return is_on() && is_always() && !error_.empty() && !acks_unwritten() &&
         !parts_.turns.gate().keys(Commit::kDurable).empty();
}

}  // namespace skein
