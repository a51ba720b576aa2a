// Slots on their way, as a shard's replicas know them, and where they go when an end is replaced.
//
// The keys of a slot that is moving are at two nodes, and only the marks of SETSLOT say which of
// them answers for one that is absent here. A replica that takes over without them would make
// absent keys anew, beside those that had moved. So a primary shows its replicas its open slots,
// at once and in each heartbeat; whoever takes its place opens them again. The other end of a
// move follows such a replacement.

#include <algorithm>

#include "links/heartbeats.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/decisions.h"
#include "state/mark_store.h"
#include "state/open_slots.h"

namespace skein::member {

// By the primary's own link alone: its answers come by another one, and the two may overtake each
// other. Of two connections, one of them half dead, the later one counts.
void SlotMoves::learn_open_slots(const Arrival& arrival) {
  const LinkId link = arrival.origin.link;
  if (!self().is_replica() || self().primary != arrival.sender) return;
  if (!arrival.packet.marked) {
    // Another implementation shows none, whatever the one before it did. What its stream has told stays.
    if (!shown_by_.is_none()) forget_shown_slots();
    return;
  }
  if (!link.is_inbound() || link < shown_by_) return;
  shown_by_ = link;
  const std::vector<ShownSlot> before = std::exchange(shown_slots_, {});
  arrival.packet.for_each_open_slot([&](const ShownSlot& shown) { shown_slots_.push_back(shown); });
  pass_on_given_slots(arrival, before);
}

// A Skein's heartbeats say all that its stream does, and are not behind.
bool SlotMoves::goes_by_stream() const {
  return self().is_replica() && !self().primary.is_none() && shown_by_.is_none();
}

void SlotMoves::forget_told_slots() {
  told_ = {};
  if (goes_by_stream()) shown_slots_.clear();
}

void SlotMoves::close_shown_slot(Slot slot) {
  std::erase_if(shown_slots_, [&](const ShownSlot& shown) { return shown.slot == slot; });
}

void SlotMoves::note_told_slot(Slot slot, const std::optional<ShownSlot>& open) {
  if (!goes_by_stream()) return;
  told_.forget(slot);
  close_shown_slot(slot);
  if (open) shown_slots_.push_back(*open);
}

// Valkey tells its replicas before it acts, and may die before the bus has the news. So the slot stays open
// until a claim shows it in its new hands.
void SlotMoves::note_told_owner(Slot slot, const NodeId& owner) {
  if (!goes_by_stream()) return;
  const bool was_ours = topology_.owner(slot) == self().primary;
  const bool is_ours = owner == topology_.node(self().primary).id;
  if (was_ours == is_ours) return close_shown_slot(slot);
  is_ours ? told_.note_arrived(slot) : note_told_slot(slot, ShownSlot{slot, false, owner});
}

void SlotMoves::note_told_move(const AtomicMove& move) {
  if (goes_by_stream()) told_.on_move(move);
}

// Valkey removes the keys of a slot that it has lost, and tells its replicas nothing before that.
void SlotMoves::note_claimed(Slot slot, NodeIndex claimant) {
  if (!goes_by_stream()) return;
  const NodeIndex primary = self().primary;
  const bool is_lost = topology_.owner(slot) == primary;
  if (!is_lost && claimant != primary) return;
  close_shown_slot(slot);
  if (is_lost && announced(primary).is_valkey() && !topology_.node(primary).has_failed()) {
    told_.note_spare(slot);
  } else if (!is_lost || told_.arrived().has(slot)) {
    told_.forget(slot);
  }
}

// A slot that our primary has given away it does not claim any more, although its epoch is the same: the new
// owner may not have said so yet, and an heir must not claim it back. It went to whom it was leaving for: as
// nobody's it would be a hole in the map, for which this node would call the cluster down at each slot that
// moves.
void SlotMoves::pass_on_given_slots(const Arrival& arrival, std::span<const ShownSlot> shown_before) {
  const Node& primary = topology_.node(arrival.sender);
  if (!primary.is_primary() || primary.has_failed() || arrival.packet.config_epoch != primary.config_epoch)
    return;
  const SlotBitmap claimed = SlotBitmap::from_wire(arrival.packet.slots);
  const SlotBitmap given = given_slots_;
  given.for_each([&](Slot slot) {
    if (claimed.has(slot)) given_slots_.reset(slot);
  });
  if (claimed.count() >= primary.slot_count) return;
  topology_.slots_of(arrival.sender).for_each([&](Slot slot) {
    if (claimed.has(slot)) return;
    uses_.owners.move_slot(slot, taker_of(slot, shown_before));
    given_slots_.set(slot);
  });
}

NodeIndex SlotMoves::taker_of(Slot slot, std::span<const ShownSlot> shown) const {
  if (uses_.marks.is_handing_over(slot)) return uses_.marks.other_primary();
  const auto at = std::find_if(shown.begin(), shown.end(),
                               [&](const ShownSlot& one) { return one.slot == slot && !one.arrives; });
  const NodeIndex taker = at == shown.end() ? kNoNode : topology_.find(at->other);
  return !taker.is_none() && topology_.node(taker).is_primary() ? taker : kNoNode;
}

// The slots were on their way to or from their new owner, and their keys may be here alone. redis-cli
// --cluster fix, which makes the node with the most keys the owner first, moves them there.
void SlotMoves::keep_keys(std::span<const Slot> slots, NodeIndex owner) {
  for (const Slot slot : slots) {
    uses_.decisions.note_slot("kKeysKept", slot, owner, kSelf);
    uses_.owners.set_importing(slot, owner);
  }
}

// The slot was leaving for the claimant when this node took its primary's place, perhaps in the very epoch
// that SETSLOT NODE gave the claimant meanwhile: the keys are there, and no epoch brings them back.
bool SlotMoves::is_delivered(const Claim& claim, Slot slot) const {
  return topology_.migrating_to(slot) == claim.claimant && shared_.replaced &&
         shared_.replaced->epoch < claim.epoch;
}

// By a primary's own header: of what moved from it here it knows; and what was left to it as delivered, but
// it has just lost to our claim, is moving on.
void SlotMoves::settle_moves(const Arrival& arrival) {
  uses_.owners.forget_taken_from(arrival);
  if (left_.empty()) return;
  const SlotBitmap claimed = SlotBitmap::from_wire(arrival.packet.slots);
  const NodeId& sender = topology_.node(arrival.sender).id;
  std::erase_if(left_, [&](const Moved& moved) {
    if (arrival.now.mono - moved.at > settings_.node_timeout) return true;
    if (moved.other != sender || claimed.has(moved.slot)) return false;
    if (topology_.owner(moved.slot) == arrival.sender && self().is_primary()) {
      uses_.owners.move_slot(moved.slot, kSelf);
      reopen(moved.slot, false, arrival.sender);
    }
    return true;
  });
}

// The primary that this node has replaced claims a slot that is still arriving here: it had been given it,
// and was replaced before it could tell of it. The keys are here, and so is what clients have written since.
bool SlotMoves::has_arrived_before(const Claim& claim, Slot slot) const {
  const NodeIndex source = topology_.importing_from(slot);
  if (source.is_none() || source == claim.claimant || !self().is_primary() || !shared_.replaced) return false;
  const NodeIndex owner = topology_.owner(slot);
  return topology_.node(claim.claimant).id == shared_.replaced->id && claim.epoch <= self().config_epoch &&
         (owner.is_none() || topology_.node(owner).config_epoch < claim.epoch);
}

// The sender has become a replica with slots that its heir does not claim: it may have told everybody of them
// but the heir.
void SlotMoves::tell_heir_of_slots(const Arrival& arrival) {
  const NodeIndex heir = topology_.find(arrival.packet.replica_of);
  if (heir.is_none() || heir == kSelf || !announced(heir).is_skein()) return;
  uses_.heartbeats.send_update(heir, arrival.sender, arrival.now.mono);
}

// The predecessor's claims are below ours, and it has nothing any more: of what it had, only those slots
// matter that arrive here.
bool SlotMoves::is_about_predecessor(NodeIndex about, Epoch epoch) const {
  const Node& node = topology_.node(about);
  return self().is_primary() && shared_.replaced && shared_.replaced->id == node.id && node.slot_count == 0 &&
         epoch <= self().config_epoch;
}

// The slots' source says so itself, and does not claim them any more: the others have heard what this node
// has not.
std::vector<Slot> SlotMoves::lost_to_predecessor(const Arrival& arrival, const UpdateBody& body) const {
  const SlotBitmap told = SlotBitmap::from_wire(body.slots);
  const SlotBitmap kept = SlotBitmap::from_wire(arrival.packet.slots);
  std::vector<Slot> lost;
  for (const OpenSlot& open : topology_.importing()) {
    if (open.other == arrival.sender && told.has(open.slot) && !kept.has(open.slot))
      lost.push_back(open.slot);
  }
  return lost;
}

void SlotMoves::claim_arrived(std::span<const Slot> slots, Now now) {
  if (slots.empty()) return;
  uses_.decisions.set_slot_verdict("kArrivedBefore");
  for (const Slot slot : slots) {
    uses_.owners.move_slot(slot, kSelf);
    uses_.owners.set_importing(slot, kNoNode);
  }
  uses_.decisions.set_slot_verdict({});
  uses_.heartbeats.broadcast_pong(now);
}

bool SlotMoves::has_arriving_slots_shown() const {
  return uses_.marks.has_job() || std::any_of(shown_slots_.begin(), shown_slots_.end(),
                                              [](const ShownSlot& slot) { return slot.arrives; });
}

void SlotMoves::note_left(Slot slot, const Claim& claim) {
  left_.push_back({slot, topology_.node(claim.claimant).id, claim.now.mono});
}

void SlotMoves::forget_moves() {
  uses_.owners.forget_all_taken();
  left_.clear();
}

// A voter's word of what our failed primary owned: of slots that were arriving there nobody's claim is
// known yet, and what the operator gave it at last, it may have told nobody else.
void SlotMoves::take_arrived_slots(std::string_view slots) {
  const SlotBitmap told = SlotBitmap::from_wire(slots);
  for (const ShownSlot& shown : shown_slots_) {
    if (shown.arrives && told.has(shown.slot)) uses_.owners.move_slot(shown.slot, self().primary);
  }
}

void SlotMoves::open_inherited_slots(std::span<const ShownSlot> shown) {
  for (const ShownSlot& open : shown) {
    NodeIndex other = topology_.find(open.other);
    if (!other.is_none() && topology_.node(other).is_replica()) other = topology_.node(other).primary;
    if (other.is_none() || other == kSelf) continue;
    const bool is_ours = topology_.owner(open.slot) == kSelf;
    if (open.arrives == is_ours) continue;  // the slot has arrived, or gone, meanwhile
    reopen(open.slot, open.arrives, other);
  }
}

void SlotMoves::reopen(Slot slot, bool arrives, NodeIndex other) {
  if (arrives) {
    uses_.decisions.note_slot("kStillImporting", slot, other, kSelf);
    uses_.owners.set_importing(slot, other);
  } else {
    uses_.decisions.note_slot("kStillMigrating", slot, kSelf, other);
    uses_.owners.set_migrating(slot, other);
  }
  save_lazily();
}

// A new primary that is being given its first slots: what has arrived is with it and its replicas alone.
bool SlotMoves::has_only_arriving_slots() const {
  return self().is_primary() && self().slot_count == 0 &&
         (uses_.marks.has_job() || !topology_.importing().empty());
}

bool SlotMoves::has_only_arrived_keys() const {
  const bool has_taken = uses_.marks.marks().phase == MigrationPhase::kTaken && !uses_.marks.is_unclaimed();
  return has_only_arriving_slots() && (has_taken || !topology_.importing().empty());
}

void SlotMoves::redirect_open_slots(NodeIndex from, NodeIndex to) {
  if (to == kSelf) return;
  const NodeId& id = topology_.node(to).id;
  for (ShownSlot& shown : shown_slots_) {
    if (shown.other == topology_.node(from).id) shown.other = id;
  }
  for (const ShownSlot& open : uses_.open_slots.own_open_slots()) {
    if (open.other == topology_.node(from).id) reopen(open.slot, open.arrives, to);
  }
}

}  // namespace skein::member
