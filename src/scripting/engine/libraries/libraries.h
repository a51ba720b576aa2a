// The Lua libraries available to scripts. Each `open_` function pushes a library's table, which the caller
// then makes read-only.
//
// A stock Lua function is used if its running time is bounded by the size of its arguments and it modifies no
// table. The others are reimplemented so that they can be interrupted (Sandbox::spend) and respect read-only
// tables.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include <lua5.1/lua.hpp>

#include <skein/scripting/engine/script_engine.h>

namespace skein::lua {

// Collects the functions that a library registers during FUNCTION LOAD.
struct Registrations {
  std::vector<RegisteredFunction> functions;
  std::set<std::string> names;
  std::size_t bytes = 0;  // The memory used by the registered functions, including names and descriptions.
};

// Adds Lua's base functions and `coroutine` to the globals table, which must be on top of the stack.
void open_basics(lua_State* state);
void open_string(lua_State* state);
void open_table(lua_State* state);
void open_math(lua_State* state);
void open_os(lua_State* state);
void open_cjson(lua_State* state);
void open_cmsgpack(lua_State* state);
void open_struct(lua_State* state);
void open_bit(lua_State* state);
void open_redis(lua_State* state);
// Pushes the restricted `redis` table that a library sees during FUNCTION LOAD.
void open_redis_for_loading(lua_State* state);

int format_string(lua_State* state);
int register_function(lua_State* state);

// Opens a standard Lua library and pushes its table.
inline void open_stock(lua_State* state, lua_CFunction open) {
  lua_pushcfunction(state, open);
  lua_call(state, 0, 1);
}

}  // namespace skein::lua
