#include "role_changes.h"

#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/pubsub/keyspace_notifier.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gatekeeper.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/snapshots/loading.h>

#include "role.h"
#include "shutdown/shutdown_state.h"
#include "startup/slots_with_keys.h"
#include "startup/sync_file.h"

namespace skein {

void RoleChanges::begin() {
  if (parts_.role.is_in_cluster() && !parts_.role.is_replica()) parts_.sync_file.on_promoted();
  guard_against_data_loss();
  has_begun_ = true;
  if (parts_.role.is_sentinel()) return;
  parts_.role.is_in_cluster() ? follow_cluster() : parts_.replication.start();
  if (parts_.role.is_in_cluster()) parts_.replication.follow_id_grant();
  apply_write_fence();
}

// Starts the restart guard, which checks whether this cluster primary has restarted empty or with older data
// than its replicas. The guard keeps the replicas from resyncing from such a primary and losing their data.
void RoleChanges::guard_against_data_loss() {
  if (!parts_.role.is_in_cluster()) return;
  const auto& loaded = parts_.replication.dataset().loaded_position();
  parts_.role.cluster().node().on_data(parts_.role.cluster().data_facts(), read_clocks());
  if (parts_.keyspace.total_keys() == 0 && !(loaded && VersionedId::decode(loaded->id))) {
    parts_.role.cluster().node().recovery.hold_back_without_data(read_clocks());
  } else {
    // A file without an offset, such as a standalone server's dump, counts as the start of a new stream.
    const auto end = loaded.value_or(History::Former{parts_.replication.dataset().history().id, {}});
    parts_.role.cluster().node().recovery.compare_data({end.id, end.until}, read_clocks());
  }
  // A primary that need not wait for other nodes has chosen its generation. Save it before the first client
  // can write.
  parts_.role.cluster().carry_out_effects(true);
}

void RoleChanges::follow_cluster() {
  if (!parts_.role.is_in_cluster() || !has_begun_) return;
  is_deferred_ = parts_.loading.is_loading();
  if (is_deferred_) return;
  // A node that is handing over for a shutdown does not start replicating from the new primary.
  if (parts_.stopping.handed_over || parts_.stopping.is_handing_over()) return;
  if (const auto& source = parts_.role.cluster().replication_source()) {
    (void)parts_.replication.follow(source->ip, source->port);
  } else if (parts_.replication.follows_primary()) {
    parts_.replication.stop_following();
    parts_.turns.resume_later(SuspendReason::kPaused);
    // This node has just been promoted. An interrupted slot migration may have left it with keys in slots
    // that it does not own. Mark those slots as importing, so that the operator can find the keys.
    asio::post(parts_.loop, [this] {
      if (!parts_.stopping.is_final)
        (void)claim_slots_with_keys(parts_.role.cluster(), parts_.keyspace, parts_.facts.now, parts_.log);
    });
  }
  if (!parts_.role.is_replica() && !parts_.replication.follows_primary()) parts_.sync_file.on_promoted();
}

bool RoleChanges::follow_group_state() {
  if (!parts_.role.is_on_bus()) return false;
  const GroupState state = parts_.role.cluster().node().group.group_state();
  const auto before = std::exchange(group_state_, state);
  if (before == state) return false;
  parts_.role.set_in_cluster(!is_standalone(state));
  if (!parts_.config->has_group_name()) return true;
  parts_.config.found_group(!is_standalone(state));
  parts_.replication.expect_reconnects();
  if (!before && !parts_.config->replicaof.host.empty() &&
      (!is_standalone(state) || parts_.config->cluster_witness))
    parts_.log.notice(
        "Ignoring 'replicaof', because the replica group chooses this node's role. CONFIG REWRITE removes the line.");
  // A waiting node keeps the setting, because it may become a standalone server again.
  if (parts_.config->cluster_witness ||
      (state == GroupState::kMember && !parts_.replication.follows_primary()))
    parts_.config.found_primary({});
  if (!is_standalone(state)) {
    if (parts_.sentinels.write_fence().refuses_until()) withdraw_resignation();
    follow_cluster();
  } else if (!before || !is_standalone(*before)) {
    resume_standalone_role(before == GroupState::kMember);
  }
  return true;
}

void RoleChanges::resume_standalone_role(bool was_member) {
  PrimaryAddress primary = was_member ? PrimaryAddress{} : parts_.config->replicaof;
  if (const auto& last = parts_.role.cluster().node().group.last_group_primary();
      last && !parts_.config->cluster_witness) {
    primary = {last->host, last->port};
    if (!was_member && primary != parts_.config->replicaof) {
      parts_.log.notice(
          "Starting in the role that this server had when its group was dissolved, which differs from 'replicaof'. "
          "CONFIG REWRITE makes it permanent, and REPLICAOF changes it.");
    }
  }
  parts_.config.found_primary(primary);
  if (has_begun_) parts_.replication.leave_cluster(primary);
}

void RoleChanges::on_loading_changed() {
  parts_.gatekeeper.set(GateCause::kLoading, parts_.loading.shuts_gate());
  if (parts_.loading.is_loading() || !std::exchange(is_deferred_, false)) return;
  asio::post(parts_.loop, [this] {
    if (!parts_.stopping.is_final) follow_cluster();
  });
}

void RoleChanges::route_key_notices() {
  const bool is_shared =
      parts_.config->notify_cluster_wide && parts_.config->cluster_enabled && parts_.role.is_in_cluster();
  parts_.key_notices.set_forwarder(is_shared && !parts_.role.is_replica() ? &parts_.role.cluster() : nullptr);
  parts_.key_notices.set_silent(is_shared && parts_.role.cluster().is_told_by_primary());
}

void RoleChanges::apply_write_fence() {
  WriteFence& write_fence = parts_.sentinels.write_fence();
  if (!write_fence.is_armed()) return;
  if (parts_.role.is_replica() || parts_.role.is_in_cluster()) return withdraw_resignation();
  write_fence.take_effect(read_boot_clock());
  parts_.gatekeeper.set_resigned(true);
  parts_.log.warning(fmt::format(
      "This server recently asked a Sentinel for a failover and may have been replaced. It refuses writes until a Sentinel assigns its role, for {} "
      "seconds at most. Run REPLICAOF NO ONE to accept writes now; they are lost if it has been replaced.",
      WriteFence::kRefusesFor.count()));
}

void RoleChanges::update_write_fence() {
  WriteFence& write_fence = parts_.sentinels.write_fence();
  if (!write_fence.refuses_until() || parts_.stopping.ending.is_under_way()) return;
  if (parts_.role.is_replica()) return withdraw_resignation();
  std::vector<sentinel::Address> replicas;
  for (const auto& replica : parts_.replication.replication_facts().replicas)
    replicas.push_back({replica.ip, {}, replica.port});
  const MonoTime now = parts_.facts.now.mono;
  if (write_fence.is_over(replicas, parts_.sentinels.watchers().recent(now), now)) end_resignation();
}

void RoleChanges::withdraw_resignation() {
  parts_.sentinels.write_fence().disarm();
  parts_.gatekeeper.set_resigned(false);
}

void RoleChanges::end_resignation() {
  if (!parts_.sentinels.write_fence().refuses_until()) return;
  withdraw_resignation();
  parts_.log.notice("This server remains a primary and accepts writes again.");
}

}  // namespace skein
