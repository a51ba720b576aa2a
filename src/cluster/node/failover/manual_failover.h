// The replica's side of a manual failover: asks the primary to pause, or accepts its offer, and starts the
// election when it has caught up. The primary's side is in primary_handover.h.
#pragma once

#include "state/member_part.h"

namespace skein::member {

class GuardState;
class Datasets;
class Decisions;
class Elections;
class Heartbeats;
class Links;
class ManualFailoverState;

class ManualFailover final : public Part {
 public:
  struct Uses {
    const GuardState& guard_state;
    Decisions& decisions;
    Elections& elections;
    Heartbeats& heartbeats;
    ManualFailoverState& mf_state;
    const Datasets& datasets;
    Links& bus_links;
  };
  ManualFailover(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Starts a manual failover at this replica. MFSTART is sent once the bus links that it needs are up.
  void request_failover(Now now);

  // Advances the failover. Called each tick and when the replication status changes.
  void update(Now now);
  // Handles a heartbeat with the PAUSED flag from this node's primary.
  void on_paused_primary(const Arrival& arrival);
  // Handles a PING without the PAUSED flag from this node's primary.
  void on_unpaused_primary(const Arrival& arrival);
  void on_heartbeat(const Arrival& arrival) {
    arrival.packet.paused ? on_paused_primary(arrival) : on_unpaused_primary(arrival);
  }

 private:
  [[nodiscard]] bool finish_joining(Now now);
  void send_request(Now now);
  [[nodiscard]] bool is_recent_answer(const Arrival& arrival) const;
  void reopen_late_link(MonoTime now);
  void elect_if_caught_up(Now now);

  const Uses uses_;
  // When the manual failover was requested. Set only until MFSTART is sent.
  std::optional<MonoTime> unsent_since_;
  std::vector<NodeId> introduced_to_;  // The nodes that were sent MEET to prepare for this failover.
  LinkId late_link_;                   // An offer came on this link in an answer that seemed too old.
  bool needs_no_data_ = false;         // The primary has lost its data, so this replica need not catch up.
};

}  // namespace skein::member
