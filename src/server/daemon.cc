#include "daemon.h"

#include <unistd.h>

#include <csignal>

#include <fmt/format.h>
#include <asio/buffer.hpp>

#include <skein/base/assert.h>
#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/base/redis_version.h>
#include <skein/commands/renaming.h>
#include <skein/commands/table.h>
#include <skein/disk/dump_place.h>
#include <skein/disk/leftovers.h>
#include <skein/server/clients/client_room.h>
#include <skein/server/process/cpu_list.h>
#include <skein/server/process/process.h>
#include <skein/server/process/stop_signals.h>

namespace skein {

namespace {

LogLevel log_level(EventLevel level) {
  switch (level) {
    case EventLevel::kDebug: return LogLevel::kDebug;
    case EventLevel::kVerbose: return LogLevel::kVerbose;
    case EventLevel::kNotice: return LogLevel::kNotice;
    case EventLevel::kWarning: break;
  }
  return LogLevel::kWarning;
}

// Lines that follow each other in a cluster that is well.
constexpr std::string_view kBusDetails = "details of the cluster bus";
constexpr int kBusBurst = 200;
}  // namespace

Daemon::Daemon(LoadedConfig loaded, ProcessFacts process, Log& log)
    : log_(log),
      process_(std::move(process)),
      config_(std::move(loaded.config)),
      loop_(1),
      jobs_(loop_),
      keyspace_(config_->databases, config_->cluster_enabled, Random::from_system().next()),
      front_({.loop = loop_,
              .config = config_,
              .keyspace = keyspace_,
              .logger = log_,
              .commands = commands_of(process_.command_line)},
             {.begin_turn = [this] { begin_turn(); },
              .end_turn = [this] { end_turn(); },
              .may_acknowledge = [this] { return may_acknowledge(); },
              .begin_batch = [this] { memory_limit_.hold(); },
              .flush_replica = [this](Session& session) { replication_.replicas().on_writable(session); },
              .on_closing =
                  [this](Session& session) {
                    replication_.on_closed(session);
                    migrations_.on_closed(session);
                  },
              .pause_changed = [this] { refresh_gates(); },
              .bus_links =
                  [this] {
                    return cluster_ != nullptr ? std::optional(cluster_->link_count()) : std::nullopt;
                  }}),
      loading_(loop_, config_.settings(), keyspace_,
               {.changed = [this] { on_loading_changed(); },
                .tell = [this](std::string_view line) { log_.notice(line); }}),
      snapshots_(loop_, config_, keyspace_, loading_, log_,
                 {.facts = [this] { return snapshot_facts(); },
                  .changed = [this] { refresh_gates(); },
                  .forked = [this](pid_t child, microseconds took) { on_forked(child, took); }}),
      replication_({.loop = loop_,
                    .config = config_,
                    .keyspace = keyspace_,
                    .dispatcher = front_.dispatcher,
                    .sessions = front_.sessions,
                    .turns = front_.turns,
                    .waiting = front_.waiting,
                    .snapshots = snapshots_,
                    .loading = loading_,
                    .logger = log_,
                    .facts = front_.facts},
                   replication_hooks()),
      append_only_({.loop = loop_,
                    .config = config_,
                    .keyspace = keyspace_,
                    .dispatcher = front_.dispatcher,
                    .facts = front_.facts,
                    .turns = front_.turns,
                    .stats = front_.stats,
                    .snapshots = snapshots_,
                    .loading = loading_,
                    .replication = replication_,
                    .jobs = jobs_,
                    .logger = log_},
                   [this] { refresh_gates(); }),
      migrations_({.loop = loop_,
                   .config = config_,
                   .keyspace = keyspace_,
                   .dispatcher = front_.dispatcher,
                   .turns = front_.turns,
                   .waiting = front_.waiting,
                   .facts = front_.facts},
                  {.begin_turn = [this] { begin_turn(); }, .end_turn = [this] { end_turn(); }}),
      memory_limit_({.loop = loop_, .settings = config_.settings(), .keyspace = keyspace_}, memory_hooks()),
      sentinel_lines_(std::move(loaded.sentinel_lines)),
      cron_timer_(loop_),
      signals_(loop_),
      takeover_timer_(loop_),
      sentinel_handover_(loop_, config_.settings(), log_),
      services_({config_.settings(), front_.facts, front_.watch, front_.waiting},
                {.config = config_,
                 .commands = front_.commands,
                 .stats = front_.stats,
                 .slowlog = front_.slowlog,
                 .sessions = front_.sessions,
                 .channels = front_.channels,
                 .tracking = front_.tracking,
                 .monitors = front_.monitors,
                 .dispatcher = front_.dispatcher,
                 .clients = front_,
                 .config_actions = *this,
                 .process = *this,
                 .replication = replication_,
                 .snapshots = snapshots_,
                 .append_only = append_only_,
                 .migrations = migrations_}) {
  keyspace_.context().collect_discarded = true;
  front_.dispatcher.set_node(services_);
  front_.facts.is_memory_short = [this] {
    memory_limit_.hold();
    return memory_limit_.refuses();
  };
  front_.facts.shows_unwritten = [this](int db, const Command& command,
                                        std::span<const std::string_view> arguments) {
    return append_only_.shows_change(db, command, arguments);
  };
  front_.facts.lacks_room = [this](std::size_t bytes, std::size_t in_one_piece) {
    return !memory_limit_.fits(bytes) || !can_allocate(in_one_piece);
  };
  Random random = Random::from_system();
  run_id_ = random.hex(40);
  const bool renamed = rename_commands(front_.commands, loaded.renamed_commands).has_value();
  SKEIN_ASSERT(renamed);
  replication_.name_commands(front_.commands);
  started_ = read_boot_clock();
  front_.facts.now = read_clocks();
  apply_limits();
  refresh_gates();
}

Daemon::~Daemon() = default;

namespace {

// For people who started it by hand, or want to see it; else in one line.
void introduce(const Settings& settings, std::string_view mode, Log& log) {
  const bool is_watched =
      settings.logfile.empty() && !settings.syslog_enabled && ::isatty(STDOUT_FILENO) == 1;
  if (!settings.always_show_logo && !is_watched) {
    log.notice(fmt::format("Running mode={}, port={}.", mode, settings.port));
    return;
  }
  log.notice(fmt::format("   .-~~~~-.     Skein {}, speaking as redis {}", SKEIN_VERSION, kRedisVersion));
  log.notice(fmt::format("  ( (@@@@) )    Running in {} mode", mode));
  log.notice(fmt::format("   `-____-'~.   Port: {}", settings.port));
  log.notice(fmt::format("             `~ PID: {}", ::getpid()));
}

}  // namespace

Result<void> Daemon::start() {
  const Settings& settings = config_.settings();
  begin_turn();
  settle_process();
  if (auto result = handle_signals(); !result) return result;
  if (auto result = front_.listen(); !result) return result;
  if (settings.cluster_enabled) {
    if (auto result = start_cluster(); !result) return result;
  }
  if (is_sentinel()) {
    if (auto result = start_sentinel(); !result) return result;
  }
  for (const auto& missing : front_.listeners.passed_over()) log_.warning("Warning: " + missing);
  const std::string_view mode = is_sentinel()              ? "sentinel"
                                : settings.cluster_enabled ? "cluster"
                                                           : "standalone";
  introduce(settings, mode, log_);
  cron_later();
  log_.notice("Server initialized");
  if (!process_.config_file.empty()) remove_unfinished_replacements(process_.config_file);
  remove_unfinished_dumps(settings.dir, settings.dbfilename);
  if (const DumpPlace place(snapshots_.path()); place.kind() == DumpPlace::Kind::kOwnLink)
    remove_unfinished_dumps(place.folder(), place.file().substr(place.folder().size()));
  if (!is_sentinel()) snapshots_.look_at_place();
  process_.startup_memory = allocated_bytes();  // with all tables, and no data yet
  return {};
}

void Daemon::become_ready() {
  const Settings& settings = config_.settings();
  if (settings.port != 0 && !settings.bind.empty()) log_.notice("Ready to accept connections");
  if (!settings.unixsocket.empty()) {
    log_.notice(fmt::format("The server is now ready to accept connections at {}", settings.unixsocket));
  }
  notify_supervisor(process_.supervised, "STATUS=Ready to accept connections\nREADY=1\n");
  if (on_ready) on_ready();
  hold_back_without_newest_data();
  is_ready_ = true;
  if (is_sentinel()) return;
  if (cluster_ == nullptr) {
    replication_.start();
  } else {
    follow_cluster_role();
  }
  serve_resigned();
}

Result<void> Daemon::start_cluster() {
  ClusterHooks hooks{
      .log =
          [this](EventLevel level, std::string_view text) {
            switch (level) {
              // Among these is what strangers on the bus port bring about.
              case EventLevel::kDebug:
              case EventLevel::kVerbose: log_.outsider(kBusDetails, log_level(level), text, kBusBurst); break;
              case EventLevel::kNotice: log_.notice(text); break;
              case EventLevel::kWarning: log_.warning(text); break;
            }
          },
      .log_outsider = [this](std::string_view cause, EventLevel level,
                             std::string_view text) { log_.outsider(cause, log_level(level), text); },
      .free_later = [this](std::vector<DetachedTables> tables) { free_later(std::move(tables)); },
      .changed = [this] { on_cluster_changed(); },
      .source_changed = [this] { follow_cluster_role(); },
      .data = [this] { return data_facts(); },
      .goes_on_after =
          [this](const DataPlace& place) {
            return replication_.offset() > place.offset &&
                   replication_.history().includes(place.history, place.offset);
          },
      .losing = [this](Slot slot) { replication_.tell_removal_of(slot); },
      .pause_writers = [this](MonoTime until) { hold_writers_for_takeover(until); },
      .resume_writers = [this] { hold_writers(kTakeover, false); },
      .handover_ended = [this](const HandoverEnded& outcome) { on_handover_ended(outcome); },
      .ask_to_take_over = [this](const AskToTakeOver& whom) { offer_place(whom); },
      .heard =
          [this](const MessageHeard& message) {
            message.to_shard ? front_.channels.publish_to_shard(message.channel, message.text)
                             : front_.channels.publish(message.channel, message.text);
          },
      .hears_key_events = [this] { return front_.channels.has_key_event_listeners(); }};
  auto runner = ClusterRunner::start(loop_, config_, keyspace_, jobs_, std::move(hooks));
  if (!runner) return runner.error();
  cluster_ = std::move(*runner);
  services_.cluster = &cluster_->node();
  services_.cluster_actions = cluster_.get();
  front_.facts.router = &cluster_->router();
  front_.facts.served_slots = cluster_->router().served_slots();
  refresh_gates();
  return {};
}

int Daemon::run() {
  begin_turn();
  load_data();
  loop_.run();
  leave_data();
  return exit_code_;
}

// The system takes a process's memory back at once. Freed key by key it took seconds for each GB, in which a
// supervisor waits and a successor cannot start. AddressSanitizer would take the data for lost: it does not
// find pointers that are packed.
void Daemon::leave_data() {
#ifndef SKEIN_SANITIZED
  static auto* const left = new std::vector<DetachedTables>;
  for (int i = 0; i < keyspace_.count(); ++i) left->push_back(keyspace_.db(i).detach_all());
#endif
}

// Clocks are read once a turn. What a command changes for others (a pause, a role) acts
// from the next turn on, or at once where its action says so.
void Daemon::begin_turn() {
  front_.facts.now = read_clocks();
  keyspace_.context().now = front_.facts.now.wall;
  keyspace_.context().caller = 0;
  judge_lease(front_.facts.now.mono);
  memory_limit_.hold();
}

void Daemon::end_turn() {
  if (cluster_ != nullptr) cluster_->carry_out_effects(false);
  replication_.on_end_of_turn();
  append_only_.on_end_of_turn();
  if (front_.tracking.has_news()) [[unlikely]]
    front_.tracking.tell_prefixes();
  offer_data();
  front_.wait_clock.follow();
  front_.serve_key_waits_later();
  if (!keyspace_.context().discarded.empty()) [[unlikely]]
    free_discarded();
}

Result<void> Daemon::apply_oom_score() {
  auto result = oom_score_.apply(config_.settings(),
                                 is_replica() ? OomScore::Role::kReplica : OomScore::Role::kPrimary);
  if (!result) log_.warning(result.error().message());
  return result;
}

void Daemon::warn_unless(const Result<void>& done) {
  if (!done) log_.warning(done.error().message());
}

void Daemon::on_forked(pid_t child, microseconds took) {
  front_.stats.events.add("fork", took, front_.facts.now.wall);
  warn_unless(oom_score_.apply_to_child(config_.settings(), child));
  const bool rewrites = snapshots_.persistence_facts().rewriting;
  warn_unless(run_on(rewrites ? config_->aof_rewrite_cpulist : config_->bgsave_cpulist, child));
}

void Daemon::refresh_gates() {
  const Settings& settings = config_.settings();
  std::uint32_t gates = 0;
  if (settings.enable_debug_command != Permit::kYes) gates |= gate::kDebug;
  front_.facts.debug_for_local = settings.enable_debug_command == Permit::kLocal;
  if (front_.pause() == PauseKind::kAll) gates |= gate::kPauseAll;
  if (front_.pause() == PauseKind::kWrite) gates |= gate::kPauseWrite;
  if (settings.cluster_enabled) gates |= gate::kCluster;
  if (loading_.shuts_gate()) gates |= gate::kLoading;
  front_.facts.file_trouble = append_only_.trouble();
  front_.facts.file_is_replaced = append_only_.is_being_replaced();
  if (snapshots_.refuses_writes() || !front_.facts.file_trouble.empty()) gates |= gate::kDisk;
  if (append_only_.hides_changes()) gates |= gate::kUnwritten;
  if (memory_limit_.refuses()) gates |= gate::kMemory;
  gates |= role_gates();
  if (is_replica()) migrations_.end_all();
  if (!keyspace_.context().flying.empty()) gates |= gate::kFlight;
  // While writers wait nothing may change, not even by time. And what is loaded was written when it had not
  // expired.
  keyspace_.context().delete_expired = !is_replica() && !loading_.shuts_gate() &&
                                       front_.pause() == PauseKind::kNone && (gates & gate::kPauseWrite) == 0;
  log_.set_role(is_sentinel() ? 'X' : is_replica() ? 'S' : 'M');
  (void)apply_oom_score();
  front_.facts.gates = gates;
  judge_lease(front_.facts.now.mono);
}

Result<void> Daemon::handle_signals() {
  const auto descriptor = catch_signals();
  if (!descriptor) return descriptor.error().within("signal handlers");
  signals_.assign(*descriptor);
  wait_for_signal();
  return {};
}

void Daemon::wait_for_signal() {
  signals_.async_read_some(asio::buffer(&signal_, 1), [this](const asio::error_code& error, std::size_t) {
    if (error) return;
    if (signal_ == SIGHUP) {
      reopen_log();
    } else {
      on_stop_signal(signal_);
    }
    wait_for_signal();
  });
}

void Daemon::on_stop_signal(int signal) {
  const std::string_view name = signal == SIGINT ? "SIGINT" : signal == SIGQUIT ? "SIGQUIT" : "SIGTERM";
  begin_turn();
  if (ending_.is_under_way() && signal != SIGINT) {
    log_.notice(fmt::format("Received {}: shutting down already", name));
  } else {
    log_.warning(fmt::format("Received {} scheduling shutdown...", name));
    const std::uint8_t how = signal == SIGINT ? config_->shutdown_on_sigint : config_->shutdown_on_sigterm;
    const ShutdownRequest request{.save = (how & kShutdownSave) != 0,
                                  .nosave = (how & kShutdownNosave) != 0,
                                  .now = (how & kShutdownNow) != 0 || ending_.is_under_way(),
                                  .force = (how & kShutdownForce) != 0};
    if (auto result = shut_down(request); !result) {
      log_.warning(fmt::format(
          "{} received but errors trying to shut down the server, check the logs for more information",
          name));
    }
  }
  if (stopping_) return;
  if (ending_.is_under_way()) {
    wait_to_stop();
  } else {
    serve_on();
  }
}

void Daemon::reopen_log() {
  if (auto result = log_.reopen(); !result) {
    log_.warning(result.error().message());
    return;
  }
  log_.notice("Received SIGHUP, log file opened again");
}

}  // namespace skein
