// The slots whose keys are stored on this node but served by another shard. Either an atomic slot migration
// is still importing them, or one has ended and its keys are not deleted yet. Clients do not see these keys,
// and the keys neither expire nor are evicted. RDB and AOF files contain them.
#pragma once

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include <skein/base/ids.h>

namespace skein {

class HiddenSlots {
 public:
  HiddenSlots() = default;
  // The slots must be sorted.
  explicit HiddenSlots(std::vector<Slot> slots) : slots_(std::move(slots)) {}

  [[nodiscard]] bool empty() const { return slots_.empty(); }
  [[nodiscard]] bool has(Slot slot) const { return !empty() && std::ranges::binary_search(slots_, slot); }
  // Returns the first hidden slot at or after `from`, or kSlotCount.
  [[nodiscard]] std::size_t next(std::size_t from) const {
    const auto found = std::ranges::lower_bound(slots_, Slot{static_cast<std::uint16_t>(from)});
    return found != slots_.end() ? found->value : kSlotCount;
  }
  [[nodiscard]] std::span<const Slot> all() const { return slots_; }

 private:
  std::vector<Slot> slots_;
};

}  // namespace skein
