// Passes changed settings on to the components that keep a copy of them or derive state from them.
#include <cerrno>

#include <fmt/format.h>

#include <skein/server/process/cgroup.h>
#include <skein/server/replication/primary_calls.h>

#include "components.h"

namespace skein {

void Components::apply_limits() {
  const Settings& settings = config.settings();
  facts.ticks_per_micro = tick_clock.per_micro();
  // Converts a threshold to CPU ticks. A value that would overflow becomes UINT64_MAX, which no command
  // reaches.
  const auto ticks_of = [&](double micros) {
    const double ticks = micros * facts.ticks_per_micro;
    return ticks < 0x1p63 ? static_cast<std::uint64_t>(ticks) : UINT64_MAX;
  };
  const auto slow = settings.slowlog_log_slower_than.count();
  slowlog.set_limit(settings.slowlog_max_len);
  const milliseconds threshold{settings.latency_monitor_threshold};
  stats.events.set_threshold(threshold);
  const double micros = std::chrono::duration<double, std::micro>(threshold).count();
  const auto bytes_or_off = [](std::int64_t bytes) {
    return bytes < 0 ? TrafficStats::kOff : static_cast<std::uint64_t>(bytes);
  };
  stats.traffic.configure({.slow = slow < 0 ? TrafficStats::kOff : ticks_of(static_cast<double>(slow)),
                           .latency_event = threshold.count() == 0 ? TrafficStats::kOff : ticks_of(micros),
                           .large_request = bytes_or_off(settings.commandlog_request_larger_than),
                           .large_reply = bytes_or_off(settings.commandlog_reply_larger_than),
                           .counts_slots = settings.cluster_enabled &&
                                           (settings.counts_slot_cpu() || settings.counts_slot_traffic())});
  stats.traffic.large_requests.set_limit(settings.commandlog_large_request_max_len);
  stats.traffic.large_replies.set_limit(settings.commandlog_large_reply_max_len);
  acceptor.listeners().set_batch_sizes({.plain = settings.max_new_connections_per_cycle,
                                        .tls = settings.max_new_tls_connections_per_cycle,
                                        .tls_port = settings.tls_port});
  turns.net().on_read = nullptr;
  if (threshold.count() != 0 && settings.tls_port != 0) {
    turns.net().on_read = [this](nanoseconds took) {
      stats.events.add("tls-read", std::chrono::duration_cast<microseconds>(took), facts.now.wall);
    };
  }
  acceptor.listeners().set_keepalive(settings.tcp_keepalive);
  commands.enable_modules(settings.builtin_modules);
  key_notices.set(settings.notify_keyspace_events);
  tracking.set_limit(settings.tracking_table_max_keys);
  turns.memory().set_limit(client_memory_limit(settings));
  role_changes.route_key_notices();
  KeyspaceContext& context = keyspace.context();
  if (const bool lfu = counts_frequency(settings.maxmemory_policy); lfu != context.rules.access.lfu) {
    context.rules.access.lfu = lfu;
    context.rules.access.lfu_changed = context.now;
  }
  context.rules.access.lfu_log_factor = settings.lfu_log_factor;
  context.rules.access.lfu_decay_minutes = settings.lfu_decay_time;
  context.rules.removal = {.expired = settings.lazyfree_lazy_expire ? "UNLINK" : "DEL",
                           .evicted = settings.lazyfree_lazy_eviction ? "UNLINK" : "DEL"};
  apply_value_rules(settings, context.rules.values);
}

// The cron repeats this, because a running container can be resized.
void Components::read_container_limit() {
  errno = 0;
  const std::uint64_t limit = cgroup_memory_limit().value_or(0);
  // A lack of file descriptors must not lift the limit.
  if (errno == EMFILE || errno == ENFILE || limit == config->container_memory_limit) return;
  const bool could_diverge = may_diverge(config.settings());
  config.found_container_limit(limit);
  turns.outputs().update_default_limit();
  // The next event loop iteration enforces a new limit.
  if (!config->has_memory_limit()) memory_limit.apply_settings(false);
  if (!could_diverge && may_diverge(config.settings()) && role.is_replica()) {
    replication.apply_settings();
    if (role.is_on_bus()) role.cluster().tell_data();
  }
  if (config->is_limited_by_container() && !role.is_sentinel()) {
    log.notice(fmt::format("The container's memory limit is {} MiB, so the effective maxmemory is {} MiB",
                           limit >> 20, config->effective_maxmemory() >> 20));
  }
}

void Components::on_settings_applied(const SettingsChange& change) {
  apply_limits();
  if (change.asks_for(SettingAction::kEnterDirectory) || change.asks_for(SettingAction::kLookAtDump))
    snapshots.look_at_place();
  snapshot_owner->on_save_status_changed();
  refresh_gates();
  if (role.is_on_bus()) role.cluster().apply_settings();
  replication.apply_settings();
  replica_checks.check_again();
  discovery.update();
  // Notify the cluster state machine at once if this replica has become writable. Under synchronous
  // replication, the replica must leave the in-sync set before it accepts a client's write.
  if (role.is_on_bus() && replication.has_diverged()) role.cluster().tell_data();
  memory_limit.apply_settings(dispatcher.is_nesting());
  fingerprints.on_settings_changed();
  shared_applier.on_settings_changed(change);
  events.on_settings_changed(config.settings());
}

}  // namespace skein
