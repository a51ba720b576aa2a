#include "service_status.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/process/process.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/loading.h>

#include "process_info.h"
#include "roles/role.h"
#include "shutdown/final_save.h"
#include "shutdown/shutdown_state.h"

namespace skein {

namespace {

// Returns whether this replica's primary is reachable on the cluster bus. A primary can be serving clients
// even though the replication link is down, for example because of a firewall.
bool is_primary_up_on_bus(const ClusterNode* node) {
  if (node == nullptr || node->topology().self().primary.is_none()) return false;
  const Node& primary = node->topology().node(node->topology().self().primary);
  return !primary.is_suspected() && !primary.has_failed() &&
         std::ranges::any_of(node->views.links_view(read_clocks()),
                             [&](const LinkView& link) { return link.node == primary.id && link.connected; });
}

}  // namespace

Readiness ServiceStatus::readiness() const {
  const Replication& replication = parts_.replication;
  const ClusterNode* const node = parts_.role.is_in_cluster() ? &parts_.role.cluster().node() : nullptr;
  // The cron calls this at every tick, and a linked member of the in-sync set needs no details.
  const insync::Record* const record = node != nullptr ? node->sync.shard_record() : nullptr;
  const bool is_in_sync =
      record != nullptr && record->has(node->sync.sync_identity()) && replication.is_link_up();
  const SyncInfo sync =
      node != nullptr && parts_.role.is_replica() && !is_in_sync ? node->views.sync_info() : SyncInfo{};
  // A replica that was ready stays so while it reconnects for its shard's change of mode.
  const bool is_link_down = parts_.role.is_replica() && !replication.is_link_up() && !sync.is_switching;
  return decide_readiness(
      {.is_stopping = parts_.stopping.is_final || parts_.stopping.ending.is_under_way(),
       .is_loading = parts_.loading.shuts_gate(),
       .has_joined = node == nullptr || (node->has_joined() && !node->recovery.is_holding_back()),
       .lacks_settings = node != nullptr && node->shared_settings.is_behind_in_settings(),
       .is_link_down = is_link_down,
       .has_data = is_link_down && replication.has_replica_data(),
       .is_primary_down = is_link_down && replication.is_primary_down() && !is_primary_up_on_bus(node),
       .awaits_membership = sync.awaits_membership && !sync.is_switching && replication.is_link_up() &&
                            !replication.has_diverged()});
}

std::string_view ServiceStatus::state() const {
  switch (readiness()) {
    case Readiness::kLoading: return "Waiting: data are being loaded";
    case Readiness::kJoining: return "Waiting: joining the cluster, see CLUSTER DOCTOR";
    case Readiness::kSettings: return "Waiting: fetching the cluster-wide settings, see CLUSTER DOCTOR";
    case Readiness::kSyncing: return "Waiting: a replica, not in sync";
    case Readiness::kStopping: return "Waiting: shutting down";
    case Readiness::kReady: break;
  }
  const Role& role = parts_.role;
  if (role.is_sentinel()) return "Ready: a Sentinel";
  if (role.is_replica() && role.is_in_cluster() && role.cluster().node().views.sync_info().is_switching)
    return "Ready, but not safe to restart: a replica whose shard is changing its replication mode";
  if (role.is_replica() && !parts_.replication.is_link_up())
    return "Ready, but not safe to restart: a replica whose primary is down";
  if (role.is_in_cluster() && role.cluster().node().state() != ClusterState::kOk &&
      role.cluster().node().topology().node_count() > 1)
    return "Ready, but not safe to restart: the cluster is down, see CLUSTER DOCTOR";
  if (role.is_replica()) return "Ready: a replica, in sync";
  return parts_.replication.replicas_syncing() == 0
             ? "Ready: a primary"
             : "Ready, but not safe to restart: a primary with a full sync in progress";
}

void ServiceStatus::refresh() {
  // During a shutdown, the shutdown code sets the status line itself.
  if (parts_.process.supervised != "systemd" || parts_.stopping.is_final ||
      parts_.stopping.ending.is_under_way())
    return;
  // A failed final save replaces the status line with its error. Resend the normal line once the error is
  // resolved.
  if (parts_.final_save.take_recovery()) last_sent_ = {};
  const std::string_view now = state();
  if (std::exchange(last_sent_, now) != now)
    notify_supervisor(parts_.process.supervised, fmt::format("STATUS={}{}\n", now, reload_));
}

void ServiceStatus::note_reload(const std::string& outcome) {
  reload_ = ". " + outcome.substr(0, outcome.find('\n'));
  last_sent_ = {};
  refresh();
}

}  // namespace skein
