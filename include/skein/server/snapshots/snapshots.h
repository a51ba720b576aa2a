// Snapshots of the data set: SAVE, BGSAVE, save points, and the snapshot a full sync sends.
//
// Owns the child process; there is at most one. The format of a snapshot is left to `persist`.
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
#include <skein/server/snapshots/snapshot_child.h>
#include <skein/services/snapshot_actions.h>

namespace skein {

class Config;
class Keyspace;
class Loading;
class Log;
struct SavePoint;

class Snapshots final : public SnapshotActions {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // The fields that a file has beside its keys, asked right before a snapshot is begun.
    [[nodiscard]] virtual RdbFacts snapshot_facts() const = 0;
    // stop-writes-on-bgsave-error may have to act or to cease.
    virtual void on_save_status_changed() = 0;
    // A child writes from now on; forking it took so long.
    virtual void on_forked(pid_t child, microseconds took) = 0;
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
  [[nodiscard]] bool has_child() const override { return job_ != nullptr; }
  void end_stalled_child() override;
  Result<void> save_in_background() override;
  void schedule_save() override { scheduled_ = true; }
  Cancelled cancel_save() override;
  Result<void> reload(const Reload& how) override;
  void on_flushed_all() override;

  // There is at most one child, and none begins with data that a call has changed halfway.
  [[nodiscard]] bool may_fork() const;

  // For full syncs. The outcome comes once, on the event loop. Ask may_fork first.
  //
  // To a file: dbfilename itself unless `temporary`; `path` is what was written. If `is_optional`, a failure
  // does not stop writes.
  struct FileOutcome {
    Result<void> written;
    std::string path;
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
  // its name: should this process die, its child may come to an end when another one is at work there.
  Result<void> rewrite_base(const std::string& folder, std::function<void(FileOutcome)> done);
  // Writes a base like rewrite_base, but is finished when it returns.
  Result<void> write_base(const std::string& path);
  // Whether a base that is begun now consists of a snapshot, and not of commands.
  [[nodiscard]] bool base_is_snapshot() const;
  // As a stream: `on_bytes` gets pieces of some 64 KiB as the child writes them. While `want_more`
  // is false nothing is read, and the child waits: resume_stream goes on.
  struct StreamReader {
    std::function<void(std::string_view)> on_bytes;
    std::function<bool()> want_more;
    std::function<void(Result<void>)> on_end;
    std::function<void()> drop_hung = {};  // others wait for the child; may lead to kill_child
  };
  // If `slots` is not empty, the stream has only the keys of those slots, as commands.
  Result<void> snapshot_to_stream(const RdbWriteOptions& what, StreamReader reader,
                                  std::span<const Slot> slots = {});
  void resume_stream();
  // Ends the child if there is one; its outcome is an error. Its temporary file is gone.
  void kill_child();

  // Save points, scheduled saves, the child's progress. From the cron.
  void on_cron(MonoTime now);
  // The gate of stop-writes-on-bgsave-error.
  [[nodiscard]] bool refuses_writes() const;
  // Returns why the last snapshot failed, or an empty string.
  [[nodiscard]] const std::string& last_error() const { return last_error_; }
  // Saves in the foreground; `dbfilename` holds everything when it returns. There is no child.
  Result<void> save_now();
  // The file data is loaded from and saved to.
  [[nodiscard]] std::string path() const { return dump_.path(); }
  // Says in the log what stands in the way of saves there: at the start, and when the settings change.
  void look_at_place() { dump_.look_at_place(); }
  // The file that a start loads: path(), or the whole copy beside a mounted file whose writer was killed.
  [[nodiscard]] std::string find_dump() { return dump_.find_dump(); }
  [[nodiscard]] bool is_child(pid_t process) const;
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
  [[nodiscard]] SnapshotPlan plan(const RdbWriteOptions& what, std::string_view title) const;
  [[nodiscard]] SnapshotPlan base_plan() const;
  [[nodiscard]] SnapshotChild::Hooks child_hooks();
  void tell_progress(Job& job);
  Error refuse_without_name(std::string_view what);
  void begin(std::unique_ptr<SnapshotChild> child, bool is_base = false);
  Job take_job();
  void on_end(Child::Ending ending);
  void log_end(const Job& job, const Child::Ending& ending);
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
  std::unique_ptr<Job> job_;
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
  std::uint64_t last_cow_ = 0;
  // The results of writing AOF base files.
  bool base_ok_ = true;
  std::int64_t last_base_seconds_ = -1;
  std::uint64_t bases_ = 0;
  std::uint64_t last_base_cow_ = 0;
  std::int64_t fork_micros_ = 0;
  std::uint64_t forks_ = 0;
};

}  // namespace skein
