// Replaces the function with which Lua interns strings, so that every byte of a string is hashed.
//
// Stock Lua 5.1 hashes at most 31 bytes, spread over the string. Strings that differ only elsewhere share a
// hash chain, both in the string table and as table keys, so creating them takes quadratic time. The linker
// redirects Lua's calls of luaS_newlstr to string_interning.cc (see cmake/SkeinLibraries.cmake).
#pragma once

#include <lua5.1/lua.hpp>

namespace skein::lua {

// Returns whether the linked Lua lays out its state and its strings as the replacement expects.
[[nodiscard]] bool has_expected_layout(lua_State* state);

}  // namespace skein::lua
