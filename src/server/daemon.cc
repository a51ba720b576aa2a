#include "daemon.h"

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/compat.h>
#include <skein/base/memory.h>
#include <skein/disk/leftovers.h>
#include <skein/net/io_threads.h>
#include <skein/server/dry_start.h>
#include <skein/server/process/process.h>

namespace skein {

namespace {

// For people who started it by hand, or want to see it; else in one line.
void introduce(const Settings& settings, std::string_view mode, Log& log) {
  const bool is_watched =
      settings.logfile.empty() && !settings.syslog_enabled && ::isatty(STDOUT_FILENO) == 1;
  if (!settings.always_show_logo && !is_watched) {
    log.notice(fmt::format("Running mode={}, port={}.", mode, settings.main_port()));
    return;
  }
  log.notice(fmt::format("   .-~~~~-.     Skein {}, compatible with Redis {}", SKEIN_VERSION,
                         settings.compat().version));
  log.notice(fmt::format("  ( (@@@@) )    Running in {} mode", mode));
  log.notice(fmt::format("   `-____-'~.   Port: {}", settings.main_port()));
  log.notice(fmt::format("             `~ PID: {}", ::getpid()));
}

// The system takes a process's memory back at once. Freed key by key it takes seconds for each GB, in which a
// supervisor waits and a successor cannot start. AddressSanitizer would take the data for lost: it does not
// find pointers that are packed.
void leave_data([[maybe_unused]] Keyspace& keyspace) {
#ifndef SKEIN_SANITIZED
  static auto* const left = new std::vector<DetachedTables>;
  for (int i = 0; i < keyspace.count(); ++i) left->push_back(keyspace.db(i).detach_all());
#endif
}

}  // namespace

Daemon::Daemon(LoadedConfig loaded, const ProcessInfo& process, ProcessEvents& events, Log& log)
    : node_(std::move(loaded), process, events, log, commands_of(process.command_line)),
      signals_({node_.loop, node_.config, log, node_.turn, node_.shutdown, node_.stopping,
                node_.settings_effects, node_.role, node_.status}) {}

Result<void> Daemon::start() {
  const Settings& settings = node_.config.settings();
  const bool is_sentinel = node_.role.is_sentinel();
  node_.turn.begin();
  node_.tuning.start();
  node_.read_container_limit();
  Result<void> started = signals_.start();
  if (started) {
    started = node_.certificates.load();
    if (!started) return started.error().within("Failed to configure TLS");
  }
  if (started) started = node_.settings_record.apply_file();
  if (started) started = node_.shared_applier.status();
  if (started && !is_sentinel &&
      node_.append_only.recover_enabled_state(node_.loaded_files.has_older_release_run()))
    started = node_.config.set("appendonly", "yes");
  if (started) started = node_.acceptor.listen();
  if (started) started = node_.http.listen();
  if (started && settings.is_on_bus()) started = node_.add_cluster_member();
  if (started && is_sentinel) started = node_.add_sentinel();
  if (!started) return started;
  for (const auto& missing : node_.acceptor.listeners().passed_over())
    node_.log.warning("Warning: " + missing);
  introduce(settings,
            is_sentinel                ? "sentinel"
            : settings.cluster_enabled ? "cluster"
                                       : "standalone",
            node_.log);
  if (const auto created = node_.status.create_readiness_file(); !created)
    node_.log.notice("Cannot publish readiness, so skein-healthcheck will fail: " +
                     created.error().message());
  const IoThreadPlan& threads = node_.process.io_threads;
  if (const std::string notice = threads.describe(); !notice.empty()) node_.log.notice(notice);
  if (threads.workers() > 0) {
    node_.turns.start_io_threads(threads.workers(), threads.ring_bytes);
    if (const auto& all = node_.turns.io_threads()->start_result(); !all)
      node_.log.warning("Running with fewer I/O threads than configured: " + all.error().message());
  }
  node_.cron.start();
  node_.log.notice("Server initialized");
  if (!node_.process.config_file.empty()) remove_unfinished_replacements(node_.process.config_file);
  node_.loader.prepare();
  node_.process.startup_memory = allocated_bytes();  // with all tables, and no data yet
  return {};
}

int Daemon::run() {
  node_.turn.begin();
  node_.loader.load([this](const Result<void>& loaded) {
    if (!loaded) return give_up(loaded.error().message());
    node_.crash_recovery.begin([this] { become_ready(); });
  });
  node_.loop.run();
  leave_data(node_.keyspace);
  return exit_code_;
}

void Daemon::become_ready() {
  const Settings& settings = node_.config.settings();
  if (settings.main_port() != 0 && !settings.bind.empty()) node_.log.notice("Ready to accept connections");
  if (!settings.unixsocket.empty())
    node_.log.notice(fmt::format("The server is now ready to accept connections at {}", settings.unixsocket));
  notify_supervisor(node_.process.supervised, "STATUS=Ready to accept connections\nREADY=1\n");
  node_.events.on_ready();
  node_.role_changes.begin();
  node_.status.refresh();
}

void Daemon::give_up(std::string_view why) {
  node_.log.warning(why);
  node_.events.on_startup_failed(why);
  exit_code_ = 1;
  node_.stop_serving();
}

}  // namespace skein
