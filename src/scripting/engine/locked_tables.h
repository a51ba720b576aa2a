// Tables that scripts can read and not change: the globals, the libraries, the metatable of strings.
//
// Lua 5.1 has no such thing. A locked table is an empty one whose metatable leads to the contents and refuses
// writes; scripts never get hold of the contents or of that metatable. The functions that would go past a
// metatable (rawget, rawset, next, pairs, setmetatable, those of `table`) are replaced by ones that ask here.
#pragma once

#include <lua5.1/lua.hpp>

namespace skein::lua {

// Replaces the table on top of the stack by a locked one with these contents. getmetatable shows the
// metatable of the contents, locked too.
void lock_table(lua_State* state);
// The locked table at `index` shows the table on top of the stack from now on, which is popped.
void set_contents(lua_State* state, int index);

// Replaces a locked table by its contents, for a function that only reads, and says whether it was one.
bool see_through(lua_State* state, int index);
// Raises redis's error where the value is a locked table.
void check_unlocked(lua_State* state, int index);
// As lua_getmetatable, but what a script may see.
[[nodiscard]] bool push_shown_metatable(lua_State* state, int index);

// Reading a field that the table on top of the stack lacks is an error from now on; but `server` is
// another name for its field `redis`.
void refuse_missing_fields(lua_State* state);

}  // namespace skein::lua
