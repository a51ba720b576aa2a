#include "slots/streamed_moves.h"

namespace skein::member {

void StreamedMoves::on_move(const AtomicMove& move) {
  SlotBitmap slots = move.slots;
  if (const auto begun = under_way_.find(move.name); begun != under_way_.end()) {
    slots = begun->second;
    under_way_.erase(begun);
  } else if (move.step == AtomicMove::Step::kCopying && !move.name.empty()) {
    under_way_.emplace(move.name, slots);
  }
  slots.for_each([&](Slot slot) {
    switch (move.step) {
      case AtomicMove::Step::kCopying: return note_spare(slot);
      case AtomicMove::Step::kArrived: return note_arrived(slot);
      case AtomicMove::Step::kOver: return forget(slot);
    }
  });
}

}  // namespace skein::member
