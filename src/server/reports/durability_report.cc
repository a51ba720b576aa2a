// Collects the state of persistence and replication for INFO and DOCTOR.

#include <fmt/format.h>

#include <skein/disk/writable.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/clients/gates/read_lease_gate.h>
#include <skein/server/clients/gates/sync_commit.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/dry_start.h>
#include <skein/server/replication/replication.h>

#include "reports.h"
#include "roles/role.h"

namespace skein {

void DurabilityReport::fill(InfoFacts& facts) const {
  facts.awaits_first_sync = (parts_.facts.gates & gate::kNoData) != 0;
  facts.sync = parts_.sync_commit.figures();
  if (facts.sync) parts_.read_lease.fill(*facts.sync);
}

void DurabilityReport::fill(NodeCondition& node) const {
  node.is_replica = parts_.role.is_replica();
  node.in_cluster = parts_.role.is_in_cluster();
  node.safeguards = safeguards_of(parts_.config.settings(), parts_.config->follows_group);
  node.folder = parts_.config->dir;
  const PersistenceFacts files = parts_.snapshots.persistence_facts();
  const AofStatus append_only = parts_.append_only.aof_status();
  node.aof_error = append_only.trouble;
  node.aof_unwritten_bytes = append_only.unwritten_acked;
  node.kept_copies = files.kept;
  node.kept_copies.insert(node.kept_copies.end(), append_only.kept.begin(), append_only.kept.end());
  node.last_snapshot_failed = !parts_.snapshots.last_error().empty();
  node.snapshot_shortage = files.shortage;
  node.large_snapshot = files.large_snapshot;
  node.refuses_for_snapshots = parts_.snapshots.refuses_writes();
  node.cluster_state_unsaved = parts_.role.is_on_bus() && !parts_.role.cluster().is_saved();
  if (parts_.loading.shuts_gate()) {
    const std::uint64_t total = std::max<std::uint64_t>(files.loading_total_bytes, 1);
    node.loading_percent = static_cast<int>(std::min(100 * files.loading_loaded_bytes / total, 100UL));
  }
  node.awaits_first_sync = (parts_.facts.gates & gate::kNoData) != 0;
  node.is_failing_over = parts_.replication.is_failing_over();
  fill_replication(node);
  const std::string errors = node.aof_error + node.kept_copy_error + parts_.snapshots.last_error() +
                             (node.lost_primary ? node.lost_primary->trouble : "") +
                             (node.cluster_state_unsaved ? parts_.role.cluster().save_error() : "");
  node.is_disk_full = mentions_full_disk(errors);
}

void DurabilityReport::fill_replication(NodeCondition& node) const {
  const Now now = parts_.facts.now;
  const ReplicationFacts facts = parts_.replication.replication_facts();
  node.replicas = facts.replicas.size();
  // If min-replicas-max-lag is off, every connected replica counts as in sync.
  node.replicas_in_sync = parts_.replication.replicas_in_sync(now).value_or(node.replicas);
  if (const PeerAge found = parts_.config->oldest_peer_found; found != PeerAge::kCurrent) {
    node.lowered_peer = {.version = std::string(name_of(found)),
                         .by = facts.oldest_peer_lowered_by,
                         .is_connected = parts_.facts.oldest_replica >= found};
  }
  const ModuleSet refused = parts_.facts.refused_modules() & parts_.config->builtin_modules;
  for (ModuleIndex module = 0; module < kBuiltinModules.size() && !facts.primary; ++module) {
    if (refused.has(module))
      node.lacked_module = {refused.values(), parts_.facts.replica_without_module[module]};
  }
  if (facts.refusal)
    node.refused_replica = {facts.refusal->replica, facts.refusal->reason, facts.refusal->cure};
  node.throttling_lag = parts_.sync_commit.throttling_lag();
  node.replicas_syncing = parts_.replication.replicas_syncing();
  if (!node.is_replica && !parts_.replication.has_enough_replicas(now))
    node.replicas_wanted = static_cast<std::uint64_t>(parts_.config->min_replicas_to_write);
  if (!node.is_replica || !facts.primary) return;
  node.lacking_writes = facts.primary->lacking_writes;
  node.stream_paused_for = facts.primary->paused_for;
  if (parts_.replication.is_link_up()) return;
  node.lost_primary = {.address = fmt::format("{}:{}", facts.primary->host, facts.primary->port),
                       .down_seconds = facts.primary->link_down_seconds,
                       .trouble = parts_.replication.sync_trouble(),
                       .is_copying = parts_.replication.is_awaiting_data(),
                       .refuses_reads = !parts_.config->replica_serve_stale_data,
                       .rejection = parts_.replication.link_rejection(),
                       .user = parts_.config->masteruser};
}

void DurabilityReport::reset_statistics() {
  parts_.snapshots.reset_statistics();
  parts_.replication.replicas().reset_statistics();
}

}  // namespace skein
