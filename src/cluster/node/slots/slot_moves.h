// A slot on its way, and what becomes of it when one of its ends is replaced.
#pragma once

#include "slots/streamed_moves.h"
#include "state/member_part.h"

namespace skein::member {

class Decisions;
class Heartbeats;
class MarkStore;
class OpenSlots;
class Owners;

class SlotMoves final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Heartbeats& heartbeats;
    const OpenSlots& open_slots;
    Owners& owners;
    const MarkStore& marks;
  };
  SlotMoves(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // As a replica: what its primary shows.
  void learn_open_slots(const Arrival& arrival);
  // Or says in its stream, as Valkey does: `open` is the slot's state from now on, none for a stable one.
  void note_told_slot(Slot slot, const std::optional<ShownSlot>& open);
  void note_told_owner(Slot slot, const NodeId& owner);
  void note_told_move(const AtomicMove& move);
  // A claim takes the slot from our primary, or gives it to that one.
  void note_claimed(Slot slot, NodeIndex claimant);
  // Forgets what came from the stream, because a full sync may have skipped the end of a migration.
  void forget_told_slots();
  [[nodiscard]] StreamedMoves take_told_slots() { return std::exchange(told_, {}); }
  void forget_shown_slots() { shown_slots_.clear(), given_slots_ = {}, shown_by_ = {}, told_ = {}; }
  [[nodiscard]] bool has_arriving_slots_shown() const;
  // Returns the open slots of this replica's primary.
  [[nodiscard]] const std::vector<ShownSlot>& shown_slots() const { return shown_slots_; }
  [[nodiscard]] std::vector<ShownSlot> take_shown_slots() { return std::exchange(shown_slots_, {}); }
  [[nodiscard]] const SlotBitmap& given_slots() const { return given_slots_; }
  void take_arrived_slots(std::string_view slots);  // the slots our failed primary had been given last
  void open_inherited_slots(std::span<const ShownSlot> shown);  // after a promotion

  // Left to the claimant as delivered, although our epoch is newer.
  void note_left(Slot slot, const Claim& claim);
  void forget_moves();
  void settle_moves(const Arrival& arrival);

  [[nodiscard]] bool is_delivered(const Claim& claim, Slot slot) const;
  [[nodiscard]] bool has_arrived_before(const Claim& claim, Slot slot) const;
  void claim_arrived(std::span<const Slot> slots, Now now);
  void keep_keys(std::span<const Slot> slots,
                 NodeIndex owner);  // of slots lost to whom they were leaving for
  void tell_heir_of_slots(const Arrival& arrival);
  [[nodiscard]] bool is_about_predecessor(NodeIndex about, Epoch epoch) const;
  [[nodiscard]] std::vector<Slot> lost_to_predecessor(const Arrival& arrival, const UpdateBody& body) const;
  [[nodiscard]] bool has_only_arriving_slots() const;
  // Returns the same, except while an atomic migration can still be aborted without losing keys.
  [[nodiscard]] bool has_only_arrived_keys() const;
  void redirect_open_slots(NodeIndex from, NodeIndex to);

 private:
  struct Moved {
    Slot slot;
    NodeId other;
    MonoTime at{};
  };
  void pass_on_given_slots(const Arrival& arrival, std::span<const ShownSlot> shown_before);
  [[nodiscard]] NodeIndex taker_of(Slot slot, std::span<const ShownSlot> shown) const;
  [[nodiscard]] bool goes_by_stream() const;
  void close_shown_slot(Slot slot);
  void reopen(Slot slot, bool arrives, NodeIndex other);

  const Uses uses_;
  // Slots left to the other node at that time: it may be leaving them to us because of our epoch.
  std::vector<Moved> left_;
  std::vector<ShownSlot> shown_slots_;  // by our primary
  SlotBitmap given_slots_;              // our primary has stopped claiming them
  LinkId shown_by_;                     // the link that the shown slots came by
  StreamedMoves told_;
};

}  // namespace skein::member
