// Helpers shared by the set commands.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/set_entry.h>

namespace skein {

[[nodiscard]] SpecList set_change_commands();
[[nodiscard]] SpecList set_read_commands();
[[nodiscard]] SpecList set_algebra_commands();

// Looks up the set for reading. If the key does not exist, calls `missing` to write the reply. If the key has
// another type, replies with WRONGTYPE. Returns null in both cases.
template <typename Missing>
[[nodiscard]] const Entry* read_set(Call& call, Missing&& missing) {
  return read_typed(call, call.key(1), ValueType::kSet, std::forward<Missing>(missing));
}

// Modifies the set through `change(SetEditor&)`, which returns the number of changes it made. If the key has
// another type, replies with WRONGTYPE and returns false.
template <typename Change>
bool edit_set(Call& call, const KeyRef& key, KeyEvent event, Change&& change) {
  return edit_typed<SetEditor>(call, key, ValueType::kSet, event, std::forward<Change>(change));
}

inline constexpr ArgSpec kSetMembersArgs[] = {key_arg(), multiple(text_arg("member"))};

}  // namespace skein
