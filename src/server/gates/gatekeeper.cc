#include "gatekeeper.h"

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/migrations/migrations.h>
#include <skein/server/replication/replication.h>
#include <skein/session/access.h>

#include "keyspace/active_expiry.h"
#include "lease_watch.h"
#include "life/role.h"
#include "settings/process_tuning.h"

namespace skein {

Gatekeeper::Gatekeeper(Parts parts) : parts_(parts) {
  set(GateCause::kInCluster, parts.config->cluster_enabled);
}

void Gatekeeper::set(GateCause cause, bool on) {
  parts_.gates.set(cause, on);
  refresh();
}

void Gatekeeper::set_resigned(bool on) {
  is_resigned_ = on;
  refresh();
}

void Gatekeeper::pause_writes(GateCause cause, bool on) {
  if (cause == GateCause::kManualFailover) failover_timer_.cancel();
  if (parts_.gates.holds(cause) == on) return;
  // Deletions of keys that have already expired must enter the replication stream before the pause.
  if (on) parts_.replication.tell_owed_removals();
  set(cause, on);
  if (!on) parts_.turns.resume_later(SuspendReason::kPaused);
}

void Gatekeeper::pause_for_manual_failover(MonoTime until) {
  pause_writes(GateCause::kManualFailover, true);
  failover_timer_.expires_after(std::max(until - read_boot_clock(), nanoseconds{0}));
  failover_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) pause_writes(GateCause::kManualFailover, false);
  });
}

void Gatekeeper::pause_clients(PauseKind kind, MonoTime until) {
  const bool on = kind != PauseKind::kNone;
  // A second CLIENT PAUSE never shortens the current pause, and never relaxes it from ALL to WRITE.
  const bool all = on && (kind == PauseKind::kAll || parts_.gates.holds(GateCause::kAllPaused));
  parts_.facts.pause_until = on ? std::max(parts_.facts.pause_until, until) : MonoTime{};
  parts_.gates.set(GateCause::kAllPaused, all);
  set(GateCause::kWritesPaused, on && !all);
  client_pause_timer_.cancel();
  if (!on) return parts_.turns.resume_later(SuspendReason::kPaused);
  client_pause_timer_.expires_after(parts_.facts.pause_until - read_boot_clock());
  client_pause_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) pause_clients(PauseKind::kNone, {});
  });
}

void Gatekeeper::close_session(Session& session, bool after_replies) { session.peer()->close(after_replies); }

void Gatekeeper::refresh() {
  GateMask& gates = parts_.gates;
  gates.set(GateCause::kDebugGuarded, !parts_.access.allows_everybody(Guarded::kDebug));
  parts_.facts.file_trouble = parts_.append_only.write_error();
  parts_.facts.file_is_replaced = parts_.append_only.is_being_replaced();
  gates.set(GateCause::kFileFails, !parts_.facts.file_trouble.empty());
  gates.set(GateCause::kFileLacksChanges, parts_.append_only.refuses_dirty_reads());
  update_role_causes();
  if (parts_.role.is_replica()) parts_.migrations.end_all();
  // Keys must not expire while writes are paused. They must not expire during loading either, because the
  // commands being replayed ran while the keys were still alive.
  parts_.keyspace.context().rules.delete_expired = !parts_.role.is_replica() &&
                                                   !gates.holds(GateCause::kLoading) &&
                                                   !gates.shuts(gate::kPauseAll | gate::kPauseWrite);
  parts_.expiry.on_replica().set_role(parts_.role.is_replica(), !parts_.config->replica_read_only);
  parts_.log.set_role(parts_.role.letter());
  (void)parts_.tuning.apply_oom_score();
  parts_.lease.update_gate(parts_.facts.now.mono);
}

void Gatekeeper::update_role_causes() {
  GateMask& gates = parts_.gates;
  const bool replica = parts_.role.is_replica();
  const bool resigned = !replica && is_resigned_;
  const PrimaryAddress& primary = parts_.config->replicaof;
  const bool redirects = replica && !parts_.config->cluster_enabled && !primary.host.empty();
  parts_.facts.primary_address = redirects ? primary.host + ':' + std::to_string(primary.port) : "";
  gates.set(GateCause::kBeingPromoted, parts_.role.is_being_promoted());
  // While the restart guard is active, the node's slots are down. cluster-allow-reads-when-down would still
  // allow reads of data that the node has lost, so reply with LOADING.
  gates.set(GateCause::kHoldingBack, parts_.role.is_in_cluster() &&
                                         parts_.role.cluster().node().is_holding_back() &&
                                         parts_.config->cluster_allow_reads_when_down);
  gates.set(GateCause::kReadOnlyReplica, replica && parts_.config->replica_read_only);
  gates.set(GateCause::kPrimaryLost,
            replica && !parts_.config->replica_serve_stale_data && !parts_.replication.is_link_up());
  gates.set(GateCause::kResigned, resigned);
  gates.set(GateCause::kFewReplicas,
            !replica && !resigned && !parts_.replication.has_enough_replicas(parts_.facts.now));
}

}  // namespace skein
