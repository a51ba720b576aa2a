// The primary's side of a manual failover: pauses writes when a replica asks for that, and chooses a replica
// to take over before a shutdown. The replica's side is in manual_failover.h.
#pragma once

#include "elections/roles.h"
#include "failover/write_lease.h"
#include "links/heartbeats.h"
#include "restart_guard/restart_guard.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/sync_policy.h"
#include "sync/in_sync_set.h"

namespace skein::member {

class PrimaryHandover final : public Part {
 public:
  struct Uses {
    const Datasets& datasets;
    Decisions& decisions;
    RestartGuard& guard;
    const GuardState& guard_state;
    Heartbeats& heartbeats;
    const InSyncSet& in_sync;
    ManualFailoverState& mf_state;
    Roles& roles;
    WriteLease& write_lease;
    const PeerReports& reports;
    const SyncPolicy& policy;
  };
  PrimaryHandover(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void begin_handover(Now now, std::span<const AcknowledgedOffset> acknowledged);
  void abandon_handover(Now now);
  void on_mfstart(const Arrival& arrival);  // Handles MFSTART from one of this node's replicas.
  void on_data(Now now);  // Called with a fresh replication status while a failover waits for it.
  void update(Now now);   // Called each tick.

 private:
  // A shutdown handover that has not chosen its replica yet.
  struct PendingHandover {
    std::vector<AcknowledgedOffset> acknowledged;
    MonoTime deadline;
  };
  void choose_handover_target(Now now);
  [[nodiscard]] bool may_get_eligible_replica(std::span<const AcknowledgedOffset> acknowledged) const;
  [[nodiscard]] bool is_ruled_out(NodeIndex replica) const;
  void send_paused(MonoTime now);

  const Uses uses_;
  std::optional<PendingHandover> pending_handover_;
  bool yields_slots_ = false;  // This primary has owned slots during the current manual failover.
  bool is_leaving_ = false;  // This node is shutting down, so it treats MFSTART as the start of its handover.
};

}  // namespace skein::member
