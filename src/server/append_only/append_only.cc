#include <skein/server/append_only/append_only.h>
#include <skein/stats/command_stats.h>

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "life/aof_files.h"
#include "life/aof_shutdown.h"
#include "life/aof_startup.h"
#include "life/rewrite_runner.h"

namespace skein {

using append_only::RewriteMachine;

class AppendOnly::State final : private AofWriter::Owner {
 public:
  State(const Parts& given, std::function<void()> on_changed)
      : parts(given),
        changed(std::move(on_changed)),
        files(given, stream),
        stream({.loop = given.loop,
                .settings = given.config.settings(),
                .keyspace = given.keyspace,
                .turns = given.turns,
                .events = given.stats.events,
                .logger = given.logger},
               *this),
        rewriting(given, files, changed),
        startup(given, files, rewriting) {}

  [[nodiscard]] RewriteMachine& machine() { return rewriting.machine(); }
  [[nodiscard]] bool is_on() { return machine().status().phase != RewriteMachine::Phase::kOff; }

  Parts parts;
  std::function<void()> changed;
  std::function<void()> progress_listener = [] {};
  AofFiles files;
  AofWriter stream;  // The writer is destroyed before `files` releases the directory lock.
  RewriteRunner rewriting;
  AofStartup startup;

 private:
  void on_error_changed() override { changed(); }
  // The last fsync of an AOF that is being turned off does not count for WAITAOF, because the file is
  // abandoned.
  void on_fsynced(std::optional<ReplOffset> until) override {
    parts.replication.on_file_kept(parts.config->appendonly ? until : std::nullopt);
  }
  void on_job_finished() override { progress_listener(); }
  void on_sync_failed() override { rewriting.run(machine().schedule_restart()); }
  [[nodiscard]] bool follows_primary() const override { return parts.replication.follows_primary(); }
  [[nodiscard]] bool has_backlog() const override { return parts.replication.stream().is_open(); }
};

AppendOnly::AppendOnly(Parts parts, std::function<void()> changed)
    : state_(std::make_unique<State>(parts, std::move(changed))) {}
AppendOnly::~AppendOnly() = default;

bool AppendOnly::recover_enabled_state(bool older_release_has_run) {
  return state_->startup.recover_enabled_state(older_release_has_run);
}
void AppendOnly::load(bool has_rdb, std::function<void(Loaded)> done) {
  state_->startup.load(has_rdb, std::move(done));
}
Result<void> AppendOnly::begin(const std::string& dump) { return state_->startup.begin(dump); }
void AppendOnly::on_rdb_loaded() { state_->files.abandoned().resume(); }
Result<void> AppendOnly::reload_append_only() { return state_->startup.reload(); }

Result<void> AppendOnly::finish(bool allow_loss) {
  AofFiles& files = state_->files;
  files.abandoned().update();
  auto closed = close_files(files, state_->rewriting, state_->parts.snapshots, allow_loss);
  if (closed && state_->is_on()) files.abandoned().on_shutdown(files.folder());
  return closed;
}

// The marker stays if the RDB file could not be saved: after an error, or during loading or a crash recovery.
void AppendOnly::on_shutdown() {
  const Parts& parts = state_->parts;
  if (parts.loading.is_loading() || !parts.snapshots.last_error().empty()) return;
  if (state_->is_on() && !is_stuck()) state_->files.lock().set_stays_on(false);
}

Result<void> AppendOnly::apply_settings() {
  const Settings& settings = state_->parts.config.settings();
  AofFiles& files = state_->files;
  RewriteRunner& rewriting = state_->rewriting;
  RewriteMachine& machine = state_->machine();
  // The AOF stays off while the dataset loads at startup, and `begin` applies the settings afterwards.
  // Enabling it now would schedule an initial rewrite, and send writes to an incremental file that no
  // manifest lists.
  if (!state_->is_on() && (state_->parts.facts.gates & gate::kLoading) != 0) return {};
  if (settings.appendonly && !state_->is_on()) {
    files.set_enabled_at_runtime();
    // After a crash, an RDB file that an operator has placed must be recognized, because it takes precedence.
    if (!settings.dbfilename.empty()) DumpOrigins::start_record(state_->parts.snapshots.path());
  }
  const AofDirectory wanted(settings);
  const bool moves = files.has_directory() && state_->is_on() && wanted.path() != files.folder().path();
  if (moves) {
    // Refuse to replace an AOF in the new directory, because it may belong to another server.
    auto found = wanted.read();
    if (!found) return found.error();
    if (*found)
      return Error(fmt::format("{} already contains an AOF. Move it or use another dir", wanted.path()));
  }
  if (state_->is_on() && (!settings.appendonly || moves)) {
    if (auto waited = files.stream().wait_for_disk(AofJob::kTimeout); !waited) {
      state_->parts.logger.warning(fmt::format("Can't write the AOF: {}", waited.error().message()));
      return waited;
    }
    rewriting.run(machine.turn_off(rewriting.facts()));
  }
  if (settings.appendonly && !state_->is_on()) return rewriting.try_run(machine.turn_on());
  files.stream().apply_settings();
  if (!machine.may_forget_history(rewriting.facts())) return {};
  return rewriting.try_run(machine.forget_history());
}

void AppendOnly::before_new_data(const DataReplacement& by) {
  const append_only::NewData data{.is_in_dump = by.is_in_dump, .aof_copy = by.aof_copy};
  state_->rewriting.run(state_->machine().before_new_data(data, state_->rewriting.facts()));
}

void AppendOnly::on_stream_restarts() {
  state_->rewriting.run(state_->machine().on_stream_restarts(state_->rewriting.facts()));
}

void AppendOnly::on_new_data() { state_->rewriting.run(state_->machine().schedule_restart()); }

void AppendOnly::on_end_of_turn() {
  state_->files.stream().on_end_of_turn();
  state_->files.abandoned().update();
}

void AppendOnly::start_fsync() { state_->files.stream().start_fsync(); }

void AppendOnly::set_id_listener(std::function<void()> listener) {
  state_->files.set_id_listener(std::move(listener));
}

void AppendOnly::set_progress_listener(std::function<void()> listener) {
  state_->progress_listener = std::move(listener);
}

std::optional<DataStamp> AppendOnly::fsynced_position() const {
  return state_->files.stream().fsynced_position();
}

void AppendOnly::fsync_position() { state_->files.stream().fsync_position(); }

void AppendOnly::flush_if_due(MonoTime now) {
  const Parts& parts = state_->parts;
  if (state_->is_on())
    state_->files.stream().on_cron(now,
                                   !parts.config->no_appendfsync_on_rewrite || !parts.snapshots.is_running());
}

void AppendOnly::on_cron(MonoTime now) {
  flush_if_due(now);
  state_->files.abandoned().update();
  state_->rewriting.run(state_->machine().on_cron(now, state_->rewriting.facts()));
}

AppendOnly::Rewrite AppendOnly::rewrite(bool later) {
  using Verdict = append_only::RewriteReply::Verdict;
  const bool is_writing_base = state_->parts.snapshots.persistence_facts().rewriting;
  RewriteRunner& rewriting = state_->rewriting;
  switch (rewriting.run(state_->machine().ask_rewrite(later, is_writing_base, rewriting.facts())).verdict) {
    case Verdict::kDone: return Rewrite::kStarted;
    case Verdict::kScheduled: return Rewrite::kScheduled;
    case Verdict::kUnderWay: return Rewrite::kUnderWay;
    case Verdict::kFailed: break;
  }
  return Rewrite::kFailed;
}

bool AppendOnly::is_stuck() const { return state_->files.stream().is_stuck(); }

const std::string& AppendOnly::write_error() const {
  const std::string& of_stream = state_->files.stream().write_error();
  return of_stream.empty() ? state_->machine().trouble() : of_stream;
}

bool AppendOnly::refuses_dirty_reads() const { return state_->files.stream().refuses_dirty_reads(); }

bool AppendOnly::is_being_replaced() const { return state_->machine().status().is_being_replaced; }

bool AppendOnly::has_all_data() const {
  return state_->machine().status().phase == RewriteMachine::Phase::kOn && write_error().empty();
}

AppendOnly::Extent AppendOnly::extent() const {
  const auto& manifest = state_->machine().manifest();
  if (!manifest || manifest->increments().empty()) return {};
  const append_only::ListedFile& last = manifest->increments().back();
  return {static_cast<std::uint64_t>(last.seq), state_->files.folder().size_of(last)};
}

AofStatus AppendOnly::aof_status() {
  const RewriteMachine::Status status = state_->machine().status();
  AofFiles& files = state_->files;
  const AofWriter& stream = files.stream();
  return {.on = state_->is_on(),
          .rewrite_scheduled = status.is_scheduled,
          .rewrite_awaits_peer = status.awaits_peer,
          .is_rewriting_without_snapshot = status.awaits_idle || status.is_changing_files,
          .rewrites_failed_in_a_row = status.failures,
          .trouble = write_error(),
          .size = files.size(),
          .base_size = files.base_size(),
          .waiting = stream.waiting(),
          .unwritten_acked = stream.unwritten_acked(),
          .syncing = stream.is_syncing(),
          .delayed = stream.delayed(),
          .slow_syncs = stream.slow_syncs(),
          .kept = files.lock().kept()};
}

}  // namespace skein
