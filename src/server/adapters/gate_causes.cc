// Closes and opens the gates (checks that refuse or block commands) that depend on the role, the settings and
// the AOF status. This file also applies the side effects of the role and of pauses: whether expired keys are
// deleted, the role letter in the log, and the OOM score.
#include "components.h"

namespace skein {

namespace {

// Returns whether this replica would answer that its primary's keys do not exist. A file without keys does
// not count as data, because a replica that is stopped before its first sync saves one.
bool awaits_first_sync(const Role& role, const Replication& replication, Keyspace& keyspace) {
  if (!role.is_replica()) return false;
  if (!role.is_in_cluster()) return replication.has_never_had_link() && !replication.has_replica_data();
  if (replication.primary_silence() != milliseconds::max()) return false;
  if (keyspace.total_keys() == 0) return true;
  // A replica that has moved to another shard still has the keys of the previous one.
  const Topology& topology = role.cluster().node().topology();
  const NodeIndex primary = topology.self().primary;
  if (!keyspace.context().rules.cluster_mode || primary.is_none()) return false;
  bool has_keys = false;
  topology.slots_of(primary).for_each(
      [&](Slot slot) { has_keys = has_keys || keyspace.db(0).count_in_slot(slot) > 0; });
  return !has_keys;
}

}  // namespace

void Components::refresh_gates() {
  gates.set(GateCause::kDebugGuarded, !access.allows_everybody(Guarded::kDebug));
  facts.file_trouble = append_only.write_error();
  facts.file_is_replaced = append_only.is_being_replaced();
  gates.set(GateCause::kFileFails, !facts.file_trouble.empty());
  gates.set(GateCause::kFileLacksChanges, append_only.refuses_dirty_reads());
  seal.on_data_changed();
  group_gate.update();
  update_role_causes();
  if (role.is_replica()) migrations.end_all();
  // Keys must not expire while writes are paused. They must not expire during loading either, because the
  // commands being replayed ran while the keys were still alive. A restarted cluster primary expires nothing
  // until its recovery ends. Neither does a stopping primary that has handed over, because its replication
  // stream would then diverge from the new primary's.
  keyspace.context().rules.delete_expired =
      !role.is_replica() && replication.dataset().ids().may_expire_keys() && !stopping.handed_over &&
      !gates.holds(GateCause::kLoading) && !gates.shuts(gate::kPauseAll | gate::kPauseWrite);
  expiry.on_replica().set_role(role.is_replica(), !config->replica_read_only);
  log.set_role(role.letter());
  (void)tuning.apply_oom_score();
  lease.update_gate(facts.now.mono);
}

void Components::update_role_causes() {
  const bool replica = role.is_replica();
  const bool resigned = !replica && gatekeeper.is_resigned();
  const PrimaryAddress& primary = config->replicaof;
  const bool redirects = replica && !config->cluster_enabled && !primary.host.empty();
  facts.primary_address = redirects ? primary.host + ':' + std::to_string(primary.port) : "";
  gates.set(GateCause::kBeingPromoted, role.is_being_promoted());
  // Reply with LOADING while the restart guard suspects that this primary lost data in a restart. The node's
  // slots count as down, but cluster-allow-reads-when-down would still let clients read the incomplete
  // dataset.
  gates.set(GateCause::kHoldingBack, role.is_in_cluster() &&
                                         role.cluster().node().recovery.is_holding_back() &&
                                         config->cluster_allow_reads_when_down);
  gates.set(GateCause::kReadOnlyReplica, replica && config->replica_read_only);
  gates.set(GateCause::kPrimaryLost,
            replica && !config->replica_serve_stale_data && !replication.is_link_up());
  const bool lacks_data = role_changes.has_begun() && awaits_first_sync(role, replication, keyspace);
  if (lacks_data && !gates.holds(GateCause::kAwaitsFirstSync))
    log.notice("This replica has no data of its primary yet. Reads of keys get LOADING until it has synced");
  gates.set(GateCause::kAwaitsFirstSync, lacks_data);
  gates.set(GateCause::kResigned, resigned);
  gates.set(GateCause::kFewReplicas, !replica && !resigned && !replication.has_enough_replicas(facts.now));
}

}  // namespace skein
