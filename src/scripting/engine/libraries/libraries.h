// The libraries that scripts have. Each `open_` pushes the table of one, not yet locked.
//
// Lua's own functions serve wherever their work is bounded by the size of their arguments and they change no
// table. The others are written here: they count their steps (Sandbox::spend), and respect locked tables.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include <lua5.1/lua.hpp>

#include <skein/scripting/engine/script_engine.h>

namespace skein::lua {

// The functions of the library that is being loaded.
struct Registrations {
  std::vector<RegisteredFunction> functions;
  std::set<std::string> names;
  std::size_t bytes = 0;  // of names and descriptions
};

// The functions without a library, and `coroutine`, into the table of globals, which is on top of the stack.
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
// The `redis` that a library sees while it is loaded.
void open_redis_for_loading(lua_State* state);

int format_string(lua_State* state);
int register_function(lua_State* state);

// Pushes the table that one of Lua's own libraries opens.
inline void open_stock(lua_State* state, lua_CFunction open) {
  lua_pushcfunction(state, open);
  lua_call(state, 0, 1);
}

}  // namespace skein::lua
