// Registers the periodic work of each component with the cron, in the order in which it must run.
#include <skein/server/process/orphans.h>

#include "components.h"

namespace skein {

void Components::add_periodic_tasks() {
  using enum Cron::When;
  cron.add(kAlways, [this](MonoTime) { tuning.feed_watchdog(); });
  cron.add(kAlways, [this](MonoTime) { status.publish_readiness(); });
  cron.add(kAlways, [this](MonoTime) { discovery.update(); });
  cron.add(kAlways, [this](MonoTime now) {
    history.sample(now);
    if (cluster != nullptr && config->metrics_port != 0) history.watch_roles(cluster->node().topology());
    dashboard.drop_idle_connections(now);
  });

  cron.add(kDuringScript, [this](MonoTime now) { replication.keep_alive(now); });
  cron.add(kDuringScript, [this](MonoTime now) { append_only.flush_if_due(now); });
  cron.add(kDuringScript, [this](MonoTime now) { turns.check_limits(now); });

  cron.add(kEverySecond, [this](MonoTime) { read_container_limit(); });
  cron.add(kEverySecond, [this](MonoTime) { tick_clock.refine(); });
  // Recompute the slow log and latency thresholds, because they are stored in CPU ticks and the previous task
  // has recalibrated the tick rate.
  cron.add(kEverySecond, [this](MonoTime) { apply_limits(); });
  cron.add(kEverySecond, [this](MonoTime) { log.log_suppressed(); });
  cron.add(kEverySecond, [this](MonoTime now) { certificates.on_cron(now); });
  cron.add(kEverySecond, [this](MonoTime now) { restart_check.update(now); });
  cron.add(kEverySecond, [this](MonoTime) {
    if (cluster != nullptr) cluster->node().announce_fault(find_announced(examine(actions->condition())));
  });
  cron.add(kEverySecond, [this](MonoTime) {
    reap_orphans([this](pid_t child) {
      return debug_forks.is_child(child) || (sentinel != nullptr && sentinel->runs_script(child));
    });
  });

  cron.add(kEveryTick, [this](MonoTime now) { network_report.sample(stats.total_calls(), now); });
  cron.add(kEveryTick, [this](MonoTime) { keyspace_report.sample(); });
  cron.add(kEveryTick, [this](MonoTime) { turns.outputs().update_default_limit(); });
  cron.add(kEveryTick, [this](MonoTime now) { turns.check_limits(now); });
  cron.add(kEveryTick, [this](MonoTime) { tracking.trim_table(); });
  cron.add(kEveryTick, [this](MonoTime) { waiting.keys().wake_polled(); });
  cron.add(kEveryTick, [this](MonoTime now) {
    if (HotKeys* const hot = stats.traffic.hot_keys(); hot != nullptr && hot->is_due(now))
      stats.traffic.stop_hot_keys(now, cpu_time_of(actions->info_facts()));
  });
  cron.add(kEveryTick, [this](MonoTime) { expiry.sweep(cron.hz()); });
  cron.add(kEveryTick, [this](MonoTime now) { defrag.on_cron(now); });
  cron.add(kEveryTick, [this](MonoTime now) { loaded_keys.on_cron(now); });
  cron.add(kEveryTick, [this](MonoTime) { loaded_files.on_cron(); });
  cron.add(kEverySecond, [this](MonoTime) { copy_space.update(); });
  cron.add(kEveryTick, [this](MonoTime now) { snapshots.on_cron(now); });
  cron.add(kEveryTick, [this](MonoTime) { replication.on_cron(facts.now); });
  cron.add(kEveryTick, [this](MonoTime now) { append_only.on_cron(now); });
  cron.add(kEveryTick, [this](MonoTime) { crash_recovery.on_cron(); });
  cron.add(kEveryTick, [this](MonoTime) { fingerprints.update(); });
  cron.add(kEveryTick, [this](MonoTime) { shared_applier.update(); });
  cron.add(kEveryTick, [this](MonoTime) { retired_settings.update(); });
  cron.add(kEveryTick, [this](MonoTime) { open_node_guard.update(); });
  cron.add(kEveryTick, [this](MonoTime) { replica_checks.update(); });
  cron.add(kEveryTick, [this](MonoTime) { shutdown.update(); });
  cron.add(kEveryTick, [this](MonoTime) { role_changes.update_write_fence(); });
  cron.add(kEveryTick, [this](MonoTime) {
    if (waiting.has(SuspendReason::kNoLease) || waiting.has(SuspendReason::kEpoch)) lease.update_clients();
    if (waiting.has(SuspendReason::kSeeds)) turns.resume_later(SuspendReason::kSeeds);
    if (waiting.has(SuspendReason::kPeerHello)) turns.resume_later(SuspendReason::kPeerHello);
  });
  // Update the gates (the checks that refuse or block commands) and the systemd status last, because both
  // depend on state that the tasks above change.
  cron.add(kEveryTick, [this](MonoTime) { refresh_gates(); });
  cron.add(kEveryTick, [this](MonoTime) { status.refresh(); });
}

}  // namespace skein
