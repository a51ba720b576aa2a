#include <skein/server/dry_start.h>

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include <skein/acl/declarations.h>
#include <skein/acl/rules.h>
#include <skein/base/host_text.h>
#include <skein/command/table/command.h>
#include <skein/commands/renaming.h>
#include <skein/commands/table.h>
#include <skein/config/command_line.h>
#include <skein/disk/writable.h>
#include <skein/net/listeners.h>
#include <skein/server/cluster/start_check.h>
#include <skein/server/config_files.h>
#include <skein/server/process/system_checks.h>
#include <skein/server/replication/primary_calls.h>
#include <skein/server/sentinel/config_lines.h>
#include <skein/tls/context.h>

#include "ports/certificates.h"
#include "ports/listen_settings.h"

namespace skein {

namespace {

Result<void> check_client_listeners(const Settings& settings) {
  auto checked = check_listen_settings(settings);
  if (checked) checked = Listeners::check_tcp(settings.bind, settings.port);
  if (checked) checked = Listeners::check_tcp(settings.bind, settings.tls_port);
  if (checked) checked = Listeners::check_tcp(settings.bind, settings.group_discovery_port);
  if (checked) checked = Listeners::check_tcp(settings.metrics_bind, settings.metrics_port);
  if (!checked || settings.unixsocket.empty()) return checked;
  if (auto usable = Listeners::check_unix(settings.unixsocket); !usable) return usable;
  checked = check_creatable(settings.unixsocket);
  return checked ? checked : checked.error().within("unixsocket " + settings.unixsocket);
}

Safeguards::Storage storage_of(const Settings& settings) {
  using enum Safeguards::Storage;
  if (settings.cluster_witness) return kWitness;
  if (!settings.appendonly) return settings.save.empty() ? kNone : kSnapshots;
  if (settings.appendfsync == AppendFsync::kNo || settings.no_appendfsync_on_rewrite) return kAofWithoutFsync;
  return settings.appendfsync == AppendFsync::kAlways ? kAofAlways : kAofEverySecond;
}

// Returns the seed that has this machine's address and this node's port, if `bind` excludes every such seed.
const ServerAddress* find_excluded_seed(const Settings& settings) {
  const auto is_bound = [&](const ServerAddress& seed) {
    return std::ranges::any_of(settings.bind, [&](std::string_view address) {
      if (address.starts_with('-')) address.remove_prefix(1);
      // A name in `bind` may stand for any address.
      return address == seed.host || address == "0.0.0.0" || address == "::" ||
             (!is_ip_address(address) && address != "localhost");
    });
  };
  const ServerAddress* excluded = nullptr;
  for (const ServerAddress& seed : settings.cluster_seeds) {
    if (seed.port != settings.main_port() || !is_ip_address(seed.host)) continue;
    if (is_bound(seed)) return nullptr;
    if (!is_loopback_ip(seed.host) && Listeners::check_tcp({seed.host}, seed.port)) excluded = &seed;
  }
  return excluded;
}

}  // namespace

std::vector<std::string> machine_warnings(const Settings& settings) {
  std::vector<std::string> warnings = maxmemory_warnings(read_system_facts(), settings);
  if (!settings.is_on_bus()) return warnings;
  if (const ServerAddress* const seed = find_excluded_seed(settings)) {
    warnings.push_back(
        fmt::format("the seed {}:{} is this node, but bind excludes that address. Add it to bind", seed->host,
                    seed->port));
  } else if (is_bound_away_from_seeds(settings)) {
    warnings.emplace_back(
        "bind lists only loopback addresses, so the nodes of cluster-seeds cannot reach this one");
  }
  return warnings;
}

Safeguards safeguards_of(const Settings& settings, bool is_in_group) {
  if (!settings.cluster_enabled && !is_in_group) return {.storage = storage_of(settings)};
  return {.kind = settings.cluster_enabled ? Safeguards::Kind::kCluster : Safeguards::Kind::kGroup,
          .storage = storage_of(settings),
          .is_synchronous = settings.sync_replication == SyncMode::kYes,
          .is_automatic = settings.sync_replication == SyncMode::kAuto,
          .prevents_sync = may_diverge(settings) && !settings.cluster_replica_no_failover,
          .needs_replica = settings.min_sync_replicas > 0,
          .replicas_vote = settings.cluster_quorum == ClusterQuorum::kNodes,
          .is_cache = settings.cluster_replace_by_hostname};
}

Result<void> check_aof_directory(const Settings& settings) {
  std::error_code unseen;
  if (!settings.appendonly || std::filesystem::is_directory(settings.appenddirname, unseen)) return {};
  const auto made = std::filesystem::exists(settings.appenddirname, unseen)
                        ? Error("Not a directory")
                        : check_creatable(settings.appenddirname);
  return made ? made : made.error().within("appenddirname " + settings.appenddirname);
}

std::span<const CommandSpec* const> commands_of(const CommandLine& command_line) {
  return command_line.sentinel ? all_sentinel_specs() : all_command_specs();
}

Result<void> check_with_commands(LoadedConfig& loaded, const CommandLine& command_line) {
  CommandTable commands(commands_of(command_line));
  const auto warnings = rename_commands(commands, loaded.renamed_commands);
  if (!warnings) return warnings.error();
  loaded.warnings.insert(loaded.warnings.end(), warnings->begin(), warnings->end());
  const auto users = users_at_start(loaded, commands);
  if (!users) return users.error();
  const Origin origin{loaded.user_lines.empty() ? loaded.config->aclfile : "user"};
  for (std::string& text : describe_overlapping_rules(users->users, commands))
    loaded.warnings.push_back({origin, std::move(text)});
  return {};
}

Result<void> dry_start(const LoadedConfig& loaded, const CommandLine& command_line,
                       const std::string& start_directory) {
  const Settings& settings = loaded.config.settings();
  if (auto entered = DiskConfigFiles().enter_directory(settings.dir); !entered)
    return entered.error().within(settings.dir);
  return dry_start_here(loaded, command_line, start_directory);
}

Result<void> dry_start_here(const LoadedConfig& loaded, const CommandLine& command_line,
                            const std::string& start_directory) {
  const Settings& settings = loaded.config.settings();
  if (!settings.logfile.empty()) {
    if (auto writable = check_writable(settings.logfile); !writable)
      return writable.error().within("logfile " + settings.logfile);
  }
  if (settings.uses_tls()) {
    const Certificates::Loaded found = Certificates::read_files(tls_options(settings), {});
    if (found.context == nullptr) return Error(found.error);
  }
  auto checked = check_client_listeners(settings);
  if (checked && settings.is_on_bus()) checked = check_cluster_start(settings);
  if (checked && command_line.sentinel) {
    if (command_line.config_file.empty()) return Error("Sentinel needs config file on disk to save state");
    checked = check_sentinel_start(loaded, std::filesystem::path(start_directory) / command_line.config_file);
  }
  return checked ? check_aof_directory(settings) : checked;
}

Result<std::shared_ptr<const TlsContext>> read_client_certificates(const Settings& settings,
                                                                   const TlsTrust& trust) {
  return TlsContext::make_client(tls_options(settings), trust);
}

}  // namespace skein
