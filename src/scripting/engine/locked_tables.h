// Read-only Lua tables, which protect the globals, the libraries and the string metatable from scripts.
//
// Stock Lua 5.1 has no read-only tables, so each is an empty proxy whose metatable forwards reads to a
// backing table and rejects writes. Scripts can reach neither that metatable nor the backing table. Functions
// that bypass metatables (rawget, rawset, next, pairs, setmetatable and table.*) are replaced with versions
// that know about proxies.
#pragma once

#include <lua5.1/lua.hpp>

namespace skein::lua {

// Replaces the table on top of the stack with a read-only proxy for it. getmetatable() on the proxy returns a
// read-only view of the original table's metatable.
void lock_table(lua_State* state);
// Pops a table and makes it the backing table of the read-only proxy at `index`.
void set_contents(lua_State* state, int index);

// If the value at `index` is a read-only proxy, replaces it with its backing table and returns true. The
// caller must not modify that table.
bool unwrap_proxy(lua_State* state, int index);
// Raises "Attempt to modify a readonly table" if the value at `index` is a read-only proxy.
void check_unlocked(lua_State* state, int index);
// Like lua_getmetatable, but never exposes the internal metatable of a read-only proxy.
[[nodiscard]] bool push_shown_metatable(lua_State* state, int index);

// Makes it an error to read a missing field of the table on top of the stack. The exception is `server`,
// which is an alias for `redis`.
void refuse_missing_fields(lua_State* state);

}  // namespace skein::lua
