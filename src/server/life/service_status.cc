#include "service_status.h"

#include <utility>

#include <fmt/format.h>

#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/process/process.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/loading.h>

#include "departure.h"
#include "node/role.h"
#include "process_facts.h"

namespace skein {

std::string_view ServiceStatus::state() const {
  const Role& role = parts_.role;
  if (role.is_sentinel()) return "Ready: a Sentinel";
  if (parts_.loading.shuts_gate()) return "Waiting: data are being loaded";
  if (role.is_in_cluster() && role.cluster().node().state() != ClusterState::kOk)
    return "Waiting: the cluster does not serve, see CLUSTER DOCTOR";
  if (role.is_replica())
    return parts_.replication.is_link_up() ? "Ready: a replica, in sync" : "Waiting: a replica, not in sync";
  return parts_.replication.replicas_copying() == 0 ? "Ready: a primary"
                                                    : "Waiting: a primary, and a replica copies its data";
}

void ServiceStatus::refresh() {
  // The end has things of its own to say.
  if (parts_.process.supervised != "systemd" || parts_.departure.is_final ||
      parts_.departure.ending.is_under_way())
    return;
  const std::string_view now = state();
  if (std::exchange(told_, now) != now)
    notify_supervisor(parts_.process.supervised, fmt::format("STATUS={}{}\n", now, reload_));
}

void ServiceStatus::note_reload(const std::string& outcome) {
  reload_ = ". " + outcome.substr(0, outcome.find('\n'));
  told_ = {};
  refresh();
}

}  // namespace skein
