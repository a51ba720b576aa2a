// Set operations and text forms for slot bitmaps.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

[[nodiscard]] SlotBitmap operator|(SlotBitmap a, const SlotBitmap& b);
[[nodiscard]] SlotBitmap operator&(const SlotBitmap& a, const SlotBitmap& b);
[[nodiscard]] SlotBitmap operator-(SlotBitmap a, const SlotBitmap& b);

// Returns the lowest slot of the set, which must not be empty.
[[nodiscard]] Slot first_slot(const SlotBitmap& slots);

// Adds the slots from `first` to `last`. Returns false if these are not an ascending pair of slot numbers.
[[nodiscard]] bool add_slot_range(std::string_view first, std::string_view last, SlotBitmap& slots);

// Formats the set as "0-10,20-20". The parser also accepts a single number in place of a range.
[[nodiscard]] std::string format_slot_ranges(const SlotBitmap& slots, char separator = ',');
[[nodiscard]] std::optional<SlotBitmap> parse_slot_ranges(std::string_view text, char separator = ',');

}  // namespace skein
