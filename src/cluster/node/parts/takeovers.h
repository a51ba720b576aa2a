// CLUSTER FAILOVER at both ends, and handing over before the end.
#pragma once

#include <skein/cluster/failover/takeover.h>

#include "member_part.h"

namespace skein::member {

class Takeovers final : public Part {
 public:
  using Part::Part;

  Result<void> failover(Args options, Now now);
  void begin_handover(Now now, std::span<const AcknowledgedOffset> acknowledged);
  void abandon_handover(Now now);
  // This primary has no data, and the replica has: it may have the place at once.
  void offer_place(NodeIndex replica, Now now);

  void run_takeover(Now now);  // each tick, and when data has come
  void on_data(Now now);       // that this one waited for
  [[nodiscard]] bool wants_data() const;
  void on_takeover_wish(const Arrival& arrival);     // MFSTART, from one of our replicas
  void on_paused_primary(const Arrival& arrival);    // a heartbeat of our primary that says PAUSED
  void on_unpaused_primary(const Arrival& arrival);  // a PING of our primary that does not
  void on_asked(NodeIndex candidate) { yield_.on_asked(candidate); }
  void on_all_slots_lost_to(NodeIndex claimant);  // while it hands over
  void end_takeovers();                           // the role has changed

  [[nodiscard]] bool has_bid() const { return bid_.is_under_way(); }
  [[nodiscard]] bool may_elect() const { return bid_.may_elect(); }
  [[nodiscard]] bool is_paused_towards(NodeIndex to) const { return yield_.is_paused_towards(to); }
  [[nodiscard]] bool is_yielding() const { return yield_.is_under_way() || !gone_to_.is_none(); }
  // The replica that was yielded to last has asked for votes.
  [[nodiscard]] bool has_asked_for_votes() const { return yield_.has_asked(); }
  // A replica has this primary's consent to be elected in a later epoch than this.
  [[nodiscard]] std::optional<Epoch> yields_since() const {
    return yield_.is_under_way() ? std::optional(yield_.begun_in()) : std::nullopt;
  }
  [[nodiscard]] bool is_handing_over() const { return yield_.is_handover(); }
  // Whom this node has handed over to: nothing leaves any more.
  [[nodiscard]] const NodeId& gone_to() const { return gone_to_; }

 private:
  void pursue_bid(Now now);
  void show_pause(MonoTime now);

  TakeoverBid bid_;
  TakeoverYield yield_;
  bool needs_no_data_ = false;  // the primary that yields has none
  bool is_leaving_ = false;     // a replica that asks is handed over to
  NodeId gone_to_;
};

}  // namespace skein::member
