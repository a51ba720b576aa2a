// Coordinates loading, appending to and rewriting this node's AOF.
//
// The file formats and the RewriteMachine are in skein/append_only, and this layer performs their I/O. The
// AOF receives the replication stream: a primary's own writes, or the writes that a replica gets from its
// primary. During a rewrite, a background snapshot writes the base file while new writes go to a new
// incremental file.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/dispatch/dispatcher.h>
#include <skein/replication/startup_choice.h>
#include <skein/server/replication/replication_owner.h>
#include <skein/server/snapshots/loading.h>
#include <skein/services/append_only_actions.h>

namespace skein {

class ClientTurns;
class CommandStats;
class Config;
class JobThread;
class Keyspace;
class Log;
class Replication;
class Snapshots;

class AppendOnly final : public AppendOnlyActions {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    NodeFacts& facts;
    ClientTurns& turns;
    CommandStats& stats;
    Snapshots& snapshots;
    Loading& loading;
    Replication& replication;
    JobThread& jobs;
    Log& logger;
  };
  // `changed` is called when an AOF error starts or stops causing writes to be refused.
  AppendOnly(Parts parts, std::function<void()> changed);
  // Sets a function to call after each background write or fsync.
  void set_progress_listener(std::function<void()> listener);
  // Sets a function to call before the current replication ID is written to the AOF.
  void set_id_listener(std::function<void()> listener);
  ~AppendOnly() override;

  // Returns true if the caller must set `appendonly yes`, because the previous process turned the AOF on at
  // runtime and then crashed. Call it once, before `load`.
  [[nodiscard]] bool recover_enabled_state(bool older_release_has_run);

  struct Loaded {
    Result<void> outcome;
    StartupSource source = StartupSource::kAof;  // With any other value, nothing has been loaded yet.
    RdbFacts facts;
    bool was_edited = false;
  };
  // Chooses the source of the data at startup, and loads the AOF if that is chosen. Calls `done` once, either
  // directly or from the event loop.
  void load(bool has_rdb, std::function<void(Loaded)> done);
  // Starts appending after the dataset has been loaded. If the dataset came from an RDB file, `dump` is its
  // path, and that file becomes the first base file.
  [[nodiscard]] Result<void> begin(const std::string& dump);
  // Reports that the whole RDB file has been loaded at startup with `appendonly no`.
  void on_rdb_loaded();
  // Applies a CONFIG SET of appendonly, appendfsync or another setting that affects the AOF.
  [[nodiscard]] Result<void> apply_settings();
  // Writes and fsyncs all data at shutdown. `allow_loss` means that the caller of SHUTDOWN accepts an
  // incomplete AOF, so the timeout for an unresponsive disk is shorter.
  [[nodiscard]] Result<void> finish(bool allow_loss);
  // Records a clean stop. Call it when the shutdown can no longer fail.
  void on_shutdown();
  // Returns true if a background thread is blocked on an unresponsive disk. That thread uses this object's
  // memory, so the object must not be destroyed.
  [[nodiscard]] bool is_stuck() const;

  // Marks the AOF as outdated, so that a restart does not load it. Call this function just before a full sync
  // replaces the dataset.
  void before_new_data(const DataReplacement& by);
  // Replication calls these two functions when a full sync has replaced the dataset.
  void on_stream_restarts();
  void on_new_data();

  void on_end_of_turn();
  void on_cron(MonoTime now);
  // Performs the periodic writes and fsyncs that are due. Unlike on_cron, it does not access the dataset.
  void flush_if_due(MonoTime now);
  // Starts a background fsync under any `appendfsync` policy, unless a background write or fsync is already
  // running.
  void start_fsync();
  // Returns a position that the AOF is known to reach even after a power loss; its ID is none at first.
  // Returns nullopt unless the AOF is complete and writable, with `appendfsync always`.
  [[nodiscard]] std::optional<DataStamp> fsynced_position() const;
  // Starts bringing that position up to date, which otherwise takes a write. Does nothing while a background
  // job is running.
  void fsync_position();
  // Returns the AOF error that causes writes to be refused, or an empty string if there is none.
  [[nodiscard]] const std::string& write_error() const;
  // Returns true if reads of changed keys must be refused because the changes cannot be written to the AOF.
  [[nodiscard]] bool refuses_dirty_reads() const;
  // Returns true if a rewrite is replacing an unusable AOF and has not failed so far.
  [[nodiscard]] bool is_being_replaced() const;
  // Returns true if the AOF is on, has its base file and is being written.
  [[nodiscard]] bool has_all_data() const;
  // The sequence number and the size of the last incremental file. No server lets this pair decrease.
  using Extent = std::pair<std::uint64_t, std::uint64_t>;
  [[nodiscard]] Extent extent() const;

  [[nodiscard]] AofStatus aof_status() override;
  Rewrite rewrite(bool later) override;
  Result<void> reload_append_only() override;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace skein
