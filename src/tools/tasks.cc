#include <skein/tools/tasks.h>

#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/server/config_files.h>
#include <skein/server/dry_start.h>

#include "backup/backup.h"
#include "backup/restore.h"
#include "blocking_client.h"
#include "check/config_check.h"
#include "check/takeover_check.h"
#include "copy/copy.h"
#include "resize/resize.h"

namespace skein {

namespace {

// A closed standard stream is reopened, because a socket would otherwise get its number, and the messages.
void prepare_streams() {
  std::signal(SIGPIPE, SIG_IGN);
  for (int descriptor = STDIN_FILENO; descriptor <= STDERR_FILENO; ++descriptor) {
    if (::fcntl(descriptor, F_GETFD) < 0) static_cast<void>(::open("/dev/null", O_RDWR));
  }
}

// `here` is the directory in which the program was started; the checks change the working directory.
CheckedConfig check_on_disk(const CommandLine& command_line, const std::optional<std::string>& standard_input,
                            const std::string& here) {
  // Skip the startup checks of this machine if --check-takeover has no configuration file, because it is then
  // unknown how and where Skein will be started.
  const bool describes_start =
      command_line.task == CommandLine::Task::kCheckConfig || !command_line.config_file.empty();
  return check_config(
      command_line, standard_input, [&] { return std::make_unique<ConfigFilesFrom>(here); },
      [&](const LoadedConfig& loaded) {
        return describes_start ? dry_start(loaded, command_line, here) : Result<void>{};
      });
}

std::vector<std::string> warnings_of(const CheckedConfig& checked) {
  std::vector<std::string> lines;
  if (!checked.loaded) return lines;
  for (const ConfigNotice& warning : checked.loaded->warnings)
    lines.push_back(warning.origin.str() + ": " + warning.text);
  return lines;
}

Result<TakeoverReport> ask_server(const CommandLine& command_line, const LoadedConfig& loaded) {
  const auto target = parse_login(command_line.checked_server, loaded, command_line.verify);
  if (!target) return target.error();
  BlockingClient server;
  if (auto connected = server.connect(*target, target->address); !connected) return connected.error();
  return check_takeover([&](const std::vector<AskedWords>& requests) { return server.ask(requests); },
                        !command_line.config_file.empty());
}

std::string describe_configured_survival(const Settings& settings) {
  const Safeguards safeguards = safeguards_of(settings, settings.has_group_name());
  const int needed = std::max(safeguards.is_synchronous ? settings.min_sync_replicas : 0,
                              settings.min_replicas_max_lag.count() > 0 ? settings.min_replicas_to_write : 0);
  // Only a cluster that forms from seeds has its number of replicas in the file.
  if (settings.cluster_enabled && !settings.cluster_seeds.empty() && settings.cluster_replicas <= needed)
    return describe_survival(safeguards, {settings.cluster_replicas == 0 ? HostLoss::kNoCopy
                                                                         : HostLoss::kTooFewReplicas});
  std::string text = describe_survival(safeguards);
  if (needed > 0)
    text +=
        fmt::format(" To survive the loss of a host, each primary needs at least {} replicas.", needed + 1);
  if (settings.has_group_name() && settings.cluster_seeds.empty())
    text += " Without cluster-seeds, this node is a standalone server until it has joined a group.";
  if (settings.cluster_replica_no_failover || (!settings.cluster_enabled && settings.replica_priority == 0))
    text += " A failover needs another node, because this file forbids the promotion of this one.";
  return text;
}

// The target's settings and password must never be used for the source.
Result<Login> read_source_login(const CopyOptions& options, const VerifyOptions& verify) {
  DiskConfigFiles files;
  const std::string here = files.directory();
  CommandLine command_line;
  command_line.config_file = options.source_config;
  const auto loaded = load_config(command_line, std::nullopt, files);
  auto login = loaded ? parse_login(options.source, *loaded, verify, LoginKind::kCopySource) : loaded.error();
  if (auto returned = files.enter_directory(here); !returned) return returned.error().within(here);
  return login;
}

// Returns the options of a copy whose source may name a database in its URL.
Result<CopyOptions> select_url_database(CopyOptions options, const Login& source) {
  if (!source.database) return options;
  if (!options.source_dbs.empty() && options.source_dbs != std::set{*source.database})
    return Error("the source's URL and --source-db name different databases");
  options.source_dbs = {*source.database};
  return options;
}

}  // namespace

int run_config_check(const CommandLine& command_line, const std::optional<std::string>& standard_input) {
  const CheckedConfig checked = check_on_disk(command_line, standard_input, DiskConfigFiles().directory());
  for (const std::string& warning : warnings_of(checked)) fmt::print(stderr, "warning: {}\n", warning);
  for (const std::string& fault : checked.faults) fmt::print(stderr, "{}\n", fault);
  if (!checked.faults.empty()) return 1;
  if (command_line.sentinel) return 0;
  const Settings& settings = checked.loaded->config.settings();
  for (const std::string& warning : machine_warnings(settings)) fmt::print(stderr, "warning: {}\n", warning);
  fmt::print("{}\n", describe_configured_survival(settings));
  return 0;
}

int run_takeover_check(const CommandLine& command_line, const std::optional<std::string>& standard_input) {
  prepare_streams();
  const std::string here = DiskConfigFiles().directory();
  CheckedConfig checked = check_on_disk(command_line, standard_input, here);
  Result<TakeoverReport> found =
      Error("the configuration cannot be loaded, and it may require TLS for the password");
  const auto url = parse_server_url(command_line.checked_server);
  const bool is_url = command_line.checked_server.contains("://");
  if (checked.loaded || is_url || std::getenv("REDISCLI_AUTH") == nullptr)
    found = ask_server(command_line, checked.loaded ? *checked.loaded : LoadedConfig());
  if (!found) {
    for (const std::string& fault : checked.faults) fmt::print(stderr, "{}\n", fault);
    const bool wants_password = found.error().message().find("NOAUTH") != std::string::npos;
    std::string name = without_credentials(command_line.checked_server);
    if (is_url) name = url ? url->address.text() : "The server";
    fmt::print(stderr, "{} cannot be checked: {}{}\n", name, found.error().message(),
               wants_password
                   ? ". Pass its configuration file, or set REDISCLI_AUTH and give the user as user@host:port"
                   : "");
    return 2;
  }
  if (found->is_sentinel) {
    CommandLine of_sentinel = command_line;
    of_sentinel.sentinel = true;
    checked = check_on_disk(of_sentinel, standard_input, here);
  }
  found->obstacles.insert(found->obstacles.end(), checked.faults.begin(), checked.faults.end());
  for (std::string& warning : warnings_of(checked)) found->notes.push_back(std::move(warning));
  if (command_line.config_file.empty() && !found->config_file.empty())
    found->unchecked.push_back(
        fmt::format("its configuration file: run this check on its host, with {} after the address",
                    quote(found->config_file)));
  fmt::print("{}", found->text());
  return found->exit_code();
}

int run_backup_task(const CommandLine& command_line, const std::optional<std::string>& standard_input) {
  prepare_streams();
  // Make the path absolute now, because loading the configuration changes the working directory.
  const std::filesystem::path path =
      std::filesystem::path(DiskConfigFiles().directory()) / command_line.backup_path;
  const bool is_backup = command_line.task == CommandLine::Task::kBackup;
  Completeness completeness(command_line.allow_incomplete);
  const auto outcome = [&]() -> Result<void> {
    DiskConfigFiles files;
    const auto loaded = load_config(command_line, standard_input, files);
    if (!loaded) return loaded.error();
    const auto login = parse_login(command_line.checked_server, *loaded, command_line.verify);
    if (!login) return login.error();
    if (is_backup) return back_up(*login, path, completeness);
    const auto slots =
        command_line.restored_slots ? parse_slot_ranges(*command_line.restored_slots) : backup::every_slot();
    if (!slots || slots->empty())
      return Error("--slots needs ranges between 0 and 16383, such as 0-5460,6000");
    return restore(*login, path,
                   {*loaded, command_line.before_last_flush, completeness, read_wall_clock(), *slots});
  }();
  if (outcome && completeness.is_complete()) return 0;
  if (outcome) {
    fmt::print(stderr, "The {} is incomplete. See the warnings above\n", is_backup ? "backup" : "restore");
    return 2;
  }
  const std::string& why = outcome.error().message();
  fmt::print(stderr, "The {} failed: {}{}\n", is_backup ? "backup" : "restore", why,
             why.find("NOAUTH") == std::string::npos
                 ? ""
                 : " Set REDISCLI_AUTH, or pass a configuration file after the path");
  if (why.find("rdb-skip-unsupported") != std::string::npos)
    fmt::print(
        stderr,
        "--restore ignores rdb-skip-unsupported. Start a standalone server with that setting on a copy of the files, and use --backup on it\n");
  return 1;
}

int run_copy_task(const CommandLine& command_line, const std::optional<std::string>& standard_input) {
  prepare_streams();
  Completeness completeness(command_line.allow_incomplete);
  const auto outcome = [&]() -> Result<void> {
    const auto source = read_source_login(command_line.copy, command_line.verify);
    if (!source) return source.error().within("the source");
    DiskConfigFiles files;
    const auto loaded = load_config(command_line, standard_input, files);
    if (!loaded)
      return loaded.error().within("an option is unknown, or the target's configuration is invalid");
    const auto target = parse_login(command_line.checked_server, *loaded, command_line.verify);
    if (!target) return target.error().within("the target");
    const auto options = select_url_database(command_line.copy, *source);
    if (!options) return options.error();
    return copy_live(*source, *target, *options, seconds(command_line.stall_seconds), completeness);
  }();
  if (outcome && completeness.is_complete()) return 0;
  if (outcome) {
    fmt::print(stderr, "The copy has finished, but some keys have lost details. See the warnings above\n");
    return 2;
  }
  fmt::print(stderr, "The copy {}: {}\n", command_line.copy.is_dry_run ? "would fail" : "failed",
             outcome.error().message());
  if (mentions(outcome.error(), "NOAUTH"))
    fmt::print(stderr,
               "Put the source's password in SKEIN_SOURCE_PASSWORD, and the target's in REDISCLI_AUTH\n");
  return 1;
}

int run_resize_task(const CommandLine& command_line, const std::optional<std::string>& standard_input) {
  prepare_streams();
  DiskConfigFiles files;
  const auto loaded = load_config(command_line, standard_input, files);
  const Result<void> outcome = loaded ? resize_cluster(command_line, *loaded) : loaded.error();
  if (!outcome) fmt::print(stderr, "The resize failed: {}\n", outcome.error().message());
  return outcome ? 0 : 1;
}

}  // namespace skein
