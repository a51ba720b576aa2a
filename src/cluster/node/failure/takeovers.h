// CLUSTER FAILOVER at both ends, and handing over before the end.
#pragma once

#include "member_part.h"

namespace skein::member {

class Caution;
class CautionState;
class Decisions;
class Elections;
class Epochs;
class Heartbeats;
class Promotion;
class Roles;
class TakeoverState;
class WriteLease;

class Takeovers final : public Part {
 public:
  struct Uses {
    const Caution& caution;
    const CautionState& caution_state;
    Decisions& decisions;
    Elections& elections;
    Epochs& epochs;
    Heartbeats& heartbeats;
    Promotion& promotion;
    Roles& roles;
    TakeoverState& takeover;
    WriteLease& write_lease;
  };
  Takeovers(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  Result<void> failover(Args options, Now now);
  // Starts a manual failover at this replica. MFSTART is sent once the bus links that it needs are up.
  void request_failover(Now now);
  void begin_handover(Now now, std::span<const AcknowledgedOffset> acknowledged);
  void abandon_handover(Now now);

  void run_takeover(Now now);  // each tick, and when data has come
  void on_data(Now now);       // the data that this node waited for
  [[nodiscard]] bool wants_data() const;
  void on_takeover_wish(const Arrival& arrival);     // MFSTART, from one of our replicas
  void on_paused_primary(const Arrival& arrival);    // a heartbeat of our primary that says PAUSED
  void on_unpaused_primary(const Arrival& arrival);  // a PING of our primary that does not

 private:
  [[nodiscard]] bool is_primary_down() const;
  [[nodiscard]] bool finish_joining(Now now);
  void send_request(Now now);
  void pursue_bid(Now now);
  void show_pause(MonoTime now);

  const Uses uses_;
  std::optional<MonoTime> unsent_since_;  // of a request for a manual failover
  std::vector<NodeId> introduced_to_;     // the members that were sent MEET for it
  bool needs_no_data_ = false;            // the primary that yields has none
  bool is_leaving_ = false;               // a replica that asks is handed over to
};

}  // namespace skein::member
