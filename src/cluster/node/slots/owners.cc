#include <algorithm>

#include "links/unverified_nodes.h"
#include "slots/owners.h"
#include "state/decisions.h"

#include <skein/cluster/topology/slot_ranges.h>

namespace skein::member {

void Owners::move_slot(Slot slot, NodeIndex to) {
  if (to != kSelf || topology_.owner(slot) == kSelf || !uses_.own_claim.defer_slot(slot)) set_owner(slot, to);
}

void Owners::take_slots(const SlotBitmap& slots, std::string_view verdict) {
  uses_.decisions.set_slot_verdict(verdict);
  slots.for_each([&](Slot slot) {
    set_owner(slot, kSelf);
    const NodeIndex source = topology_.importing_from(slot);
    if (source.is_none()) return;
    note_taken(slot, topology_.node(source).id);
    set_importing(slot, kNoNode);
  });
  uses_.decisions.set_slot_verdict({});
}

void Owners::set_owner(Slot slot, NodeIndex to) {
  if (topology_.owner(slot) == to) return;
  uses_.decisions.note_slot_owner(slot, to);
  // When this node loses a slot, the slot's migrating state ends.
  if (topology_.owner(slot) == kSelf) {
    set_migrating(slot, kNoNode);
    std::erase_if(taken_, [&](const Taken& taken) { return taken.slot == slot; });
  }
  if (const NodeIndex from = topology_.owner(slot);
      from == kSelf || (!from.is_none() && from == self().primary))
    departed_.set(slot);
  edited_topology_.set_owner(slot, to);
  if (!to.is_none()) uses_.unverified.mark_verified(to);
  save_first();
}

void Owners::move_migrated_slot(Slot slot, NodeIndex to) {
  uses_.decisions.set_slot_verdict("kMigrated");
  move_slot(slot, to);
  uses_.decisions.set_slot_verdict({});
}

void Owners::forget_emptied_slots() {
  if (departed_.empty()) return;
  const NodeIndex primary = self().is_primary() ? kSelf : self().primary;
  SlotBitmap(departed_).for_each([&](Slot slot) {
    if (keys_.keys_in(slot) == 0 || (!primary.is_none() && topology_.owner(slot) == primary))
      departed_.reset(slot);
  });
}

void Owners::move_all_slots(NodeIndex from, NodeIndex to) {
  topology_.slots_of(from).for_each([&](Slot slot) { move_slot(slot, to); });
}

void Owners::move_slots(const SlotBitmap& slots, NodeIndex from, NodeIndex to) {
  slots.for_each([&](Slot slot) {
    if (topology_.owner(slot) == from) move_migrated_slot(slot, to);
  });
}

void Owners::set_migrating(Slot slot, NodeIndex to) {
  // A claim from the former owner is no longer outdated once the slot may be moving back.
  if (!to.is_none()) std::erase_if(taken_, [&](const Taken& taken) { return taken.slot == slot; });
  edited_topology_.set_migrating(slot, to);
}

void Owners::set_importing(Slot slot, NodeIndex from) {
  if (from.is_none()) std::erase(returned_, slot);
  // An import goes on until the shard record has the slot.
  if (!uses_.own_claim.awaits_slot(slot)) edited_topology_.set_importing(slot, from);
}

void Owners::close_all_slots() {
  returned_.clear();
  while (!topology_.migrating().empty()) set_migrating(topology_.migrating().front().slot, kNoNode);
  while (!topology_.importing().empty())
    edited_topology_.set_importing(topology_.importing().front().slot, kNoNode);
}

void Owners::forget_taken_from(const Arrival& arrival) {
  if (taken_.empty()) return;
  SlotBitmap claimed = SlotBitmap::from_wire(arrival.packet.slots);
  // The sender's successor can still claim the slots that are in its shard record.
  if (const insync::Record* record = uses_.records.record_of(arrival.packet.sender);
      failover_mode(record) == FailoverMode::kRecord)
    claimed = claimed | record->claim->slots;
  const NodeId& sender = topology_.node(arrival.sender).id;
  std::erase_if(taken_, [&](const Taken& taken) { return taken.from == sender && !claimed.has(taken.slot); });
}

// Returns whether `claim` is outdated because SETSLOT NODE gave the slot to this node, and the claimant (the
// previous owner or its promoted replica) has not learned of the move. All of the slot's keys are then on
// this node, even if the claim has a newer epoch.
bool Owners::is_from_former_owner(const Claim& claim, Slot slot) const {
  const auto is = [&](NodeIndex index, const NodeId& id) {
    return !index.is_none() && topology_.node(index).id == id;
  };
  return std::any_of(taken_.begin(), taken_.end(), [&](const Taken& taken) {
    return taken.slot == slot && (is(claim.claimant, taken.from) || is(claim.former, taken.from));
  });
}

}  // namespace skein::member
