// The `table` Lua library. Every loop must be interruptible, because a sparse table with thirty elements can
// have a length of a billion.
#include "libraries.h"
#include "locked_tables.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

std::int64_t check_length(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  return static_cast<int>(lua_objlen(state, 1));
}

void move_element(lua_State* state, Sandbox& box, std::int64_t from, std::int64_t to) {
  box.spend(state, 2);
  lua_rawgeti(state, 1, static_cast<int>(from));
  lua_rawseti(state, 1, static_cast<int>(to));
}

int insert(lua_State* state) {
  const std::int64_t end = check_length(state) + 1;
  if (lua_gettop(state) != 2 && lua_gettop(state) != 3) raise(state, "wrong number of arguments to 'insert'");
  const std::int64_t position = lua_gettop(state) == 3 ? luaL_checkint(state, 2) : end;
  check_unlocked(state, 1);
  if (position < end) {
    Sandbox& box = Sandbox::of(state);
    for (std::int64_t i = end; i > position; --i) move_element(state, box, i - 1, i);
  }
  lua_rawseti(state, 1, static_cast<int>(position));
  return 0;
}

// Implements table.remove. Like table.sort, it needs no read-only check: a read-only table is an empty proxy
// (see locked_tables.h), so it has no elements to change.
int remove(lua_State* state) {
  const std::int64_t last = check_length(state);
  const std::int64_t position = luaL_optint(state, 2, last);
  if (position < 1 || position > last) return 0;
  Sandbox& box = Sandbox::of(state);
  lua_rawgeti(state, 1, static_cast<int>(position));
  for (std::int64_t i = position; i < last; ++i) move_element(state, box, i + 1, i);
  lua_pushnil(state);
  lua_rawseti(state, 1, static_cast<int>(last));
  return 1;
}

int concat(lua_State* state) {
  const std::string_view between = lua_isnoneornil(state, 2) ? "" : check_text(state, 2);
  const std::int64_t length = check_length(state);
  const std::int64_t first = luaL_optint(state, 3, 1);
  const std::int64_t last = luaL_optint(state, 4, length);
  Sandbox& box = Sandbox::of(state);
  Text text(state);
  for (std::int64_t i = first; i <= last; ++i) {
    lua_rawgeti(state, 1, static_cast<int>(i));
    if (lua_isstring(state, -1) == 0) {
      raise(state, "invalid value (%s) at index %d in table for 'concat'", luaL_typename(state, -1),
            static_cast<int>(i));
    }
    char buffer[kNumberBufferSize];
    const std::string_view piece = lua_type(state, -1) == LUA_TNUMBER
                                       ? write_number(buffer, lua_tonumber(state, -1), kLuasDigits)
                                       : to_text(state, -1);
    text.add(piece);
    if (i < last) text.add(between);
    box.spend(state, 4 + (piece.size() + between.size()) / 16);
    lua_pop(state, 1);
  }
  text.push();
  return 1;
}

// Makes table.sort interruptible when its comparator, the upvalue, is a native function.
int counted_comparison(lua_State* state) {
  Sandbox::of(state).spend(state, 8);
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  lua_call(state, 2, 1);
  return 1;
}

// Delegates to Lua's table.sort, so that equal elements end up in the same order as in Redis. A comparator
// written in Lua needs no wrapper, because the instruction hook can already interrupt it.
int sort(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  lua_settop(state, 2);
  if (lua_iscfunction(state, 2) != 0) lua_pushcclosure(state, counted_comparison, 1);
  return call_stock(state);
}

// Calls the table.foreach callback with the key and value on top of the stack, replacing them with its
// result. Returns true if the result is not nil, which stops the iteration.
bool visit_ends(lua_State* state) {
  Sandbox::of(state).spend(state, 8);
  lua_pushvalue(state, 2);
  lua_insert(state, -3);
  lua_call(state, 2, 1);
  return !lua_isnil(state, -1);
}

int for_each(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  luaL_checktype(state, 2, LUA_TFUNCTION);
  unwrap_proxy(state, 1);
  for (lua_pushnil(state); lua_next(state, 1) != 0; lua_pop(state, 1)) {
    lua_pushvalue(state, -2);
    lua_insert(state, -2);
    if (visit_ends(state)) return 1;
  }
  return 0;
}

int for_each_element(lua_State* state) {
  const std::int64_t last = check_length(state);
  luaL_checktype(state, 2, LUA_TFUNCTION);
  for (std::int64_t i = 1; i <= last; ++i, lua_pop(state, 1)) {
    lua_pushinteger(state, i);
    lua_rawgeti(state, 1, static_cast<int>(i));
    if (visit_ends(state)) return 1;
  }
  return 0;
}

constexpr luaL_Reg kTableFunctions[] = {
    {"insert", insert},
    {"remove", remove},
    {"concat", concat},
    {"foreach", for_each},
    {"foreachi", for_each_element},
};

}  // namespace

// Makes table.sort interruptible when it has no comparator. The linker redirects lua_lessthan here.
int stock_less_than(lua_State* state, int left, int right) asm("__real_lua_lessthan");
int counted_less_than(lua_State* state, int left, int right) asm("__wrap_lua_lessthan");

int counted_less_than(lua_State* state, int left, int right) {
  Sandbox::of(state).spend(state, 8);
  return stock_less_than(state, left, right);
}

void open_table(lua_State* state) {
  open_stock(state, luaopen_table);
  set_functions(state, kTableFunctions);
  wrap_stock(state, "sort", sort);
}

}  // namespace skein::lua
