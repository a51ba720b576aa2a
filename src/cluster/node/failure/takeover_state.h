// The state of a takeover on request: this replica's bid, or this primary's yielding.
//
// Heartbeats, elections and the lease go by it, and a change of role ends it. The steps of a takeover are in
// takeovers.h.
#pragma once

#include <skein/cluster/failover/takeover.h>

#include "member_part.h"

namespace skein::member {

class TakeoverState final : public Part {
 public:
  using Part::Part;

  [[nodiscard]] TakeoverBid& bid() { return bid_; }
  [[nodiscard]] TakeoverYield& yield() { return yield_; }

  // This primary has no data, and the replica has: it may have the place at once.
  void offer_place(NodeIndex replica, Now now);
  void on_asked(NodeIndex candidate) { yield_.on_asked(candidate); }
  void on_all_slots_lost_to(NodeIndex claimant);  // while it hands over
  void end_takeovers();                           // the role has changed
  // The node that has handed over does not end after all.
  void come_back() { gone_to_ = {}; }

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
  // The replica that this node has handed over to: no packet leaves any more.
  [[nodiscard]] const NodeId& gone_to() const { return gone_to_; }

 private:
  TakeoverBid bid_;
  TakeoverYield yield_;
  NodeId gone_to_;
};

}  // namespace skein::member
