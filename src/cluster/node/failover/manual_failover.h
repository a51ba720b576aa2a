// Runs CLUSTER FAILOVER on both the replica and the primary, and the handover before a primary shuts down.
#pragma once

#include "state/member_part.h"
#include "state/own_claim.h"

namespace skein::member {

class RestartGuard;
class GuardState;
class Datasets;
class Decisions;
class Elections;
class Epochs;
class Heartbeats;
class Links;
class Promotion;
class Roles;
class ManualFailoverState;
class WriteLease;
class InSyncSet;
class ShardRecords;

class ManualFailover final : public Part {
 public:
  struct Uses {
    RestartGuard& guard;
    const GuardState& guard_state;
    Decisions& decisions;
    Elections& elections;
    Epochs& epochs;
    Heartbeats& heartbeats;
    Promotion& promotion;
    Roles& roles;
    ManualFailoverState& mf_state;
    WriteLease& write_lease;
    const InSyncSet& in_sync;
    ShardRecords& records;
    const OwnClaim& own_claim;
    const Datasets& datasets;
    Links& bus_links;
  };
  ManualFailover(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  Result<void> failover(Args options, Now now);
  // Starts a manual failover at this replica. MFSTART is sent once the bus links that it needs are up.
  void request_failover(Now now);
  void begin_handover(Now now, std::span<const AcknowledgedOffset> acknowledged);
  void abandon_handover(Now now);

  // Advances the failover. Called each tick and when the replication status changes.
  void update(Now now);
  void on_data(Now now);  // Called with a fresh replication status while `wants_data()` is true.
  [[nodiscard]] bool wants_data() const;
  void on_mfstart(const Arrival& arrival);  // Handles MFSTART from one of this node's replicas.
  // Handles a heartbeat with the PAUSED flag from this node's primary.
  void on_paused_primary(const Arrival& arrival);
  // Handles a PING without the PAUSED flag from this node's primary.
  void on_unpaused_primary(const Arrival& arrival);
  void on_heartbeat(const Arrival& arrival) {
    arrival.packet.paused ? on_paused_primary(arrival) : on_unpaused_primary(arrival);
  }

 private:
  // A shutdown handover that has not chosen its replica yet.
  struct PendingHandover {
    std::vector<AcknowledgedOffset> acknowledged;
    MonoTime deadline;
  };
  void choose_handover_target(Now now);
  [[nodiscard]] bool may_get_eligible_replica(std::span<const AcknowledgedOffset> acknowledged) const;
  [[nodiscard]] bool is_primary_down() const;
  [[nodiscard]] bool finish_joining(Now now);
  void override_record(Now now);
  void send_request(Now now);
  [[nodiscard]] bool is_recent_answer(const Arrival& arrival) const;
  void reopen_late_link(MonoTime now);
  void elect_if_caught_up(Now now);
  void send_paused(MonoTime now);

  const Uses uses_;
  std::optional<PendingHandover> pending_handover_;
  // When the manual failover was requested. Set only until MFSTART is sent.
  std::optional<MonoTime> unsent_since_;
  std::vector<NodeId> introduced_to_;  // The nodes that were sent MEET to prepare for this failover.
  LinkId late_link_;                   // An offer came on this link in an answer that seemed too old.
  bool needs_no_data_ = false;         // The primary has lost its data, so this replica need not catch up.
  bool yields_slots_ = false;          // This primary has owned slots during the current manual failover.
  bool is_leaving_ = false;  // This node is shutting down, so it treats MFSTART as the start of its handover.
};

}  // namespace skein::member
