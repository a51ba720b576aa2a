#include "replica_wait.h"

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/server/clients/gates/gatekeeper.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>

#include "final_save.h"
#include "roles/role.h"
#include "settings/restart_check.h"

namespace skein {

void ReplicaWait::require_current_offset() { last_offset_ = parts_.replication.offset(); }

milliseconds ReplicaWait::timeout() const {
  return std::chrono::duration_cast<milliseconds>(as_timeout(parts_.settings.shutdown_timeout));
}

bool ReplicaWait::expects_replica(const ShutdownRequest& request) const {
  return parts_.role.cluster().node().shutdown.expects_replica(read_boot_clock(),
                                                               parts_.final_save.relies_on_rdb(request));
}

bool ReplicaWait::may_keep_role(const ShutdownRequest& request) const {
  return !request.failover && parts_.final_save.keeps_data(request) && parts_.restart.would_restart();
}

void ReplicaWait::pause_writes(bool on) { parts_.gatekeeper.pause_writes(GateCause::kShutdown, on); }

ShutdownReplicas ReplicaWait::replicas() const {
  return {parts_.replication.replication_facts().replicas, last_offset_, parts_.keyspace.total_keys() > 0};
}

void ReplicaWait::begin() {
  awaits_replacement_ = false;
  pause_writes(true);
  last_offset_ = parts_.replication.ask_for_last_acknowledgements();
  parts_.log.notice("Waiting for replicas before shutting down.");
  if (parts_.stopping.ending.has_expected_replica()) {
    parts_.log.notice(
        "No replica is in sync. Looking for a spare or a connecting replica to hand over to, within "
        "'shutdown-timeout'. SHUTDOWN NOW ends the wait, and loses any data that is not saved.");
    parts_.replication.replicas().hurry_full_syncs(true);
    parts_.role.cluster().node().shutdown.start_spare_search(read_clocks(),
                                                             parts_.final_save.relies_on_rdb(
                                                                 parts_.stopping.ending.request()));
    parts_.role.cluster().carry_out_effects(false);
  }
  const std::size_t without = replicas().count_unsynced();
  if (without == 0) return;
  parts_.replication.replicas().hurry_full_syncs(true);
  parts_.log.notice(fmt::format(
      "{} replicas have not completed a full sync. Syncing them now, before shutting down. "
      "'shutdown-timeout' bounds the wait, SHUTDOWN NOW ends it and loses any data that is not saved.",
      without));
}

// A stopping primary may wait minutes for a replacement replica, so it resumes writes until one connects.
// There are two exceptions. If a handover has failed, writes stay paused because the chosen replica may still
// win its election. If the node persists only to an RDB file, writes stay paused and the node saves now,
// because a supervisor may kill it during the wait.
void ReplicaWait::update() {
  const Ending& ending = parts_.stopping.ending;
  if (!ending.has_expected_replica() || parts_.stopping.is_final) return;
  const ShutdownReplicas current = replicas();
  const bool awaits = current.count_unsynced() == 0 && !current.any_can_catch_up() &&
                      parts_.role.cluster().node().shutdown.awaits_replacement(read_boot_clock());
  if (std::exchange(awaits_replacement_, awaits) == awaits) return;
  if (parts_.final_save.relies_on_rdb(ending.request())) {
    if (awaits) parts_.final_save.save_in_advance();
  } else if (!ending.has_tried_handover()) {
    pause_writes(!awaits);
    require_current_offset();
  }
}

void ReplicaWait::log_lagging_replicas() {
  const ShutdownReplicas current = replicas();
  if (current.all().empty()) return;
  const auto warnings = current.warnings();
  for (const std::string& line : warnings) parts_.log.warning(line);
  parts_.log.notice(fmt::format("{} of {} replicas are in sync when shutting down.",
                                current.all().size() - warnings.size(), current.all().size()));
}

void ReplicaWait::finish(const ShutdownRequest& request) {
  // Keep writes paused. After a failed handover, blocked writes would otherwise run after the final save, be
  // acknowledged, and be lost.
  pause_writes(true);
  if (!parts_.stopping.handed_over) log_lagging_replicas();
  if (!request.nosave) parts_.replication.leave_in_sync_set();
}

void ReplicaWait::cancel() {
  parts_.replication.replicas().hurry_full_syncs(false);
  pause_writes(false);
}

}  // namespace skein
