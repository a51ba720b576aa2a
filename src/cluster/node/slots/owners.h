// Makes all changes to slot ownership and to this node's migrating and importing states. The callers
// (claims.h, slot_moves.h and the CLUSTER commands) decide whether a slot should move.
#pragma once

#include "state/member_part.h"
#include "state/own_claim.h"
#include "state/shard_records.h"

namespace skein::member {

class Decisions;
class UnverifiedNodes;

class Owners final : public Editor {
 public:
  struct Uses {
    Decisions& decisions;
    UnverifiedNodes& unverified;
    OwnClaim& own_claim;
    const ShardRecords& records;
  };
  Owners(SharedState& shared, const Uses& uses) : Editor(shared), uses_(uses) {}

  // With `cluster-quorum nodes`, a move to this node happens only when the shard record has it (rule 16).
  void move_slot(Slot slot, NodeIndex to);
  // Gives this node slots that need no further record, and ends their import. `verdict` is for the decision
  // log.
  void take_slots(const SlotBitmap& slots, std::string_view verdict = {});
  void move_all_slots(NodeIndex from, NodeIndex to);
  // Calls move_migrated_slot for each slot in `slots` that `from` owns.
  void move_slots(const SlotBitmap& slots, NodeIndex from, NodeIndex to);
  // Like move_slot, but logs the move as part of an atomic slot migration.
  void move_migrated_slot(Slot slot, NodeIndex to);
  void set_migrating(Slot slot, NodeIndex to);    // kNoNode clears the migrating state.
  void set_importing(Slot slot, NodeIndex from);  // kNoNode clears the importing state.
  void close_all_slots();

  // Returns the slots that have left this shard while this node still has their old keys. That happens on a
  // replica that was down during a migration. To keep the set current, call `forget_emptied_slots` on every
  // tick.
  [[nodiscard]] const SlotBitmap& departed_slots() const { return departed_; }
  void forget_emptied_slots();

  // Records that SETSLOT NODE gave this node a slot whose previous owner, `from`, may not know that yet.
  void note_taken(Slot slot, const NodeId& from) { taken_.push_back({slot, from}); }
  // Drops the `note_taken` records for slots that the sender no longer claims, because the sender has
  // evidently learned of the move.
  void forget_taken_from(const Arrival& arrival);
  void forget_all_taken() { taken_.clear(); }
  [[nodiscard]] bool is_from_former_owner(const Claim& claim, Slot slot) const;
  // Records that such a former owner has won the slot back. The record lasts while the slot is importing.
  void note_returned(Slot slot) { returned_.push_back(slot); }
  [[nodiscard]] const std::vector<Slot>& returned_slots() const { return returned_; }

 private:
  struct Taken {
    Slot slot;
    NodeId from;
  };

  void set_owner(Slot slot, NodeIndex to);

  const Uses uses_;
  std::vector<Taken> taken_;
  std::vector<Slot> returned_;
  SlotBitmap departed_;
};

}  // namespace skein::member
