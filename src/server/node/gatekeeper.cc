#include "gatekeeper.h"

#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/migrations/migrations.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>

#include "active_expiry.h"
#include "front.h"
#include "lease_watch.h"
#include "memory_limit.h"
#include "process_tuning.h"
#include "role.h"

namespace skein {

void Gatekeeper::refresh() {
  GateMask& gates = parts_.front.gates;
  gates.set(GateCause::kDebugGuarded, !parts_.front.access.allows_everybody(Guarded::kDebug));
  gates.set(GateCause::kAllPaused, parts_.front.pause() == PauseKind::kAll);
  gates.set(GateCause::kWritesPaused, parts_.front.pause() == PauseKind::kWrite);
  gates.set(GateCause::kInCluster, parts_.config->cluster_enabled);
  judge_storage();
  judge_role();
  if (parts_.role.is_replica()) parts_.migrations.end_all();
  // While writers wait nothing may change, not even by time. And a key that is loaded was written when it had
  // not expired.
  parts_.keyspace.context().rules.delete_expired = !parts_.role.is_replica() &&
                                                   !parts_.loading.shuts_gate() &&
                                                   !gates.shuts(gate::kPauseAll | gate::kPauseWrite);
  parts_.expiry.on_replica().set_role(parts_.role.is_replica(), !parts_.config->replica_read_only);
  parts_.log.set_role(parts_.role.letter());
  (void)parts_.tuning.apply_oom_score();
  parts_.lease.judge(parts_.front.facts.now.mono);
}

void Gatekeeper::judge_storage() {
  GateMask& gates = parts_.front.gates;
  parts_.front.facts.file_trouble = parts_.append_only.trouble();
  parts_.front.facts.file_is_replaced = parts_.append_only.is_being_replaced();
  gates.set(GateCause::kLoading, parts_.loading.shuts_gate());
  gates.set(GateCause::kSnapshotsFail, parts_.snapshots.refuses_writes());
  gates.set(GateCause::kFileFails, !parts_.front.facts.file_trouble.empty());
  gates.set(GateCause::kFileLacksChanges, parts_.append_only.hides_changes());
  gates.set(GateCause::kMemoryShort, parts_.memory_limit.refuses());
}

void Gatekeeper::judge_role() {
  GateMask& gates = parts_.front.gates;
  const bool replica = parts_.role.is_replica();
  const bool resigned = !replica && parts_.sentinels.resignation().refuses_until().has_value();
  gates.set(GateCause::kBeingPromoted, parts_.role.is_being_promoted());
  // The node's slots are down, but reads may be allowed nevertheless: of data it has not.
  gates.set(GateCause::kHoldingBack, parts_.role.is_in_cluster() &&
                                         parts_.role.cluster().node().is_holding_back() &&
                                         parts_.config->cluster_allow_reads_when_down);
  gates.set(GateCause::kReadOnlyReplica, replica && parts_.config->replica_read_only);
  gates.set(GateCause::kPrimaryLost,
            replica && !parts_.config->replica_serve_stale_data && !parts_.replication.is_link_up());
  gates.set(GateCause::kResigned, resigned);
  gates.set(GateCause::kFewReplicas,
            !replica && !resigned && !parts_.replication.has_enough_replicas(parts_.front.facts.now));
}

}  // namespace skein
