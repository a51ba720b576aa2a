// Replaces some of Lua's global functions, so that scripts cannot modify read-only tables, load bytecode or
// evade SCRIPT KILL.
#include <climits>

#include "fast_errors.h"
#include "libraries.h"
#include "locked_tables.h"
#include "sandbox.h"
#include "stack.h"
#include "state_layout.h"

namespace skein::lua {

namespace {

int read_through(lua_State* state) {
  unwrap_proxy(state, 1);
  return call_stock(state);
}

int write_unless_locked(lua_State* state) {
  check_unlocked(state, 1);
  return call_stock(state);
}

// Implements next(). A read-only table is an empty proxy, so it is replaced with its contents.
int next_pair(lua_State* state) {
  if (!is_plain_table(state, 1)) {
    luaL_checktype(state, 1, LUA_TTABLE);
    unwrap_proxy(state, 1);
  }
  lua_settop(state, 2);
  if (lua_next(state, 1) != 0) return 2;
  lua_pushnil(state);
  return 1;
}

// Implements pairs(). Its upvalue is next_pair().
int pairs(lua_State* state) {
  if (!is_plain_table(state, 1)) luaL_checktype(state, 1, LUA_TTABLE);
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_pushvalue(state, 1);
  lua_pushnil(state);
  return 3;
}

// Implements type(). Its upvalues are the names of the types, so that it need not intern a string.
int type_name(lua_State* state) {
  const int type = lua_type(state, 1);
  luaL_argcheck(state, type != LUA_TNONE, 1, "value expected");
  lua_pushvalue(state, lua_upvalueindex(type + 1));
  return 1;
}

int get_metatable(lua_State* state) {
  luaL_checkany(state, 1);
  if (!push_shown_metatable(state, 1)) {
    lua_pushnil(state);
  } else if (push_field(state, -1, "__metatable") == LUA_TNIL) {
    lua_pop(state, 1);
  }
  return 1;
}

int unpack(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  const std::int64_t first = luaL_optint(state, 2, 1);
  const std::int64_t last =
      lua_isnoneornil(state, 3) ? static_cast<int>(lua_objlen(state, 1)) : luaL_checkint(state, 3);
  if (first > last) return 0;
  const std::int64_t count = last - first + 1;
  if (count > INT_MAX / 2 || lua_checkstack(state, static_cast<int>(count)) == 0)
    raise(state, "too many results to unpack");
  for (std::int64_t i = first; i <= last; ++i) lua_rawgeti(state, 1, static_cast<int>(i));
  return static_cast<int>(count);
}

int error_quickly(lua_State* state) {
  allow_fast_error(state);
  return call_stock(state);
}

int assert_quickly(lua_State* state) {
  return lua_toboolean(state, 1) != 0 ? lua_gettop(state) : error_quickly(state);
}

// Implements pcall(). As in Redis, an error table is replaced by the string in its `err` field.
int protected_call(lua_State* state) {
  luaL_checkany(state, 1);
  lua_pushboolean(state, 1);
  lua_insert(state, 1);
  if (lua_pcall(state, lua_gettop(state) - 2, LUA_MULTRET, 0) == 0) return lua_gettop(state);
  lua_pushboolean(state, 0);
  lua_replace(state, 1);
  if (lua_istable(state, 2)) {
    lua_getfield(state, 2, "err");
    if (lua_isstring(state, 3) != 0) lua_replace(state, 2);
  }
  return lua_gettop(state);
}

// Wraps an xpcall handler, and skips it if the script is being aborted. Lua disables hooks while handling an
// error raised by a hook, so nothing could interrupt a handler that loops forever.
int handle_unless_aborting(lua_State* state) {
  lua_settop(state, 1);
  Sandbox& box = Sandbox::of(state);
  if (box.is_aborting()) return 1;
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  lua_call(state, 1, 1);
  return 1;
}

int call_with_handler(lua_State* state) {
  luaL_checkany(state, 2);
  lua_settop(state, 2);
  if (lua_isfunction(state, 2)) lua_pushcclosure(state, handle_unless_aborting, 1);
  return call_stock(state);
}

int give_loaded(lua_State* state, int status) {
  if (status == 0) return 1;
  lua_pushnil(state);
  lua_insert(state, -2);
  return 2;
}

int load_string(lua_State* state) {
  const std::string_view text = check_text(state, 1);
  return give_loaded(state, Sandbox::of(state).load(state, text, luaL_optstring(state, 2, text.data())));
}

// Implements load(). It reads the whole source before parsing, because script code must not run while the
// parser is active.
int load_pieces(lua_State* state) {
  const char* const name = luaL_optstring(state, 2, "=(load)");
  luaL_checktype(state, 1, LUA_TFUNCTION);
  Sandbox& box = Sandbox::of(state);
  Text text(state);
  for (; text.view().size() <= ScriptEngine::kLargestSource; lua_pop(state, 1)) {
    box.spend(state, 16);
    lua_pushvalue(state, 1);
    if (const int status = lua_pcall(state, 0, 1, 0); status != 0) return give_loaded(state, status);
    if (!lua_isnil(state, -1) && lua_isstring(state, -1) == 0) {
      luaL_where(state, 1);
      push(state, "reader function must return a string");
      lua_concat(state, 2);
      return give_loaded(state, LUA_ERRRUN);
    }
    if (to_text(state, -1).empty()) break;
    text.add(to_text(state, -1));
  }
  return give_loaded(state, box.load(state, text.view(), name));
}

int collect_garbage(lua_State* state) {
  Sandbox& box = Sandbox::of(state);
  box.request_cleanup();
  box.check_interrupt(state);
  return call_stock(state);
}

int set_environment(lua_State* state) {
  Sandbox::of(state).request_cleanup();
  return call_stock(state);
}

int new_proxy(lua_State* state) {
  lua_settop(state, 1);
  lua_newuserdata(state, 0);
  if (lua_toboolean(state, 1) == 0) return 1;
  Sandbox::of(state).keep_until_end(state);
  if (lua_isboolean(state, 1)) {
    lua_newtable(state);
  } else {
    luaL_argcheck(state, lua_type(state, 1) == LUA_TUSERDATA && lua_getmetatable(state, 1) != 0, 1,
                  "boolean or proxy expected");
  }
  lua_setmetatable(state, 2);
  return 1;
}

constexpr luaL_Reg kBasics[] = {
    {"getmetatable", get_metatable},
    {"unpack", unpack},
    {"pcall", protected_call},
    {"loadstring", load_string},
    {"load", load_pieces},
    {"newproxy", new_proxy},
    {"next", next_pair},
};

void remove_globals(lua_State* state, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    lua_pushnil(state);
    lua_setfield(state, -2, name);
  }
}

}  // namespace

void open_basics(lua_State* state) {
  open_stock(state, luaopen_base);
  lua_pop(state, 1);
  for (int type = LUA_TNIL; type <= LUA_TTHREAD; ++type) lua_pushstring(state, lua_typename(state, type));
  lua_pushcclosure(state, type_name, LUA_TTHREAD + 1);
  lua_setfield(state, -2, "type");
  lua_pushcfunction(state, next_pair);
  lua_pushcclosure(state, pairs, 1);
  lua_setfield(state, -2, "pairs");
  wrap_stock(state, "rawget", read_through);
  wrap_stock(state, "rawset", write_unless_locked);
  wrap_stock(state, "setmetatable", write_unless_locked);
  wrap_stock(state, "error", error_quickly);
  wrap_stock(state, "assert", assert_quickly);
  wrap_stock(state, "xpcall", call_with_handler);
  wrap_stock(state, "collectgarbage", collect_garbage);
  wrap_stock(state, "setfenv", set_environment);
  set_functions(state, kBasics);
  remove_globals(state, {"dofile", "loadfile", "print"});
  if (!Sandbox::of(state).options.has_deprecated_api)
    remove_globals(state, {"getfenv", "setfenv", "newproxy"});
}

}  // namespace skein::lua
