// Replaces the function with which Lua interns strings, so that every byte of a string is hashed.
//
// Stock Lua 5.1 hashes at most 31 bytes, spread over the string. Strings that differ only elsewhere share a
// hash chain, both in the string table and as table keys, so creating them takes quadratic time. The linker
// redirects Lua's calls of luaS_newlstr to string_interning.cc (see cmake/SkeinLibraries.cmake).
#pragma once

#include <array>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

// Stores four strings in the table on top of the stack, starting at index `first`. Each byte of a hash must
// wait for the previous one, so hashing several strings together is faster.
using StringGroup = std::array<std::string_view, 4>;
void set_strings(lua_State* state, int first, const StringGroup& texts);

// Returns whether the linked Lua lays out its state and its strings as the replacement expects.
[[nodiscard]] bool has_expected_layout(lua_State* state);

}  // namespace skein::lua
