// The right of a primary to acknowledge writes, from the pings that voters have answered.
#pragma once

#include "member_part.h"

namespace skein::member {

class WriteLease final : public Part {
 public:
  using Part::Part;

  void note_ping(NodeIndex index, MonoTime now);    // a PING or MEET leaves by our link
  void note_answer(const Arrival& arrival);         // a PONG has come by our link
  void expect_election(Now now);                    // somebody calls this node FAIL, or may do so
  void keep_lease(Now now);                         // each tick
  void judge_lease(Now now);                        // after each input
  void doubt_after_yield(Epoch begun_in, Now now);  // that has ended in vain
  // Its config epoch was taken without votes, and nobody may have heard of it.
  void note_own_epoch();
  void forget_own_epoch();  // it was voted for after all
  [[nodiscard]] const std::optional<Epoch>& unheard_epoch() const { return unheard_epoch_; }
  // Where one of the epochs after this may have been won in this node's place. It is saved with them, or a
  // restart would make them look explained.
  [[nodiscard]] std::optional<Epoch> sure_epoch() const;

  [[nodiscard]] MonoTime write_lease_end() const;
  [[nodiscard]] bool may_assign_slots(bool holds_lease, MonoTime now) const;

 private:
  void watch_own_epoch();  // until all replicas have heard of it
  void watch_given_up_end(Now now);
  void ping_for_lease(Now now, milliseconds next_look);
  void ping_without_gossip(NodeIndex index, Now now);
  void tell_lease(LeaseVerdict before, Now now);

  std::optional<Epoch> unheard_epoch_;
  std::optional<MonoTime> given_up_end_;  // of the lease that a yield has ended early
  bool had_sure_epoch_ = false;
  bool writers_were_told_ = false;  // that they wait
};

}  // namespace skein::member
