// Helpers shared by the bitmap commands.
#pragma once

#include <skein/command/handling/room.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>

namespace skein {

[[nodiscard]] SpecList bit_commands();
[[nodiscard]] SpecList bit_op_commands();
[[nodiscard]] SpecList bit_field_commands();

// Parses a bit offset. If `width` is not 0, BITFIELD's "#n" form is also accepted and means n * width.
// Replies with an error and returns nullopt if the offset is invalid.
[[nodiscard]] std::optional<std::uint64_t> read_bit_offset(Call& call, std::size_t position,
                                                           unsigned width = 0);

// Creates the string or grows it to at least `size` bytes, then calls `change(entry, has_grown)`, which
// returns the number of changes it made. Replies with an error and returns false if the key has the wrong
// type or there is not enough memory.
template <typename Change>
bool edit_bits(Call& call, std::size_t size, Change&& change) {
  const KeyRef key = call.key(1);
  const Entry* before = call.db().find(key, Use::kChange);
  if (before != nullptr && !is_of_type(call, *before, ValueType::kString)) return false;
  if (!can_become(call, before, size)) return false;
  call.db().alter(key, KeyEvent::kSetbit, [&](Entry* entry) -> Alteration {
    if (entry == nullptr) entry = Entry::create(key.bytes, Encoding::kRaw, {}, std::nullopt);
    const bool has_grown = entry->size() < size;
    if (has_grown || entry->encoding() != Encoding::kRaw)
      entry = Entry::resize(entry, Encoding::kRaw, std::max(entry->size(), size));
    return {entry, change(*entry, has_grown)};
  });
  return true;
}

}  // namespace skein
