// The editor of the slot map: who owns a slot, and which slots of this node are open.
//
// The callers decide whether a slot is to change hands: claims.h, slot_moves.h, an operator.
#pragma once

#include "member_part.h"

namespace skein::member {

class Decisions;
class Hearsay;

class Owners final : public Editor {
 public:
  struct Uses {
    Decisions& decisions;
    Hearsay& hearsay;
  };
  Owners(Knowledge& shared, const Uses& uses) : Editor(shared), uses_(uses) {}

  void move_slot(Slot slot, NodeIndex to);
  void move_all_slots(NodeIndex from, NodeIndex to);
  void set_migrating(Slot slot, NodeIndex to);    // kNoNode closes it
  void set_importing(Slot slot, NodeIndex from);  // kNoNode closes it
  void close_all_slots();

  // SETSLOT NODE has given this node a slot of `from`, which has not been heard to know it.
  void note_taken(Slot slot, const NodeId& from) { taken_.push_back({slot, from}); }
  // A primary that does not claim a slot in its own header knows that the slot has moved here.
  void forget_taken_from(const Arrival& arrival);
  void forget_all_taken() { taken_.clear(); }
  [[nodiscard]] bool is_from_former_owner(const Claim& claim, Slot slot) const;

 private:
  struct Taken {
    Slot slot;
    NodeId from;
  };

  const Uses uses_;
  std::vector<Taken> taken_;
};

}  // namespace skein::member
