// Converts between RESP replies and Lua values, including Redis's error tables ({err = ...}).
#pragma once

#include <string_view>

#include <lua5.1/lua.hpp>

#include <skein/scripting/engine/script_engine.h>

namespace skein::lua {

// Converts a command's reply to a Lua value and pushes it. `reply` must be complete and valid RESP.
void push_reply(lua_State* state, std::string_view reply);
// Pushes {err = text}. If `text` is a single word, it is prefixed with "ERR".
void push_error_reply(lua_State* state, std::string_view text);

// Pops the script's return value and writes it as RESP. If the value is itself an error table, returns the
// error instead of writing it.
[[nodiscard]] std::optional<ScriptError> write_reply(lua_State* state, ReplyWriter& reply);

// The message handler for lua_pcall. Converts any error to an error table with `source` and `line` fields.
int locate_error(lua_State* state);
// Converts the error table on top of the Lua stack to a ScriptError.
[[nodiscard]] ScriptError read_error(lua_State* state);
// Returns "<source>:<line>" for the error table on top of the stack, or "" if it has no location.
[[nodiscard]] std::string read_error_location(lua_State* state);

}  // namespace skein::lua
