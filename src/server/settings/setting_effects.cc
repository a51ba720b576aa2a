#include "setting_effects.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <clocale>
#include <cstring>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/memory.h>
#include <skein/config/edited_text.h>
#include <skein/config/user_lines.h>
#include <skein/disk/safe_file.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/process/process.h>
#include <skein/server/replication/replication.h>
#include <skein/session/access.h>
#include <skein/stats/command_stats.h>

#include <skein/server/config_files.h>
#include "keyspace/memory_limit.h"
#include "monitoring/http_server.h"
#include "ports/certificates.h"
#include "ports/client_acceptor.h"
#include "process_info.h"
#include "process_tuning.h"
#include "roles/role.h"

namespace skein {

void apply_value_rules(const EncodingSettings& settings, ValueRules& rules) {
  rules.hash_entries = settings.hash_max_listpack_entries;
  rules.hash_value = settings.hash_max_listpack_value;
  rules.set_integers = settings.set_max_intset_entries;
  rules.set_entries = settings.set_max_listpack_entries;
  rules.set_value = settings.set_max_listpack_value;
  rules.zset_entries = settings.zset_max_listpack_entries;
  rules.zset_value = settings.zset_max_listpack_value;
  rules.stream_bytes = settings.stream_node_max_bytes;
  rules.stream_entries = settings.stream_node_max_entries;
  rules.hll_sparse_bytes = settings.hll_sparse_max_bytes;
  // A negative list-max-listpack-size selects a size limit of 4 to 64 KiB. A positive one limits the number
  // of elements.
  constexpr std::size_t kLargest = 5;
  const int size = settings.list_max_listpack_size;
  const std::size_t step =
      size < 0 ? std::min(static_cast<std::size_t>(-static_cast<std::int64_t>(size)), kLargest) : 2;
  rules.list_bytes = std::size_t{2048} << step;
  rules.list_elements = size < 0 ? SIZE_MAX : static_cast<std::size_t>(std::max(size, 1));
  rules.list_compress_depth = static_cast<std::size_t>(settings.list_compress_depth);
}

// Changes the working directory to `dir`. A log file or cluster config file with a relative path switches to
// the new directory immediately, because the client may run CONFIG REWRITE and restart the server as soon as
// it gets the reply. The pid file and the Unix socket stay where other programs expect them.
Result<void> SettingEffects::apply_directory() {
  if (::chdir(parts_.config->dir.c_str()) != 0) return Error(std::strerror(errno));
  std::array<char, 4096> path;
  if (::getcwd(path.data(), path.size()) != nullptr) parts_.config.found_directory(path.data());
  if (auto result = parts_.log.follow_directory(); !result) return result;
  if (parts_.role.is_on_bus()) return parts_.role.cluster().follow_directory();
  return {};
}

void SettingEffects::warn_of_memory_limit() {
  const std::uint64_t limit = parts_.config->maxmemory;
  const std::uint64_t used = allocated_bytes() - std::min(parts_.memory_limit.uncounted(), allocated_bytes());
  if (limit == 0 || limit >= used) return;
  parts_.log.warning(fmt::format(
      "WARNING: the new maxmemory value set via CONFIG SET ({}) is smaller than the current memory "
      "usage ({}): as maxmemory-policy is {}, {}.",
      limit, used, parts_.config.text("maxmemory-policy").value_or(""),
      parts_.config->maxmemory_policy == MaxmemoryPolicy::kNoEviction ? "writes are refused"
                                                                      : "keys are evicted"));
}

// If one CONFIG SET changes both `bind` and ports, the listeners are reopened only once, for the first of
// those directives.
Result<void> SettingEffects::reopen_ports(const Directive& directive, const SettingsChange& change) {
  const auto changed = change.changed();
  const auto first = std::find_if(changed.begin(), changed.end(),
                                  [](const Directive* d) { return d->action == SettingAction::kListen; });
  if (*first != &directive || parts_.acceptor.reopen_ports(change.before())) return {};
  const bool is_port = directive.kind != ValueKind::kSpecial;
  return Error(is_port ? "Unable to listen on this port. Check server logs."
                       : "Failed to bind to specified addresses.");
}

Result<void> SettingEffects::apply_client_limit() {
  const std::uint32_t room =
      raise_descriptor_limit(parts_.config->maxclients, parts_.process.io_threads.descriptors()).clients;
  if (room >= parts_.config->maxclients) return {};
  return Error(
      fmt::format("The operating system is not able to handle the specified number of clients, try with {}",
                  room));
}

// Performs the side effect of one changed directive. The switch has no default case, so that the compiler
// reports an unhandled SettingAction.
Result<void> SettingEffects::apply(const Directive& directive, const SettingsChange& change) {
  switch (directive.action) {
    case SettingAction::kNone:
    case SettingAction::kCertificates:       // `apply_config` applies all TLS directives together.
    case SettingAction::kLookAtDump: break;  // The RDB path is checked once, after all directives.
    case SettingAction::kListen: return reopen_ports(directive, change);
    case SettingAction::kListenForHttp: return parts_.http.listen();
    case SettingAction::kEnterDirectory: {
      auto done = apply_directory();
      return done ? parts_.append_only.apply_settings() : done;
    }
    case SettingAction::kAppendOnly:
      if (!parts_.append_only.apply_settings()) return Error("Unable to turn on AOF. Check server logs.");
      break;
    case SettingAction::kLogLevel: parts_.log.apply(parts_.config.settings()); break;
    case SettingAction::kLocale:
      (void)std::setlocale(LC_COLLATE, parts_.config->locale_collate.c_str());
      break;
    case SettingAction::kMemoryLimit: warn_of_memory_limit(); break;
    case SettingAction::kLatencyTracking:
      parts_.stats.set_latency_tracking(parts_.config->latency_tracking);
      break;
    case SettingAction::kClientLimit: return apply_client_limit();
    case SettingAction::kOomScore:
      if (!parts_.tuning.apply_oom_score())
        return Error("Failed to apply new oom_score_adj configuration, check server logs.");
      break;
    case SettingAction::kCrashReports: parts_.tuning.apply_crash_reports(); break;
    case SettingAction::kAllocatorThread: parts_.tuning.apply_allocator_thread(); break;
    case SettingAction::kOldestPeer: return parts_.replication.replicas().judge_oldest_peer();
    case SettingAction::kWatchdog: parts_.tuning.apply_watchdog(); break;
    case SettingAction::kSyncReplication:
      if (parts_.config->sync_replication == SyncMode::kYes && !parts_.config->is_on_bus())
        return Error(std::string(kSyncNeedsCluster));
      break;
    case SettingAction::kBusSecret:
      if (parts_.role.is_on_bus()) return parts_.role.cluster().read_secrets();
      break;
  }
  return {};
}

ConfigActions::ApplyFailure SettingEffects::refuse_certificates(const SettingsChange& change,
                                                                const std::string& why) {
  parts_.log.warning("Failed to configure TLS: " + why);
  const auto changed = change.changed();
  const auto first =
      std::ranges::find_if(changed, [](const Directive* row) { return row->name.starts_with("tls-"); });
  return ApplyFailure{first != changed.end() ? *first : &directive("tls-port"),
                      fmt::format("Unable to update TLS configuration. Check server logs. ({})", why)};
}

void SettingEffects::reload_secrets() {
  parts_.certificates.on_hangup();
  if (!parts_.role.is_on_bus() || parts_.config->cluster_secret_file.empty()) return;
  if (auto read = parts_.role.cluster().read_secrets(); !read)
    return parts_.log.warning("Could not reload cluster-secret-file, so the previous secrets stay in use: " +
                              read.error().message());
  parts_.role.cluster().apply_settings();
}

std::optional<ConfigActions::ApplyFailure> SettingEffects::apply_config(const SettingsChange& change) {
  // New certificates are loaded first but activated last, because a rollback could not reload the old ones if
  // their files are gone.
  const bool is_rollback = std::exchange(has_failed_, true);
  const bool toggles_tls = parts_.config->uses_tls() != (parts_.certificates.context() != nullptr);
  std::optional<Certificates::Loaded> certificates;
  if (!is_rollback && (toggles_tls || change.asks_for(SettingAction::kCertificates))) {
    auto found = parts_.certificates.prepare();
    if (!found) return refuse_certificates(change, found.error().message());
    certificates = std::move(*found);
  }
  has_failed_ = !is_rollback;
  for (const Directive* directive : change.changed()) {
    if (auto result = apply(*directive, change); !result)
      return ApplyFailure{directive, result.error().message()};
  }
  has_failed_ = false;
  if (certificates) parts_.certificates.use(std::move(*certificates));
  on_applied_(change);
  return std::nullopt;
}

Result<std::string> SettingEffects::read_user_file() {
  return DiskConfigFiles().read(parts_.config->aclfile);
}

Result<void> SettingEffects::write_user_file(std::string_view text) {
  return write_whole_file(parts_.config->aclfile, text);
}

std::string SettingEffects::with_users(std::string_view text) const {
  std::string bare = without_user_lines(text);
  if (!parts_.config->aclfile.empty()) return bare;
  const ProcessInfo& process = parts_.process;
  ConfigFilesFrom files(process.start_directory);
  const auto next = load_config(bare, process.command_line, process.standard_input, files);
  return rewrite_user_lines(text, parts_.access.users().present(),
                            next ? next->user_lines : std::vector<UserLine>{}, parts_.config->requirepass);
}

void SettingEffects::log_edits(const RewritePlan& plan) {
  for (const PendingEdit& edit : plan.pending)
    parts_.log.notice(
        fmt::format("CONFIG REWRITE kept the edit of '{}', which needs a restart", edit.row->name));
  if (const std::string warning = moved_data_warning(plan.pending, parts_.config); !warning.empty())
    parts_.log.warning(warning);
  if (plan.overwritten.empty()) return;
  parts_.log.warning(fmt::format(
      "CONFIG REWRITE replaced edits in the file with the running values: {}. To restore them, edit the "
      "file again and run CONFIG RELOAD",
      fmt::join(plan.overwritten, ", ")));
}

Result<void> SettingEffects::rewrite_config(RewriteExtent extent) {
  auto file = LockedFile::open(parts_.process.config_file);
  if (!file) return file.error();
  auto old_text = file->read();
  if (old_text) old_text = normalize_text(std::move(*old_text));
  const auto on_disk = load_files();
  const RewritePlan plan = plan_rewrite(as_read_, on_disk ? &*on_disk : nullptr, parts_.config);
  // If the config file has a new `aclfile` value that awaits a restart, do not write the running ACL users.
  // The next start must get its users from the files as the operator edited them.
  const bool writes_users = plan.to_write->aclfile == parts_.config->aclfile;
  RewrittenConfig rewritten;
  Result<void> result;
  if (!old_text) {
    result = old_text.error();
  } else {
    const NextStart next{.command_line = parts_.process.command_line,
                         .standard_input = parts_.process.standard_input,
                         .files = [this] {
                           return std::make_unique<ConfigFilesFrom>(parts_.process.start_directory);
                         }};
    rewritten = skein::rewrite_config(*old_text, plan.to_write, next, extent);
    result = file->replace_whole(writes_users ? with_users(rewritten.text) : rewritten.text);
  }
  if (!result) {
    parts_.log.warning(fmt::format("CONFIG REWRITE failed: {}", result.error().message()));
    return result;
  }
  parts_.log.notice("CONFIG REWRITE executed with success.");
  log_edits(plan);
  if (auto loaded = load_files()) {
    record_rewrite(as_read_, std::move(*loaded), plan.pending);
    if (writes_users && parts_.config->aclfile.empty()) parts_.access.users().note_lines_written();
  }
  if (!writes_users && parts_.access.users().have_changed()) {
    parts_.log.warning(
        "CONFIG REWRITE did not save the changed users, because an edit of 'aclfile' needs a restart. Copy "
        "them from ACL LIST to the file that the next start reads");
  } else if (!parts_.config->aclfile.empty() && parts_.access.users().have_changed()) {
    parts_.log.warning(fmt::format(
        "CONFIG REWRITE did not save the changes to users or requirepass, because users are loaded from {}. Run ACL SAVE to keep them after a restart",
        parts_.config->aclfile));
  }
  if (!rewritten.refusal.empty()) {
    parts_.log.warning(fmt::format("The rewritten configuration is invalid, and the next start will fail: {}",
                                   rewritten.refusal));
  }
  for (const std::string_view name : rewritten.lost) {
    parts_.log.warning(fmt::format(
        "A file included from the command line will give '{}' another value at the next start. Edit that file to keep the current value",
        name));
  }
  const auto& lost = rewritten.lost;
  const bool moves =
      plan.to_write->dir != parts_.config->dir || std::find(lost.begin(), lost.end(), "dir") != lost.end();
  if (parts_.role.is_on_bus() && !moves && rewritten.refusal.empty())
    parts_.role.cluster().on_config_rewritten();
  if (parts_.role.is_on_bus() && parts_.role.cluster().node().group.last_group_primary() &&
      std::ranges::count(lost, "replicaof") == 0) {
    parts_.role.cluster().node().group.forget_last_group_primary();
    parts_.role.cluster().node().commands.save_config(parts_.facts.now);
    parts_.role.cluster().carry_out_command();
  }
  return result;
}

}  // namespace skein
