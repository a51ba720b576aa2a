// Replies between the protocol and Lua, both ways, and the error objects of redis.
#pragma once

#include <string_view>

#include <lua5.1/lua.hpp>

#include <skein/scripting/engine/script_engine.h>

namespace skein::lua {

// Pushes the reply of a command, which is whole and sound.
void push_reply(lua_State* state, std::string_view reply);
// Pushes {err = text}. A text of one word gets the code ERR.
void push_error_reply(lua_State* state, std::string_view text);

// Writes the value on top of the stack, and pops it. An error object is returned instead, unless it is inside
// another table.
[[nodiscard]] std::optional<ScriptError> write_reply(lua_State* state, ReplyWriter& reply);

// Lua's message handler: turns any error into an object that knows its `source` and `line`.
int locate_error(lua_State* state);
// Of the error object on top of the stack.
[[nodiscard]] ScriptError read_error(lua_State* state);
// "<source>:<line>" of it; empty where it does not say.
[[nodiscard]] std::string read_error_place(lua_State* state);

}  // namespace skein::lua
