// Writes the replication stream to the AOF and fsyncs it according to `appendfsync`.
// - With `everysec` and `no`, the main thread writes at the end of each event loop iteration, before replies
//   are sent. Handing every write to another thread would nearly halve the throughput of one unpipelined
//   client. With `everysec`, a background thread fsyncs once a second. A write can block during an fsync, so
//   a third thread writes during that time. Writers' replies wait for it unless the fsync is slow
//   (slow_fsync.h).
// - With `always`, a background thread writes and fsyncs all pending data while the main thread continues.
//   Writes that arrive meanwhile form the next group. A reply that shows a change waits for its fsync.
//
// The main thread therefore does not wait for the disk. A write is acknowledged only after it has reached the
// kernel, except during a slow fsync (unwritten_acks.h).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/base/data_version.h>
#include <skein/config/settings.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/log.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/log/log.h>
#include <skein/server/process/job_thread.h>
#include <skein/stats/latency_events.h>

#include "aof_job.h"
#include "incr_file.h"
#include "slow_fsync.h"
#include "unwritten_acks.h"

namespace skein {

class AofWriter final : public CommitSource {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Keyspace& keyspace;
    ClientTurns& turns;
    LatencyEvents& events;
    Log& logger;
  };
  class Owner {
   public:
    virtual ~Owner() = default;
    // Reports that a write error has started or ended, which changes whether commands are refused.
    virtual void on_error_changed() = 0;
    // Reports that the stream is fsynced up to offset `until`. nullopt means that the AOF is off.
    virtual void on_fsynced(std::optional<ReplOffset> until) = 0;
    virtual void on_job_finished() = 0;
    // Reports that the writer has abandoned the file, because it is unknown which parts reached the disk.
    virtual void on_sync_failed() = 0;
    // Returns true if this node is a replica, so the stream comes from its primary and not from its own
    // clients.
    [[nodiscard]] virtual bool follows_primary() const = 0;
    // Returns true if this node has a replication backlog, so other servers may have the same stream.
    [[nodiscard]] virtual bool has_backlog() const = 0;
  };
  AofWriter(Parts parts, Owner& owner);
  ~AofWriter() override;

  struct Source {
    ReplicationLog::Reader stream;
    ReplicaOnlyRanges& asides;
    std::function<ReplicationId(ReplOffset)> id_at;  // Returns the replication ID for a file that ends there.
  };
  // Starts appending the replication stream to `file`, from the current position of `from.stream`. Set
  // `waits_for_base` if the base file with the earlier data is still being written. In that case, writes do
  // not count as durable and replies do not wait for the AOF until `on_base_written` is called.
  void begin(Source from, std::unique_ptr<IncrFile> file, bool waits_for_base);
  [[nodiscard]] bool is_on() const { return stream_.has_value(); }
  // Writes all pending data and a checksum record, and also fsyncs if `sync` is set. This call can block.
  Result<void> flush(bool sync);
  [[nodiscard]] bool is_busy() const { return write_ != nullptr || sync_ != nullptr; }
  // Waits for the background jobs. Returns an error if a job is still running when the timeout expires.
  [[nodiscard]] Result<void> wait_for_disk(seconds timeout);
  // Returns true if a background job is blocked on an unresponsive disk. This object must outlive the job.
  [[nodiscard]] bool is_stuck() const;
  // Calls `act` as soon as no background write or fsync is running, which may be immediately. `act` can then
  // call `flush` without waiting for a background thread. Only one callback is stored, and `end` cancels it.
  void when_idle(std::function<void()> act);
  // Switches to a new incremental file. A background thread fsyncs the current file and then calls `make`. If
  // `make` fails, the current file stays in use. `done` receives the result.
  void switch_file(AofJob::MakeFile make, std::function<void(Result<void>)> done);
  // Abandons the current file and continues in `file` at offset `from`. The data before that offset must be
  // in a base file that is complete or being written.
  void restart_in(std::unique_ptr<IncrFile> file, ReplOffset from);
  void on_base_written();
  // Returns true if the writer has already consumed stream data beyond the given offset.
  [[nodiscard]] bool has_passed(ReplOffset offset) const { return stream_->at() > offset; }
  // Stops appending, and releases all replies that were waiting for the AOF.
  void end();

  void on_end_of_turn();
  void on_cron(MonoTime now, bool may_sync);
  // Starts a background fsync of all pending data under any policy, unless a job is already running.
  void start_fsync();
  // See the functions of the same names in AppendOnly.
  [[nodiscard]] std::optional<DataStamp> fsynced_position() const;
  void fsync_position();
  // Applies a change of `appendfsync`.
  void apply_settings();

  [[nodiscard]] CommitProgress progress() const override;
  [[nodiscard]] ReplOffset end_of_stream() const;

  // Returns true if reads must be refused for keys whose latest change is not yet fsynced. This is the case
  // during a write error with `appendfsync always`.
  [[nodiscard]] bool refuses_dirty_reads() const;

  // Returns the current write error, or an empty string if the AOF is writable.
  [[nodiscard]] const std::string& write_error() const { return error_; }
  // Returns the size of the current incremental file.
  [[nodiscard]] std::uint64_t size() const { return size_; }
  // Returns the secret of the current incremental file. The AOF must be on.
  [[nodiscard]] const std::string& secret() const { return file_->secret(); }
  // Returns false if the open file has been deleted or replaced, so that a restart would not find it.
  [[nodiscard]] bool has_name() const { return !file_ || file_->has_name(); }
  [[nodiscard]] std::size_t waiting() const;  // Returns the number of stream bytes not written yet.
  // Returns the number of unwritten bytes that were acknowledged to clients. Killing the process loses them.
  [[nodiscard]] std::uint64_t unwritten_acked() const;
  [[nodiscard]] bool is_syncing() const { return sync_ != nullptr; }
  // Returns the number of writes that were handed to a background thread because an fsync was running.
  [[nodiscard]] std::uint64_t delayed() const { return delayed_; }
  [[nodiscard]] std::uint64_t slow_syncs() const { return slow_sync_.count(); }

 private:
  // Returns true on a replica with `replica-ignore-disk-write-errors yes`.
  [[nodiscard]] bool ignores_errors() const;
  // A replica buffers at most this many bytes of the stream for an AOF that cannot be written.
  static constexpr std::size_t kMaxBuffered = 64UL * 1024 * 1024;

  [[nodiscard]] bool is_always() const { return parts_.settings.appendfsync == AppendFsync::kAlways; }
  [[nodiscard]] std::shared_ptr<AofJob> job_for_file() const;
  void gather();
  void write_now();
  void write_async(bool syncs);
  void checkpoint(bool syncs);
  void run(std::shared_ptr<AofJob>& running, std::unique_ptr<JobThread>& thread,
           const std::shared_ptr<AofJob>& job);
  void notify_if_idle();
  void discard_unwritten();
  void on_slow_sync();
  // Waits for the job and processes its result. Returns false on timeout.
  bool wait_for(std::shared_ptr<AofJob>& running, nanoseconds timeout);
  void finish_job(AofJob& job);
  void finish_switch(AofJob& job);
  void note_written(ReplOffset end);
  void report_commit();
  [[nodiscard]] bool needs_exact_offsets() const;
  void use_file(std::unique_ptr<IncrFile> file);
  [[nodiscard]] IncrFile::Position position_at(ReplOffset offset) const { return {id_at_(offset), offset}; }
  void record_replica_start();
  void record_new_id(bool syncs);
  void take_file(std::unique_ptr<IncrFile> file);
  void fail(const Error& error);
  void retry_write(MonoTime now);
  void abandon_file(const Error& error);
  void clear_error();
  [[nodiscard]] static Error timeout_error(seconds timeout);

  // The following functions decide when replies wait for the AOF. They are defined in aof_writer_replies.cc.
  void update_gate();
  [[nodiscard]] bool acks_unwritten() const;
  [[nodiscard]] ReplOffset last_visible() const;
  [[nodiscard]] std::string describe_wait() const;
  void check_timeouts(MonoTime now);

  Parts parts_;
  Owner& owner_;
  // Each thread is created for its first job.
  std::unique_ptr<JobThread> write_thread_;
  std::unique_ptr<JobThread> sync_thread_;
  std::optional<ReplicationLog::Reader> stream_;
  ReplicaOnlyRanges* skipped_ = nullptr;
  std::function<ReplicationId(ReplOffset)> id_at_;
  std::shared_ptr<IncrFile> file_;
  // The background jobs in progress, or null. While `write_` runs, no other write starts. While `sync_` runs,
  // writes continue, but that fsync does not count as covering them.
  std::shared_ptr<AofJob> write_;
  std::shared_ptr<AofJob> sync_;
  std::vector<std::string_view> blocks_;
  std::vector<std::string_view> pieces_;  // These are the parts of `blocks_` that belong in the AOF.
  ReplOffset begins_at_;                  // The current file starts at this stream offset.
  ReplOffset written_;
  ReplOffset synced_;
  IncrFile::Position synced_record_;  // The last checksum record that one job has both written and fsynced.
  // The stream offset at which the base file ends. WAITAOF counts all earlier writes as durable, because a
  // base file is fsynced under every `appendfsync` policy.
  ReplOffset base_end_;
  std::optional<ReplOffset> reported_fsync_;
  ReplOffset
      committed_;  // Data up to this offset is fsynced under `always`, and written under other policies.
  bool waits_for_base_ = false;
  bool abandoned_ = false;  // The file is no longer written, for example because an fsync failed.
  MonoTime last_sync_{};
  MonoTime last_try_{};
  MonoTime last_check_{};  // The writer last checked at this time that the file still exists.
  std::string error_;
  ReplOffset last_write_;  // The stream ended at this offset when the write error began.
  std::uint64_t size_ = 0;
  std::uint64_t delayed_ = 0;
  SlowFsync slow_sync_;
  UnwrittenAcks acks_;
  bool holds_replies_ = false;  // This is true while replies must wait for the AOF.
  bool was_always_ = false;     // `appendfsync` was `always` when the settings were last applied.
  std::function<void()> when_idle_;
  std::int64_t second_ = 0;  // This is the Unix time of the last #TS annotation.
  std::string timestamp_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace skein
