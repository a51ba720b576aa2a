// Helpers shared by the hash commands.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/spec.h>
#include <skein/keyspace/hash_entry.h>

namespace skein {

[[nodiscard]] SpecList hash_set_commands();
[[nodiscard]] SpecList hash_get_commands();
[[nodiscard]] SpecList hash_all_commands();
[[nodiscard]] SpecList hash_number_commands();
[[nodiscard]] SpecList hash_expiry_commands();
[[nodiscard]] SpecList hash_with_expiry_commands();

using FieldNames = std::span<const std::string_view>;

// Looks up the hash for reading. If the key does not exist, calls `missing` to write the reply. If the key
// has another type, replies with WRONGTYPE. Returns null in both cases.
template <typename Missing>
[[nodiscard]] const Entry* read_hash(Call& call, Missing&& missing) {
  return read_typed(call, call.key(1), ValueType::kHash, std::forward<Missing>(missing));
}

// Modifies the hash through `change(HashEditor&)`, which returns the number of changes it made. If the key
// has another type, replies with WRONGTYPE and returns false.
template <typename Change>
bool edit_hash(Call& call, KeyEvent event, Change&& change) {
  return edit_typed<HashEditor>(call, call.key(1), ValueType::kHash, event, std::forward<Change>(change));
}

// Like edit_hash(), but first deletes those of the given fields that have expired. `step` is 1 if `args`
// lists field names, and 2 if it lists field-value pairs.
template <typename Change>
bool edit_fields(Call& call, KeyEvent event, FieldNames args, std::size_t step, Change&& change) {
  if (call.db().expiring_hashes() > 0) call.db().expire_fields(call.key(1), args, step);
  return edit_hash(call, event, std::forward<Change>(change));
}

// Sets a field's value without clearing its TTL. Returns the field's expiry time, if it has one.
inline std::optional<UnixMillis> update_field(HashEditor& hash, std::string_view field,
                                              std::string_view value) {
  const auto expiry = hash.expiry_of(field);
  hash.put(field, value, expiry);
  return expiry;
}

}  // namespace skein
