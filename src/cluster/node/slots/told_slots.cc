#include "slots/told_slots.h"

namespace skein::member {

void ToldSlots::on_move(const WholeMove& move) {
  SlotBitmap slots = move.slots;
  if (const auto begun = under_way_.find(move.name); begun != under_way_.end()) {
    slots = begun->second;
    under_way_.erase(begun);
  } else if (move.step == WholeMove::Step::kCopying && !move.name.empty()) {
    under_way_.emplace(move.name, slots);
  }
  slots.for_each([&](Slot slot) {
    switch (move.step) {
      case WholeMove::Step::kCopying: return note_spare(slot);
      case WholeMove::Step::kArrived: return note_arrived(slot);
      case WholeMove::Step::kOver: return forget(slot);
    }
  });
}

}  // namespace skein::member
