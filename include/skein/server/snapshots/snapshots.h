// Snapshots of the data set: SAVE, BGSAVE, save points, and the snapshot a full sync sends.
//
// At most one runs in the background (src/persist/README.md#background-snapshots). The format of a snapshot
// is left to `persist`.
#pragma once

#include <bitset>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>

#include <skein/append_only/rewrite_turns.h>
#include <skein/base/copy_kind.h>
#include <skein/disk/descriptor.h>
#include <skein/persist/rdb_writer.h>
#include <skein/server/snapshots/dump_file.h>
#include <skein/server/snapshots/snapshot_memory_guard.h>
#include <skein/server/snapshots/snapshot_plan.h>
#include <skein/services/snapshot_actions.h>

namespace skein {

class Config;
class Keyspace;
class Loading;
class Log;
class SnapshotRunner;
struct SavePoint;

class Snapshots final : public SnapshotActions, private SnapshotMemoryGuard::Process {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // The fields that a file has beside its keys, asked right before a snapshot is begun.
    [[nodiscard]] virtual RdbFacts snapshot_facts() const = 0;
    // stop-writes-on-bgsave-error may have to act or to cease.
    virtual void on_save_status_changed() = 0;
    // Returns a time that changes whenever the event loop executes commands.
    [[nodiscard]] virtual MonoTime last_turn() const = 0;
    // Blocks or resumes the writes of clients and of a primary.
    virtual void pause_writes(bool on) = 0;
    // Frees these tables, and whatever the keyspace has discarded, on another thread.
    virtual void free_later(std::vector<DetachedTables> tables) = 0;
    // Closes the file, if it is open, on another thread.
    virtual void close_later(Descriptor file) = 0;
    // A full sync of a replica has replaced this node's RDB file.
    virtual void on_sync_file_written() {}
    [[nodiscard]] virtual ShardPeers shard_peers() const { return {}; }
  };
  // Data that have been loaded count as saved: the time of the last save begins as now.
  Snapshots(asio::io_context& loop, const Config& config, Keyspace& keyspace, Loading& loading, Log& log,
            Owner& owner);
  ~Snapshots() override;

  PersistenceFacts persistence_facts() override;
  Result<void> save() override;
  [[nodiscard]] bool is_saving() const override;
  [[nodiscard]] bool is_rewriting() const;
  [[nodiscard]] bool is_running() const override { return job_ != nullptr; }
  void end_stalled_snapshot() override;
  Result<void> save_in_background() override;
  void schedule_save() override { scheduled_ = true; }
  Cancelled cancel_save() override;
  Result<void> reload(const Reload& how) override;
  void on_flushed_all() override;

  // Only one snapshot runs at a time, and none begins with data that a call has changed halfway.
  [[nodiscard]] bool may_start() const;

  // For full syncs. The outcome comes once, on the event loop. Ask may_start first.
  //
  // To a file: dbfilename itself unless `temporary`; `path` is what was written. If `is_optional`, a failure
  // does not stop writes.
  struct FileOutcome {
    Result<void> written;
    std::string path;
    bool lacked_memory = false;  // It was cancelled at the container's limit, and a retry may succeed.
  };
  Result<void> snapshot_to_file(const RdbWriteOptions& what, bool temporary,
                                std::function<void(FileOutcome)> done, bool is_optional = false);
  // Like snapshot_to_file(), for a file that only a replica has asked for.
  Result<void> snapshot_for_sync(const RdbWriteOptions& what, bool temporary,
                                 std::function<void(FileOutcome)> done);
  // Starts a background save that the user has not asked for, so its failure does not stop writes.
  Result<void> try_save(std::function<void(FileOutcome)> done);
  // Returns how many times this process has saved the RDB file.
  [[nodiscard]] std::uint64_t completed_saves() const { return completed_saves_; }
  // Keeps save points from starting a save before this time. A later call replaces the time.
  void defer_save_points(MonoTime until) { save_points_deferred_until_ = until; }
  // The base of the append-only file: everything, in `folder`, which ends with '/'. The caller gives the file
  // its name.
  Result<void> rewrite_base(const std::string& folder, std::function<void(FileOutcome)> done);
  // Writes a base like rewrite_base, but is finished when it returns.
  Result<void> write_base(const std::string& path);
  // Whether a base that is begun now consists of a snapshot, and not of commands.
  [[nodiscard]] bool base_is_snapshot() const;
  // As a stream: `on_bytes` gets pieces of some 64 KiB as they are written. While `want_more`
  // is false nothing is read, and the walk waits: resume_stream goes on.
  struct StreamReader {
    std::function<void(std::string_view)> on_bytes;
    std::function<bool()> want_more;
    std::function<void(Result<void>)> on_end;
    std::function<void()> drop_hung = {};  // Others wait for this snapshot. It may call cancel().
  };
  // If `slots` is not empty, the stream has only the keys of those slots, as commands.
  Result<void> snapshot_to_stream(const RdbWriteOptions& what, StreamReader reader,
                                  std::span<const Slot> slots = {});
  void resume_stream();
  // Ends the running snapshot, if there is one, and deletes its temporary file. Its outcome is an error.
  void cancel();

  // Returns the memory of the running snapshot, including an upper bound for the flushed keys that it keeps.
  [[nodiscard]] std::size_t memory() const;
  // Cancels the running snapshot or pauses writes if the container's limit requires that. Call it before
  // commands run.
  void guard_memory() {
    if (job_ != nullptr) [[unlikely]]
      check_memory();
  }
  [[nodiscard]] bool pauses_writes() const { return pauses_writes_; }

  // Save points, scheduled saves, and progress in the log. From the cron.
  void on_cron(MonoTime now);
  // The gate of stop-writes-on-bgsave-error.
  [[nodiscard]] bool refuses_writes() const;
  // Returns why the last snapshot failed, or an empty string.
  [[nodiscard]] const std::string& last_error() const { return last_error_; }
  // Saves in the foreground; `dbfilename` holds everything when it returns. No save may be running.
  Result<void> save_now();
  // The file data is loaded from and saved to.
  [[nodiscard]] std::string path() const { return dump_.path(); }
  // Says in the log what stands in the way of saves there: at the start, and when the settings change.
  void look_at_place() { dump_.look_at_place(); }
  // The file that a start loads: path(), or the whole copy beside a mounted file whose writer was killed.
  [[nodiscard]] std::string find_dump() { return dump_.find_dump(); }
  [[nodiscard]] DumpOrigins& dumps() { return dump_.origins(); }
  // Keeps a copy of the RDB file at `path`, which a full sync replaces, unless it is this server's own.
  [[nodiscard]] Result<void> make_room(const std::string& path) { return dump_.make_room(path); }
  // Links the RDB file as a kept copy. Returns the copy's path, which is empty if there is no regular file.
  [[nodiscard]] Result<std::string> keep_dump(CopyKind kind);
  // The dump at `path` has been loaded in part: it stays under another name.
  [[nodiscard]] Result<void> keep_original(const std::string& path);
  // Makes a kept copy with the keys of these slots, and returns its path. If `is_in_rdb`, the copy is a link
  // to the RDB file. Otherwise the keys are written to a new file before this function returns. If they have
  // been deleted, `encoded` must be the earlier result of `encode_slots`. Without slots, all keys are kept.
  [[nodiscard]] Result<std::string> keep_slots(std::span<const Slot> slots, bool is_in_rdb,
                                               std::span<const std::string> encoded, CopyKind kind);
  // Turns a temporary file of snapshot_to_file() into a kept copy, and returns its new path.
  [[nodiscard]] Result<std::string> keep_file(const std::string& path, CopyKind kind);
  [[nodiscard]] RdbWriteOptions own_form() const;
  [[nodiscard]] std::vector<std::string> encode_slots(std::span<const Slot> slots);
  void reset_statistics();

 private:
  struct Job;

  SnapshotPlan plan_slots(std::span<const Slot> slots);
  [[nodiscard]] DumpTarget target_of_copies() const;
  [[nodiscard]] SnapshotPlan plan(const RdbWriteOptions& what) const;
  [[nodiscard]] SnapshotPlan base_plan() const;
  [[nodiscard]] double share_done() const;
  [[nodiscard]] std::optional<std::int64_t> seconds_left(MonoTime now) const;
  void tell_progress(MonoTime now);
  std::uint64_t read_resident() override;
  void purge() override;
  void check_memory();
  void cancel_for_memory(SnapshotShortage shortage);
  void set_write_pause(bool on);
  void drop_job(std::string_view why);
  void note_installed(const Job& job);
  Error refuse_without_name(std::string_view what);
  void begin(MonoTime begun, std::string path = {}, bool is_base = false);
  Job take_job(bool is_complete);
  void on_end(Result<void> outcome);
  void log_end(const Job& job, const Result<void>& outcome);
  static void tell(Job& job, Result<void> outcome);
  [[nodiscard]] const SavePoint* due_point(MonoTime now) const;
  [[nodiscard]] bool is_own_turn(const SavePoint& due, MonoTime now);
  void set_outcome(const Result<void>& outcome);

  asio::io_context& loop_;
  const Config& config_;
  Keyspace& keyspace_;
  Loading& loading_;
  Log& log_;
  Owner& owner_;
  DumpFile dump_;
  std::unique_ptr<SnapshotRunner> runner_;
  std::unique_ptr<Job> job_;
  SnapshotMemoryGuard memory_guard_{*this};
  bool pauses_writes_ = false;
  // Whether and when the latest snapshot was cancelled or slowed writes to stay within the memory limit.
  SnapshotShortage shortage_ = SnapshotShortage::kNone;
  MonoTime shortage_at_{};
  bool is_save_cancelled_ = false;  // The last save was cancelled for lack of memory, which stops no writes.
  std::optional<MonoTime> retry_save_at_;  // No automatic save starts earlier.
  std::optional<LargeSnapshot> large_snapshot_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  Now last_save_;
  MonoTime last_try_{};
  bool last_ok_ = true;
  std::string last_error_;
  bool scheduled_ = false;
  std::bitset<kSlotCount> kept_slots_;  // The slots that were copied since older copies were last deleted.
  MonoTime save_points_deferred_until_{};
  append_only::RewriteTurns turns_;
  std::uint64_t completed_saves_ = 0;
  std::int64_t last_seconds_ = -1;
  std::uint64_t saves_ = 0;
  std::uint64_t last_peak_ = 0;
  // The results of writing AOF base files.
  bool base_ok_ = true;
  std::int64_t last_base_seconds_ = -1;
  std::uint64_t bases_ = 0;
  std::uint64_t last_base_peak_ = 0;
  std::int64_t start_micros_ = 0;
  std::uint64_t started_ = 0;
};

}  // namespace skein
