// Roles, and who owns which slot: what others claim, and what becomes of this node when it loses.
#pragma once

#include "member_part.h"

namespace skein::member {

class Claims final : public Part {
 public:
  using Part::Part;

  void learn_role(const Arrival& arrival);
  void set_primary(NodeIndex index);
  void become_replica_of(NodeIndex primary, Successor successor, MonoTime now);
  void close_all_slots();
  void learn_claim(const Arrival& arrival, NodeIndex former);
  void take_claim(const Claim& claim, std::string_view slots);
  void move_slot(Slot slot, NodeIndex to);
  void forget(NodeIndex index) {
    if (heir_.index == index) heir_ = {};
  }

 private:
  struct Heir {
    NodeIndex index = kNoNode;  // a former replica of our shard that has taken slots of it
    MonoTime since{};
  };
  void set_replica_of(NodeIndex index, NodeIndex primary);
  [[nodiscard]] nanoseconds primary_dead_for(MonoTime now) const;
  void drop_old_claim(const Arrival& arrival);
  bool follow_winner(NodeIndex winner, bool took_ours_alone, MonoTime now);
  void announce_winner(NodeIndex winner, MonoTime now);
  bool follow_above(const Claim& claim, bool is_heir);
  [[nodiscard]] bool is_newer(const Claim& claim, Slot slot) const;
  [[nodiscard]] bool is_disowned(const Claim& claim, Slot slot) const;
  void leave_all_to_heir();
  [[nodiscard]] NodeIndex find_heir() const;
  [[nodiscard]] NodeIndex find_newer_owner(const Arrival& arrival) const;

  Heir heir_;
};

}  // namespace skein::member
