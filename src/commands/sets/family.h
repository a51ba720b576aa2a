// Declarations that the files of the set family share.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/set_entry.h>

namespace skein {

[[nodiscard]] SpecList set_change_commands();   // change.cc
[[nodiscard]] SpecList set_read_commands();     // read.cc
[[nodiscard]] SpecList set_algebra_commands();  // algebra.cc

// The set to read, or null once the call has been answered: by `missing` where there is none, or refused.
template <typename Missing>
[[nodiscard]] const Entry* read_set(Call& call, Missing&& missing) {
  return read_typed(call, call.key(1), ValueType::kSet, std::forward<Missing>(missing));
}

// `change(SetEditor&)` returns how many changes it made. False when the key holds something else, which has
// been said.
template <typename Change>
bool edit_set(Call& call, const KeyRef& key, KeyEvent event, Change&& change) {
  return edit_typed<SetEditor>(call, key, ValueType::kSet, event, std::forward<Change>(change));
}

inline constexpr ArgSpec kMembersArgs[] = {key_arg(), multiple(text_arg("member"))};

}  // namespace skein
