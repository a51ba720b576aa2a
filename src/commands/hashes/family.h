// Declarations that the files of the hash family share.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/spec.h>
#include <skein/keyspace/hash_entry.h>

namespace skein {

[[nodiscard]] SpecList hash_set_commands();          // set.cc
[[nodiscard]] SpecList hash_get_commands();          // get.cc
[[nodiscard]] SpecList hash_all_commands();          // all.cc
[[nodiscard]] SpecList hash_number_commands();       // numbers.cc
[[nodiscard]] SpecList hash_expiry_commands();       // field_expiry.cc
[[nodiscard]] SpecList hash_with_expiry_commands();  // with_expiry.cc

using FieldNames = std::span<const std::string_view>;

// The hash to read, or null once the call has been answered: by `missing` where there is none, or refused.
template <typename Missing>
[[nodiscard]] const Entry* read_hash(Call& call, Missing&& missing) {
  return read_typed(call, call.key(1), ValueType::kHash, std::forward<Missing>(missing));
}

// `change(HashEditor&)` returns how many changes it made. False when the key holds something else, which has
// been said.
template <typename Change>
bool edit_hash(Call& call, KeyEvent event, Change&& change) {
  return edit_typed<HashEditor>(call, call.key(1), ValueType::kHash, event, std::forward<Change>(change));
}

// As `edit_hash`, for a change of the fields that every `step`th word names: none of them has expired then.
template <typename Change>
bool edit_fields(Call& call, KeyEvent event, FieldNames words, std::size_t step, Change&& change) {
  if (call.db().expiring_hashes() > 0) call.db().expire_fields(call.key(1), words, step);
  return edit_hash(call, event, std::forward<Change>(change));
}

// Gives a field a value, and returns the expiry that it keeps.
inline std::optional<UnixMillis> update_field(HashEditor& hash, std::string_view field,
                                              std::string_view value) {
  const auto expiry = hash.expiry_of(field);
  hash.put(field, value);
  if (expiry) hash.set_expiry(field, expiry);
  return expiry;
}

}  // namespace skein
