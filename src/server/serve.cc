#include <skein/server/serve.h>

#include <unistd.h>
#include <array>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/compat.h>
#include <skein/base/memory.h>
#include <skein/base/memory_growth.h>
#include <skein/config/parse.h>
#include <skein/config/title.h>
#include <skein/server/config_files.h>
#include <skein/server/dry_start.h>
#include <skein/server/log/log.h>
#include <skein/server/process/background.h>
#include <skein/server/process/pid_file.h>
#include <skein/server/process/process.h>
#include <skein/server/process/system_checks.h>

#include "daemon.h"

namespace skein {

namespace {

std::string title_of(const Settings& settings, const ProcessInfo& process) {
  TitleFacts facts;
  facts.title = process.program;
  const std::string address = settings.bind.empty() ? "*" : settings.bind.front();
  facts.listen_addr =
      settings.main_port() != 0 ? fmt::format("{}:{}", address, settings.main_port()) : settings.unixsocket;
  facts.server_mode = process.command_line.sentinel ? "[sentinel]"
                      : settings.cluster_enabled    ? "[cluster]"
                                                    : "";
  facts.port = std::to_string(settings.port);
  facts.tls_port = std::to_string(settings.tls_port);
  facts.unixsocket = settings.unixsocket;
  facts.config_file = process.config_file;
  return expand_title(settings.proc_title_template, facts).value_or(process.program);
}

void announce(Log& log, const BuildInfo& build, const LoadedConfig& loaded, bool configured) {
  log.warning("oO0OoO0OoO0Oo Skein is starting oO0OoO0OoO0Oo");
  log.warning(fmt::format(
      "Skein version={} (compatible with Redis {}), bits=64, commit={}, modified={}, pid={}, just started",
      SKEIN_VERSION, loaded.config->compat().version, build.commit, build.modified ? 1 : 0, getpid()));
  if (configured) {
    log.warning("Configuration loaded");
  } else {
    log.warning(
        "Warning: no config file specified, using the default config. In order to specify a config file use "
        "skein-server /path/to/skein.conf");
  }
  for (const auto& notice : loaded.notices)
    log.notice(fmt::format("{}: {}", notice.origin.str(), notice.text));
  for (const auto& warning : loaded.warnings)
    log.warning(fmt::format("{}: {}", warning.origin.str(), warning.text));
}

// Everything the words of the command line lead to. Enters the directory of `dir`.
Result<LoadedConfig> load(const ProcessInfo& process) {
  DiskConfigFiles files;
  auto loaded = load_config(process.command_line, process.standard_input, files);
  if (loaded) {
    if (auto sound = check_with_commands(*loaded, process.command_line); !sound) loaded = sound.error();
  }
  if (!loaded) {
    return Error(fmt::format("\n*** FATAL CONFIG FILE ERROR (Skein {}, Redis {}) ***\n{}", SKEIN_VERSION,
                             kDefaultCompat.version, loaded.error().message()));
  }
  loaded->config.found_directory(files.directory());
  loaded->as_read = loaded->config;
  return loaded;
}

// Daemons have one whether or not they are told its path. None is told, and not fatal.
std::optional<PidFile> write_pid_file(const Settings& settings, bool background, Log& log) {
  const std::string path = settings.pidfile.empty() && background ? "/var/run/redis.pid" : settings.pidfile;
  if (path.empty()) return std::nullopt;
  auto file = PidFile::write(path);
  if (file) return std::move(*file);
  log.warning(fmt::format("Can't write the pid file '{}': {}", path, file.error().message()));
  return std::nullopt;
}

Result<void> make_room_for_clients(Config& config, const IoThreadPlan& threads, Log& log) {
  const std::uint32_t wanted = config->maxclients;
  // Where there are enough, links of the cluster bus take none of theirs.
  constexpr std::uint32_t kForLinks = 256;
  const bool more = config->is_on_bus() && wanted < UINT32_MAX - kForLinks;
  const DescriptorRoom room = raise_descriptor_limit(wanted + (more ? kForLinks : 0), threads.descriptors());
  if (room.clients >= wanted) return {};
  if (room.clients == 0) {
    return Error(fmt::format(
        "Your current 'ulimit -n' of {} is not enough for the server to start. Please increase your "
        "open file limit to at least {}. Exiting.",
        room.granted, room.wanted));
  }
  log.warning(fmt::format(
      "maxclients {} needs {} file descriptors, and the operating system gives {} ({}). maxclients has "
      "been reduced to {}. If you need more, increase 'ulimit -n'.",
      wanted, room.wanted, room.granted, room.error, room.clients));
  return config.set("maxclients", std::to_string(room.clients));
}

void tell_what_is_missing(Log& log, const Settings& settings, std::string_view supervised) {
  if (settings.supervised == Supervised::kSystemd && supervised == "no") {
    log.warning(
        "systemd supervision requested, but NOTIFY_SOCKET not found: the supervisor will not be notified when the server is ready");
  }
  if (settings.supervised == Supervised::kUpstart && supervised == "no") {
    log.warning(
        "upstart supervision requested, but UPSTART_JOB not found: the supervisor will not be notified when the server is ready");
  }
  for (const auto& warning : start_warnings(read_system_facts(), settings))
    log.warning("WARNING: " + warning);
  for (const auto& warning : machine_warnings(settings)) log.warning("WARNING: " + warning);
}

// The title of the process, and the process that waits for its start.
class Outside final : public ProcessEvents {
 public:
  Outside(const ProcessInfo& process, Starter& starter, bool is_titled)
      : process_(process), starter_(starter), is_titled_(is_titled) {}

  void on_settings_changed(const Settings& settings) override {
    const auto shown =
        std::tie(settings.proc_title_template, settings.bind, settings.port, settings.tls_port);
    if (!is_titled_ || shown == shown_) return;
    shown_ = shown;
    set_title(title_of(settings, process_));
  }
  void on_ready() override { starter_.tell_ready(); }
  void on_startup_failed(std::string_view why) override {
    starter_.tell_failure(why);
    // The journal keeps the cause, while each automatic restart clears the status line.
    if (process_.supervised == "systemd") std::fputs(fmt::format("{}\n", why).c_str(), stderr);
    notify_supervisor(process_.supervised, fmt::format("STATUS={}\n", why.substr(0, why.find('\n'))));
  }

 private:
  const ProcessInfo& process_;
  Starter& starter_;
  bool is_titled_;
  std::tuple<std::string, std::vector<std::string>, int, int>
      shown_;  // The changeable settings in the title.
};

// The last steps before it serves: whatever fails is told to the log and to whoever waits for the start.
int run_daemon(LoadedConfig loaded, ProcessInfo process, bool background, Starter starter, Log& log) {
  process.io_threads = plan_io_threads(loaded.config.settings());
  const bool titled = loaded.config->set_proc_title;
  Outside outside(process, starter, titled);
  const auto give_up = [&](const Error& error) {
    log.warning(error.message());
    outside.on_startup_failed(error.message());
    return 1;
  };
  if (auto room = make_room_for_clients(loaded.config, process.io_threads, log); !room)
    return give_up(room.error());
  if (!process.command_line.sentinel) tell_what_is_missing(log, loaded.config.settings(), process.supervised);
  if (titled) set_title(title_of(loaded.config.settings(), process));
  const Settings at_start = loaded.config.settings();
  Daemon daemon(std::move(loaded), process, outside, log);
  if (auto result = daemon.start(); !result) return give_up(result.error());
  // Not before the ports are ours: a second server must not touch the first one's file.
  auto pid_file = write_pid_file(at_start, background, log);
  const int code = daemon.run();
  if (!daemon.is_stuck()) return code;
  pid_file.reset();
  std::_Exit(code);
}

std::string executable_path() {
  std::array<char, 4096> path;
  const ssize_t size = ::readlink("/proc/self/exe", path.data(), path.size());
  return size > 0 ? std::string(path.data(), static_cast<std::size_t>(size)) : "";
}

}  // namespace

Result<int> serve(const std::string& program, const BuildInfo& build, CommandLine command_line,
                  std::optional<std::string> standard_input) {
  ProcessInfo process;
  process.build = build;
  process.program = program;
  process.executable = executable_path();
  process.standard_input = std::move(standard_input);
  // Before `dir` changes what a relative path means.
  process.start_directory = DiskConfigFiles().directory();
  if (!command_line.config_file.empty()) {
    const bool absolute = command_line.config_file[0] == '/';
    process.config_file =
        absolute ? command_line.config_file : process.start_directory + "/" + command_line.config_file;
  }
  process.command_line = std::move(command_line);
  auto loaded = load(process);
  if (!loaded) return loaded.error();
  Config& config = loaded->config;

  process.supervised = detect_supervisor(config->supervised);
  const bool background = config->daemonize && process.supervised == "no";
  if (background) close_inherited_descriptors();
  (void)std::setlocale(LC_COLLATE, config->locale_collate.c_str());
  // An error that stops the start is told while somebody can see it.
  Log log;
  if (auto result = log.open(config.settings()); !result) {
    // A warning may explain the failure, for example one about curly quotes around the path.
    for (const auto& warning : loaded->warnings)
      fmt::print(stderr, "{}: {}\n", warning.origin.str(), warning.text);
    return result.error();
  }
  Starter starter;
  if (background) {
    auto daemonized = daemonize();
    if (!daemonized) return daemonized.error();
    starter = std::move(*daemonized);
  }
  count_this_thread();
  enable_heap_prefaulting();
  const bool configured =
      !process.config_file.empty() || process.standard_input || !process.command_line.options.empty();
  announce(log, build, *loaded, configured);
  name_build(fmt::format("{} (commit {}{}, {}, build {})", SKEIN_VERSION, build.commit,
                         build.modified ? "+" : "", build.time, build_id(build)));
  install_crash_reports(log.descriptor(), config.settings());
  install_out_of_memory();
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGCHLD, SIG_DFL);  // ignored, as some starters leave it, how a child ended would be lost
  return run_daemon(std::move(*loaded), process, background, std::move(starter), log);
}

}  // namespace skein
