#include "group_gate.h"

#include <utility>

#include <fmt/format.h>

#include <skein/command/table/spec.h>
#include <skein/config/settings.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gate_mask.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>

#include "role.h"

namespace skein {

namespace {

// Replication links follow their own rules. An operator whose SHUTDOWN or CLUSTER command changes the role
// must still get its reply.
bool is_application_client(const Session& session) {
  if (session.replica != nullptr || session.is_monitor || session.is_discovery()) return false;
  const Command* const last = session.last_command;
  return last == nullptr || !last->is(flag::kAdmin) ||
         (session.suspended == nullptr && last->spec->group != Group::kCluster);
}

bool has_asked_for_data(const Session& session) {
  return session.last_command != nullptr && (session.last_command->gates & gate::kGroup) != 0;
}

}  // namespace

ServingRole GroupGate::decide_role() const {
  if (parts_.settings.cluster_witness) return ServingRole::kWitness;
  if (parts_.role.is_replica()) return ServingRole::kReplica;
  if (!parts_.role.is_in_cluster()) return ServingRole::kPrimary;
  const ClusterNode& node = parts_.role.cluster().node();
  if (node.topology().self().slot_count == 0) return ServingRole::kWaiting;
  return node.state() == ClusterState::kOk && !node.sync.read_lease().refuses ? ServingRole::kPrimary
                                                                              : ServingRole::kFenced;
}

void GroupGate::update() {
  if (!parts_.settings.has_group_name()) return;
  // A running script has passed the gate, and its reply must wait for a commit as if the gate were still
  // open.
  if (parts_.gates.holds(GateCause::kLongCall)) return;
  const ServingRole role = decide_role();
  const ServingRole before = std::exchange(parts_.facts.group_role, role);
  const bool was_in_group = std::exchange(was_in_group_, parts_.role.is_in_cluster());
  if (role == before) return;
  parts_.gates.set(GateCause::kNotServingGroup,
                   role != ServingRole::kPrimary && role != ServingRole::kReplica);
  // A plain server keeps its clients after REPLICAOF, as Redis does.
  if (role == ServingRole::kPrimary || (!was_in_group && !was_in_group_)) return;
  // A waiting node has not claimed to be a primary, so clients that only watch it join can stay.
  const auto must_move = before == ServingRole::kWaiting ? has_asked_for_data : is_application_client;
  if (const std::size_t closed = parts_.turns.close_clients(must_move); closed > 0) {
    parts_.log.notice(fmt::format(
        "This node's role in its group has changed from {} to {}. Disconnected {} clients, so that they look "
        "for the primary again.",
        serving_role_name(before), serving_role_name(role), closed));
  }
}

bool GroupGate::is_serving_primary() const {
  const Role& role = parts_.role;
  if (role.is_sentinel() || decide_role() != ServingRole::kPrimary ||
      parts_.gates.shuts(gate::kLoading | gate::kReadOnly))
    return false;
  // A primary that has just been replaced lets commands wait for a moment before it refuses them.
  return !role.is_in_cluster() ||
         role.cluster().node().views.sync_info().state != SyncInfo::State::kNoPrimary;
}

}  // namespace skein
