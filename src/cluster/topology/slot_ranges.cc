#include <skein/cluster/topology/slot_ranges.h>

#include <array>
#include <functional>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/base/text.h>

namespace skein {

namespace {

template <typename Combine>
SlotBitmap combine_bitmaps(const SlotBitmap& a, const SlotBitmap& b, Combine combine) {
  std::array<char, SlotBitmap::kBytes> bytes{};
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(combine(a.wire()[i], b.wire()[i]));
  return SlotBitmap::from_wire({bytes.data(), bytes.size()});
}

}  // namespace

SlotBitmap operator|(SlotBitmap a, const SlotBitmap& b) { return combine_bitmaps(a, b, std::bit_or{}); }

SlotBitmap operator&(const SlotBitmap& a, const SlotBitmap& b) {
  return combine_bitmaps(a, b, std::bit_and{});
}

SlotBitmap operator-(SlotBitmap a, const SlotBitmap& b) {
  return combine_bitmaps(a, b, [](char kept, char removed) { return kept & ~removed; });
}

Slot first_slot(const SlotBitmap& slots) {
  Slot slot{0};
  while (slot.value < kSlotCount && !slots.has(slot)) ++slot.value;
  SKEIN_ASSERT(slot.value < kSlotCount);
  return slot;
}

bool add_slot_range(std::string_view first, std::string_view last, SlotBitmap& slots) {
  const auto from = parse_uint64(first);
  const auto to = parse_uint64(last);
  if (!from || !to || *from > *to || *to >= kSlotCount) return false;
  for (std::uint64_t slot = *from; slot <= *to; ++slot) slots.set({static_cast<std::uint16_t>(slot)});
  return true;
}

std::string format_slot_ranges(const SlotBitmap& slots, char separator) {
  std::string text;
  const SlotRuns runs(slots.wire());
  for (const auto& [first, last] : runs.ranges()) {
    if (!text.empty()) text += separator;
    text += fmt::format("{}-{}", first.value, last.value);
  }
  return text;
}

std::optional<SlotBitmap> parse_slot_ranges(std::string_view text, char separator) {
  SlotBitmap slots;
  for (std::size_t ranges = 0; !text.empty(); ++ranges) {
    std::string_view range = take_until(separator, text);
    const std::string_view first = take_until('-', range);
    if (ranges == kSlotCount || !add_slot_range(first, range.empty() ? first : range, slots))
      return std::nullopt;
  }
  return slots;
}

}  // namespace skein
