// Declarations that the files of the hash family share.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/spec.h>
#include <skein/keyspace/hash_entry.h>

namespace skein {

[[nodiscard]] SpecList hash_set_commands();     // set.cc
[[nodiscard]] SpecList hash_get_commands();     // get.cc
[[nodiscard]] SpecList hash_all_commands();     // all.cc
[[nodiscard]] SpecList hash_number_commands();  // numbers.cc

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

}  // namespace skein
