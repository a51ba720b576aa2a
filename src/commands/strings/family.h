// Declarations that the files of the string family share.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/spec.h>

namespace skein {

// Refuses a key that holds something else.
[[nodiscard]] inline bool is_string(Call& call, const Entry& entry) {
  return is_of_type(call, entry, ValueType::kString);
}

[[nodiscard]] SpecList string_set_commands();   // set.cc
[[nodiscard]] SpecList string_many_commands();  // many.cc
[[nodiscard]] SpecList string_number_commands();
[[nodiscard]] SpecList bounded_increment_commands();  // numbers.cc
[[nodiscard]] SpecList string_part_commands();        // parts.cc
[[nodiscard]] SpecList string_lcs_commands();         // lcs.cc
[[nodiscard]] SpecList string_comparison_commands();  // comparison.cc

// Writes the string at `key`, or null; counts as a read. False when it holds something else.
bool reply_value(Call& call, const KeyRef& key);

}  // namespace skein
