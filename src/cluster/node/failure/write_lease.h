// The right of a primary to acknowledge writes, from the pings that voters have answered.
#pragma once

#include "member_part.h"

namespace skein::member {

class CautionState;
class Confirmations;
class Decisions;
class Epochs;
class Heartbeats;
class Inquiries;
class Links;
class Service;
class TakeoverState;

class WriteLease final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    const CautionState& caution_state;
    Confirmations& confirmations;
    Decisions& decisions;
    Epochs& epochs;
    Heartbeats& heartbeats;
    Inquiries& inquiries;
    const Service& service;
    const TakeoverState& takeover;
  };
  WriteLease(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void note_answer(const Arrival& arrival);         // a ping was answered
  void expect_election(Now now);                    // a member calls this node FAIL, or may do so
  void keep_lease(Now now);                         // each tick
  void judge_lease(Now now);                        // after each input
  void doubt_after_yield(Epoch begun_in, Now now);  // the yield has ended in vain
  // An epoch, where one of those after it may have been won in this node's place. It is saved with them, or a
  // restart would make them look explained.
  [[nodiscard]] std::optional<Epoch> sure_epoch() const;

  [[nodiscard]] MonoTime write_lease_end() const;
  [[nodiscard]] bool may_assign_slots(bool holds_lease, MonoTime now) const;

 private:
  void watch_given_up_end(Now now);
  void ping_for_lease(Now now, milliseconds next_look);
  void ping_without_gossip(NodeIndex index, Now now);
  void tell_lease(LeaseVerdict before, Now now);

  const Uses uses_;
  std::optional<MonoTime> given_up_end_;  // of the lease that a yield has ended early
  bool had_sure_epoch_ = false;
  bool writers_were_told_ = false;  // writers were told that they wait
};

}  // namespace skein::member
