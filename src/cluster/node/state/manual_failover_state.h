// The state of a manual failover: `bid` is the replica's side and `yield` is the primary's. Heartbeats,
// elections and the write lease read it, and a role change resets it. ManualFailover and PrimaryHandover
// drive it.
#pragma once

#include <skein/cluster/node/rules/takeover.h>

#include "member_part.h"

namespace skein::member {

// The longest that MFSTART or a shutdown handover is delayed while newly joined nodes connect. This leaves
// most of the manual failover timeout for the failover itself.
inline constexpr milliseconds kLongestJoinWait{2000};

class ManualFailoverState final : public Part {
 public:
  using Part::Part;

  [[nodiscard]] TakeoverBid& bid() { return bid_; }
  [[nodiscard]] TakeoverYield& yield() { return yield_; }

  // Starts a manual failover from this primary, which has lost data, to `replica`. No catch-up is needed,
  // but the replica must still have the data that it has reported.
  void offer_failover(NodeIndex replica, const DataStamp& reported, Now now);
  [[nodiscard]] const DataStamp& offered_position() const { return offered_position_; }
  void on_asked(NodeIndex candidate) { yield_.on_asked(candidate); }
  // Completes a shutdown handover once `claimant` has taken all of this node's slots.
  void on_all_slots_lost_to(NodeIndex claimant);
  void end_failover();  // Ends any manual failover. Called when this node's role changes.
  // Lets this node send packets again when its shutdown is aborted after the handover.
  void cancel_shutdown() { successor_ = {}; }

  // Returns whether either side waits for the data to reach an offset.
  [[nodiscard]] bool wants_data() const { return bid_.is_catching_up() || yield_.is_pausing(); }
  [[nodiscard]] bool has_bid() const { return bid_.is_under_way(); }
  [[nodiscard]] bool may_elect() const { return bid_.may_elect(); }
  [[nodiscard]] bool is_paused_towards(NodeIndex to) const { return yield_.is_paused_towards(to); }
  [[nodiscard]] bool is_yielding() const { return yield_.is_under_way() || !successor_.is_none(); }
  [[nodiscard]] bool yields_to(NodeIndex replica) const { return yield_.replica() == replica; }
  // Returns whether the replica in this primary's latest manual failover has requested votes.
  [[nodiscard]] bool has_asked_for_votes() const { return yield_.has_asked(); }
  // Returns the epoch in which this primary agreed to the manual failover in progress, if there is one. The
  // replica may be elected in any later epoch.
  [[nodiscard]] std::optional<Epoch> yields_since() const {
    return yield_.is_under_way() ? std::optional(yield_.begun_in()) : std::nullopt;
  }
  [[nodiscard]] bool is_handing_over() const { return yield_.is_handover(); }
  // Returns the replica that took over in a shutdown handover. While it is set, this node sends no packets,
  // unless another shard still needs it as an acceptor.
  [[nodiscard]] const NodeId& successor() const { return successor_; }

 private:
  TakeoverBid bid_;
  TakeoverYield yield_;
  NodeId successor_;
  DataStamp offered_position_;
};

}  // namespace skein::member
