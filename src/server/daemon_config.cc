// Settings that act: what follows from CONFIG SET, and writing the configuration file.
#include "daemon.h"

#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/base/system_filter.h>
#include <skein/config/rewrite.h>
#include <skein/disk/safe_file.h>
#include <skein/server/process/cpu_list.h>
#include <skein/server/process/process.h>

#include "config_files.h"

namespace skein {

// Facts and limits that follow from settings and cost nothing to set again.
void Daemon::apply_limits() {
  const Settings& settings = config_.settings();
  front_.facts.ticks_per_micro = tick_clock_.per_micro();
  front_.apply_settings();
  judge_key_notices();
  KeyspaceContext& context = keyspace_.context();
  if (const bool lfu = counts_frequency(settings.maxmemory_policy); lfu != context.access.lfu) {
    context.access.lfu = lfu;
    context.access.lfu_changed = context.now;
  }
  context.access.lfu_log_factor = settings.lfu_log_factor;
  context.access.lfu_decay_minutes = settings.lfu_decay_time;
  apply_value_rules(context.values);
}

void Daemon::apply_value_rules(ValueRules& rules) const {
  const Settings& settings = config_.settings();
  rules.hash_entries = settings.hash_max_listpack_entries;
  rules.hash_value = settings.hash_max_listpack_value;
  rules.set_integers = settings.set_max_intset_entries;
  rules.zset_entries = settings.zset_max_listpack_entries;
  rules.zset_value = settings.zset_max_listpack_value;
  rules.stream_bytes = settings.stream_node_max_bytes;
  rules.stream_entries = settings.stream_node_max_entries;
  rules.hll_sparse_bytes = settings.hll_sparse_max_bytes;
  // Below zero it names a size in KiB, else it counts elements.
  constexpr std::size_t kLargest = 5;
  const int size = settings.list_max_listpack_size;
  const std::size_t step =
      size < 0 ? std::min(static_cast<std::size_t>(-static_cast<std::int64_t>(size)), kLargest) : 2;
  rules.list_bytes = std::size_t{2048} << step;
  rules.list_elements = size < 0 ? SIZE_MAX : static_cast<std::size_t>(std::max(size, 1));
  rules.list_plain_ends = static_cast<std::size_t>(settings.list_compress_depth);
}

// What a relative path means changes with it, so the files that stand under one go along: whoever hears that
// it is done may rewrite the configuration and start anew. The pid file and the socket stay where others look
// for them.
Result<void> Daemon::apply_directory() {
  if (::chdir(config_->dir.c_str()) != 0) return Error(std::strerror(errno));
  std::array<char, 4096> path;
  if (::getcwd(path.data(), path.size()) != nullptr) config_.found_directory(path.data());
  if (auto result = log_.follow_directory(); !result) return result;
  if (cluster_ != nullptr) return cluster_->follow_directory();
  return {};
}

void Daemon::warn_of_memory_limit() {
  const std::uint64_t limit = config_->maxmemory;
  const std::uint64_t used = allocated_bytes() - std::min(uncounted_memory(), allocated_bytes());
  if (limit == 0 || limit >= used) return;
  log_.warning(fmt::format(
      "WARNING: the new maxmemory value set via CONFIG SET ({}) is smaller than the current memory "
      "usage ({}): as maxmemory-policy is {}, {}.",
      limit, used, config_.text("maxmemory-policy").value_or(""),
      config_->maxmemory_policy == MaxmemoryPolicy::kNoEviction ? "writes are refused" : "keys are evicted"));
}

Result<void> Daemon::apply(const Directive& directive, const SettingsChange& change) {
  const Settings& settings = config_.settings();
  const std::string_view name = directive.name;
  if (name == "bind" || name == "port") {
    // Both act together, when the first of them is reached.
    const auto changed = change.changed();
    const auto first = std::find_if(changed.begin(), changed.end(), [](const Directive* d) {
      return d->name == "bind" || d->name == "port";
    });
    if (*first != &directive || front_.listen_anew(change.before())) return {};
    return Error(name == "bind" ? "Failed to bind to specified addresses."
                                : "Unable to listen on this port. Check server logs.");
  }
  if (name == "dir") {
    auto done = apply_directory();
    return done ? append_only_.apply_settings() : done;
  }
  if (name == "appendonly" || name == "appendfsync" || name == "aof-disable-auto-gc") {
    if (append_only_.apply_settings()) return {};
    return Error("Unable to turn on AOF. Check server logs.");
  }
  if (name == "loglevel") log_.set_level(settings.loglevel);
  if (name == "maxmemory") warn_of_memory_limit();
  if (name == "latency-tracking") front_.stats.set_latency_tracking(settings.latency_tracking);
  if (name == "maxclients") {
    const std::uint32_t room = raise_descriptor_limit(settings.maxclients).clients;
    if (room < settings.maxclients) {
      return Error(fmt::format(
          "The operating system is not able to handle the specified number of clients, try with {}", room));
    }
  }
  return apply_to_process(name);
}

// What of the process itself follows the configuration, once before anything else and then by `name`.
void Daemon::settle_process() {
  const Settings& settings = config_.settings();
  // Asking may fork, which is cheap while there is no data.
  for (const RiskyCall call : {RiskyCall::kCloseRange, RiskyCall::kIoRing}) (void)may_call(call);
  if (!settings.bgsave_cpulist.empty() || !settings.aof_rewrite_cpulist.empty())
    (void)may_call(RiskyCall::kChooseProcessors);
  if (settings.disable_thp) warn_unless(refuse_huge_pages());
  warn_unless(run_on(settings.server_cpulist));
  jobs_.submit([list = settings.bio_cpulist] { (void)run_on(list); });
  for (const std::string_view name : {"jemalloc-bg-thread", "watchdog-period"}) (void)apply_to_process(name);
}

Result<void> Daemon::apply_to_process(std::string_view name) {
  const Settings& settings = config_.settings();
  if ((name == "oom-score-adj" || name == "oom-score-adj-values") && !apply_oom_score())
    return Error("Failed to apply new oom_score_adj configuration, check server logs.");
  if (name == "crash-log-enabled" || name == "use-exit-on-panic")
    install_crash_reports(log_.descriptor(), settings);
  if (name == "jemalloc-bg-thread") give_back_in_background(settings.jemalloc_bg_thread);
  // Shorter than two rounds of the cron it would bark at a node that is well.
  if (name == "watchdog-period") {
    const milliseconds period = settings.watchdog_period;
    watchdog_.set(period.count() == 0 ? period : std::max(period, milliseconds{2000 / settings.hz}));
  }
  return {};
}

std::optional<ConfigActions::ApplyFailure> Daemon::apply_config(const SettingsChange& change) {
  for (const Directive* directive : change.changed()) {
    if (auto result = apply(*directive, change); !result)
      return ApplyFailure{directive, result.error().message()};
  }
  apply_limits();
  const auto changed = change.changed();
  const auto is_about_dump = [](const Directive* d) {
    return d->name == "dir" || d->name == "dbfilename" || d->name == "save";
  };
  if (std::any_of(changed.begin(), changed.end(), is_about_dump)) snapshots_.look_at_place();
  refresh_gates();
  if (cluster_ != nullptr) cluster_->apply_settings();
  replication_.apply_settings();
  memory_limit_.apply_settings(front_.dispatcher.runs_transaction());
  if (on_title_changed) on_title_changed(config_.settings());
  return std::nullopt;
}

Result<void> Daemon::rewrite_config(RewriteExtent extent) {
  auto file = LockedFile::open(process_.config_file);
  if (!file) return file.error();
  const auto old_text = file->read();
  RewrittenConfig rewritten;
  Result<void> result;
  if (!old_text) {
    result = old_text.error();
  } else {
    const NextStart next{.command_line = process_.command_line,
                         .standard_input = process_.standard_input,
                         .files = [this] {
                           return std::make_unique<ConfigFilesFrom>(process_.start_directory);
                         }};
    rewritten = skein::rewrite_config(*old_text, config_, next, extent);
    result = file->replace(rewritten.text);
  }
  if (!result) {
    log_.warning(fmt::format("CONFIG REWRITE failed: {}", result.error().message()));
    return result;
  }
  log_.notice("CONFIG REWRITE executed with success.");
  if (!rewritten.refusal.empty()) {
    log_.warning(
        fmt::format("With the configuration as it is now the next start will fail: {}", rewritten.refusal));
  }
  for (const std::string_view name : rewritten.lost) {
    log_.warning(
        fmt::format("A file that the command line includes will give '{}' another value at the next start",
                    name));
  }
  const auto& lost = rewritten.lost;
  const bool moves = std::find(lost.begin(), lost.end(), "dir") != lost.end();
  if (cluster_ != nullptr && !moves && rewritten.refusal.empty()) cluster_->on_config_rewritten();
  return result;
}

}  // namespace skein
