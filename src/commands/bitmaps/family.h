// Declarations that the files of the bitmap family share.
#pragma once

#include <skein/command/handling/room.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>

namespace skein {

[[nodiscard]] SpecList bit_commands();        // bits.cc
[[nodiscard]] SpecList bit_op_commands();     // op.cc
[[nodiscard]] SpecList bit_field_commands();  // field.cc

// The place of a bit. "#n" is the n-th number of so many bits, where there are such. Nothing once it was
// refused.
[[nodiscard]] std::optional<std::uint64_t> read_offset(Call& call, std::size_t position,
                                                       unsigned width = 0);  // bits.cc

// Has `change(std::span<char> bytes, bool has_grown)` write to the string, which has `size` bytes at least
// then; it returns how many changes it made. False when the key holds something else or there is no room,
// which has been said.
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
    return {entry, change(std::span(entry->mutable_bytes(), entry->size()), has_grown)};
  });
  return true;
}

}  // namespace skein
