// One node: builds all its parts, owns them, and carries out what handlers ask for.
//
// Everything runs on the thread that calls run(); helper threads get values and post their
// results back. The parts, in the order they depend on each other: configuration, keyspace,
// the front that serves clients, loading and snapshots, replication, the cluster member.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/memory.h>
#include <skein/config/parse.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/migrations/migrations.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/process/oom_score.h>
#include <skein/server/process/tick_clock.h>
#include <skein/server/process/watchdog.h>
#include <skein/server/replication/replication.h>
#include <skein/server/replication/takeover_request.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/sentinel/sentinel_runner.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/services/config_actions.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>

#include "build_info.h"
#include "ending.h"
#include "front.h"
#include "memory_limit.h"

namespace skein {

// What the process knows and the configuration does not.
struct ProcessFacts {
  BuildInfo build;
  std::string program;      // as it was started
  std::string executable;   // its path
  std::string config_file;  // absolute; empty: none
  CommandLine command_line;
  std::optional<std::string> standard_input;  // the configuration that came that way
  std::string start_directory;
  std::string supervised = "no";
  std::uint64_t startup_memory = 0;
};

class Daemon final : public ConfigActions, public ProcessActions {
 public:
  // What a process that was started by these words answers to.
  [[nodiscard]] static std::span<const CommandSpec* const> commands_of(const CommandLine& command_line);
  // The commands that `loaded` renames exist, and their new names are free.
  Daemon(LoadedConfig loaded, ProcessFacts process, Log& log);
  ~Daemon() override;

  // Listens and joins the cluster. The error is ready to be logged.
  Result<void> start();
  // Loads the data and serves until it is told to stop; the exit code.
  int run();
  // Behind `run`: a disk that does not answer keeps a thread, and this object could not go before that ends.
  [[nodiscard]] bool is_stuck() const { return append_only_.is_stuck(); }

  // What the process's title shows, and how to change it.
  std::function<void(const Settings&)> on_title_changed;
  // The data is there, clients are served.
  std::function<void()> on_ready;
  // There will be nothing to serve: why.
  std::function<void(std::string_view)> on_given_up;

  std::optional<ApplyFailure> apply_config(const SettingsChange& change) override;
  Result<void> rewrite_config(RewriteExtent extent) override;
  Result<void> shut_down(const ShutdownRequest& request) override;
  [[nodiscard]] bool waits_to_shut_down() const override { return ending_.is_under_way(); }
  bool abort_shutdown() override;
  void on_sentinel_hello(std::string_view text) override;
  void on_told_to_be_primary() override;
  void free_later(std::vector<DetachedTables> tables) override;
  [[nodiscard]] InfoFacts info_facts() override;
  void reset_statistics() override;
  [[nodiscard]] NodeCondition condition() override;
  void sleep(microseconds time) override;
  [[noreturn]] void crash(bool by_assert) override;
  void log_notice(std::string_view line) override;
  void log_warning(std::string_view line) override;
  void log_outsider(std::string_view cause, std::string_view line) override;
  [[nodiscard]] std::int64_t wall_micros() override;
  void set_active_expire(bool on) override;
  void pause_cron(bool on) override { cron_pauses_ = on; }

 private:
  // daemon.cc: building, running, the loop's own events.
  [[nodiscard]] Result<void> start_cluster();
  // daemon_sentinel.cc: a Sentinel serves clients, too, and keeps no data.
  [[nodiscard]] bool is_sentinel() const { return process_.command_line.sentinel; }
  [[nodiscard]] Result<void> start_sentinel();
  void become_ready();
  void leave_data();
  void begin_turn();
  void end_turn();
  void free_discarded();  // daemon_actions.cc
  template <typename Thing>
  void free_elsewhere(std::vector<Thing> things, std::size_t count, JobThread::Job freed,
                      JobThread::Job done);
  void refresh_gates();
  // Says in the log why it could not.
  Result<void> apply_oom_score();
  void on_forked(pid_t child, microseconds took);
  void warn_unless(const Result<void>& done);
  [[nodiscard]] Result<void> handle_signals();
  void wait_for_signal();
  void on_stop_signal(int signal);
  void reopen_log();
  void give_up(std::string_view why);
  void stop_serving();

  // daemon_ending.cc: from the wish to end to the end.
  [[nodiscard]] EndingFacts ending_facts();
  [[nodiscard]] bool lacks_data(const ReplicationFacts::Replica& replica) const;
  [[nodiscard]] Result<void> take_step(Ending::Step step);
  void take_step_later(Ending::Step step);
  void judge_ending();
  void hand_over();
  [[nodiscard]] bool can_ask_sentinel(std::span<const ReplicationFacts::Replica> replicas);
  void ask_sentinel();
  void on_sentinel_answered(const Result<sentinel::Address>& heir);
  void take_goodbye_back();
  void serve_resigned();
  void judge_resignation();
  void end_behind_writers();
  void ask_to_take_over(const HandoverEnded::AskAsClient& whom);
  void on_handover_ended(const HandoverEnded& outcome);
  void on_handed_over();
  void on_not_handed_over(std::string_view why);
  void abandon_handover();
  void wait_for_replicas();
  [[nodiscard]] Result<void> end(const ShutdownRequest& request);
  void call_off_ending(std::string_view answer = errors::kShutdownFailed);
  void tell_lagging_replicas();
  void finish();

  // daemon_condition.cc: what CLUSTER DOCTOR is to know of this node.
  void note_files(NodeCondition& node);
  void note_clients(NodeCondition& node);
  void note_replication(NodeCondition& node);

  // daemon_data.cc: the data on disk: loading it at start, what a snapshot says of it.
  void load_data();
  void on_append_only_loaded(const AppendOnly::Loaded& loaded, MonoTime begun);
  void load_dump();
  void remove_unfinished_dumps(const std::string& folder, std::string_view dump);
  void on_loaded(const std::string& dump, const Loading::Loaded& loaded, MonoTime begun);
  void settle_data(const std::string& dump, bool can_be_base = true);
  void tell_unloaded_data(const std::string& dump);
  void tell_unloaded_dump();
  [[nodiscard]] bool starts_as_replica() const;
  void hold_back_without_newest_data();
  void offer_place(const AskToTakeOver& whom);
  [[nodiscard]] Result<void> claim_held_slots();
  [[nodiscard]] RdbFacts snapshot_facts() const;

  // daemon_role.cc: primary or replica, outside the cluster and in it.
  [[nodiscard]] Replication::Hooks replication_hooks();
  // Who keeps writers waiting, besides CLIENT PAUSE. While one does nothing changes, not even by
  // time, and nothing enters the stream to replicas.
  enum Holder : std::uint8_t { kFailover = 1, kTakeover = 2, kEnding = 4 };
  void hold_writers(Holder holder, bool on);
  void hold_writers_for_takeover(MonoTime until);
  [[nodiscard]] bool is_replica() const;
  [[nodiscard]] bool is_being_promoted() const;
  void follow_cluster_role();
  void on_loading_changed();
  void judge_key_notices();
  void on_cluster_changed();
  [[nodiscard]] DataFacts data_facts() const;
  void offer_data();
  [[nodiscard]] std::uint32_t role_gates() const;
  [[nodiscard]] MemoryLimit::Hooks memory_hooks();
  [[nodiscard]] bool may_evict() const;
  [[nodiscard]] std::size_t uncounted_memory() const;
  [[nodiscard]] Result<void> save_before_the_end(const ShutdownRequest& request);
  [[nodiscard]] Result<void> finish_append_only(const ShutdownRequest& request);
  [[nodiscard]] bool is_data_elsewhere() const;
  [[nodiscard]] bool is_data_in_dump();
  [[nodiscard]] Error refuse_to_end(std::string_view why);

  // daemon_lease.cc: whether a primary may write and say so.
  void judge_lease(MonoTime now);
  [[nodiscard]] bool may_acknowledge() const;  // by a fresh one
  void follow_lease();
  bool owned_slots_ = false;  // when it was last followed
  std::uint64_t slots_seen_ = 0;

  // daemon_cron.cc: what happens by time.
  void cron_later();
  void cron();
  void expire_keys();

  // daemon_config.cc: settings that act.
  void settle_process();
  [[nodiscard]] Result<void> apply_to_process(std::string_view name);
  [[nodiscard]] Result<void> apply(const Directive& directive, const SettingsChange& change);
  [[nodiscard]] Result<void> apply_directory();
  void apply_limits();
  void apply_value_rules(ValueRules& rules) const;
  void warn_of_memory_limit();

  Log& log_;
  ProcessFacts process_;
  Config config_;
  asio::io_context loop_;
  JobThread jobs_;
  TickClock tick_clock_;
  Keyspace keyspace_;
  Front front_;
  Loading loading_;
  Snapshots snapshots_;
  Replication replication_;
  AppendOnly append_only_;
  Migrations migrations_;
  MemoryLimit memory_limit_;
  std::vector<std::string> functions_;  // libraries that came with the data: kept, not run
  std::unique_ptr<ClusterRunner> cluster_;
  std::vector<ForeignLine> sentinel_lines_;  // until it starts
  std::unique_ptr<SentinelRunner> sentinel_;
  asio::steady_timer cron_timer_;
  asio::posix::stream_descriptor signals_;
  char signal_ = 0;  // the last one
  std::string run_id_;
  MonoTime started_;
  std::uint8_t writers_held_by_ = 0;  // bits of Holder
  asio::steady_timer takeover_timer_;
  Ending ending_;
  SentinelHandover sentinel_handover_;
  std::optional<sentinel::Address> named_heir_;  // while it ends: by a Sentinel
  bool has_said_goodbye_ = false;
  bool handover_begun_ = false;
  bool handed_over_ = false;                // while it ends: another node owns its slots
  ReplOffset last_offset_;                  // that replicas must have acknowledged before it ends
  std::optional<MonoTime> end_refused_at_;  // the last shutdown: the data could not be saved
  std::shared_ptr<TakeoverRequest> takeover_request_;
  std::shared_ptr<TakeoverRequest> place_offer_;  // to a replica that has what this node has lost
  bool active_expire_ = true;
  bool cron_pauses_ = false;
  bool is_ready_ = false;     // the data on disk have been loaded
  bool role_is_due_ = false;  // whom to follow has changed while data were loaded
  bool stopping_ = false;
  int exit_code_ = 0;
  std::uint64_t cron_rounds_ = 0;
  std::uint64_t peak_memory_ = 0;
  // daemon_info.cc: at most a tenth of a second old, as redis's.
  struct MemorySample {
    MonoTime at{};
    AllocatorFigures allocator;
    std::uint64_t resident = 0;
  };
  [[nodiscard]] const MemorySample& sample_memory();
  MemorySample memory_sample_;
  std::uint64_t lazyfreed_ = 0;
  std::uint64_t lazyfree_pending_ = 0;
  std::uint64_t flushes_pending_ = 0;  // of that, whole data sets
  // Bytes of single values; the helper thread subtracts them.
  std::shared_ptr<std::atomic<std::size_t>> being_freed_ = std::make_shared<std::atomic<std::size_t>>(0);
  std::uint64_t expire_cycle_micros_ = 0;
  OomScore oom_score_;
  Watchdog watchdog_;
  int hz_ = 10;  // how often a second the cron runs now
  std::uint64_t expire_time_cap_reached_ = 0;
  Services services_;  // of all of them
};

}  // namespace skein
