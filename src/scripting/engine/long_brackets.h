// Lets scripts use `[[` inside a `[[...]]` string or comment, as Redis does. Stock Lua 5.1 rejects that, so
// the delimiters are rewritten to the `[=[...]=]` form, in which `[[` is ordinary text.
#pragma once

#include <string_view>

#include "stack.h"

namespace skein::lua {

// Returns whether `message` is Lua's syntax error for a nested `[[`.
[[nodiscard]] bool is_nested_bracket_error(std::string_view message);

// Appends `source` to `out`, adding equals signs to the delimiters of each string or comment that Lua would
// reject. String values and line numbers do not change. Raises a Lua error if the script is killed or memory
// runs out.
void rewrite_nested_brackets(lua_State* state, std::string_view source, Text& out);

}  // namespace skein::lua
