#include "locked_tables.h"

#include "stack.h"
#include "state_layout.h"

namespace skein::lua {

namespace {

constexpr const char* kLocked = "Attempt to modify a readonly table";

// The fields of a read-only proxy's metatable. Integer keys avoid hashing a string on each lookup.
enum Field : int { kMark = 1, kContents, kShownMetatable };
// The address of this variable is the value of kMark. Scripts cannot create it.
char proxy_mark;

int refuse_write(lua_State* state) { raise(state, "%s", kLocked); }

int refuse_missing(lua_State* state) {
  if (lua_gettop(state) != 2) raise(state, "Wrong number of arguments to luaProtectedTableError");
  if (lua_isstring(state, 2) == 0)
    raise(state, "Second argument to luaProtectedTableError must be a string or number");
  // Valkey scripts may use `server` as an alias for `redis`. Resolving it here, rather than defining a
  // global, keeps the list of globals the same as in Redis 7.0.
  if (lua_istable(state, 1) && to_text(state, 2) == "server") {
    push(state, "redis");
    lua_rawget(state, 1);
    if (!lua_isnil(state, -1)) return 1;
  }
  raise(state, "Script attempted to access nonexistent global variable '%s'", lua_tostring(state, 2));
}

// If the value at `index` is a read-only proxy, pushes `field` from its metatable and returns true.
bool push_of_lock(lua_State* state, int index, Field field) {
  if (lua_getmetatable(state, index) == 0) return false;
  lua_rawgeti(state, -1, kMark);
  const bool is_locked = lua_touserdata(state, -1) == &proxy_mark;
  lua_pop(state, 1);
  if (is_locked) lua_rawgeti(state, -1, field);
  lua_remove(state, is_locked ? -2 : -1);
  return is_locked;
}

// Pops a table and makes it the backing table of a proxy, whose metatable must be just below it on the stack.
void put_contents(lua_State* state) {
  lua_pushvalue(state, -1);
  lua_rawseti(state, -3, kContents);
  lua_setfield(state, -2, "__index");
}

}  // namespace

const StackSlot* stock_table_get(TableHeader* table,
                                 const StackSlot* key) asm("__real__Z8luaH_getP5TablePK10lua_TValue");
const StackSlot* stock_table_get_string(TableHeader* table, void* key) asm("_Z11luaH_getstrP5TableP7TString");
// Replaces Lua's luaH_get for reads. It looks a name up directly in a proxy's contents, which saves two of
// the three lookups for each global and library function.
const StackSlot* get_through_proxy(TableHeader* table,
                                   const StackSlot* key) asm("__wrap__Z8luaH_getP5TablePK10lua_TValue");

const StackSlot* get_through_proxy(TableHeader* table, const StackSlot* key) {
  if (key->type != LUA_TSTRING) return stock_table_get(table, key);
  if (const TableHeader* const meta = table->metatable; meta != nullptr && meta->array_size >= kContents) {
    const StackSlot& mark = meta->array[kMark - 1];
    const StackSlot& contents = meta->array[kContents - 1];
    if (mark.type == LUA_TLIGHTUSERDATA && mark.object == &proxy_mark && contents.type == LUA_TTABLE) {
      // Return a copy, so that the contents stay read-only even if a linker also redirects the call in
      // luaH_set.
      thread_local StackSlot found;
      found = *stock_table_get_string(static_cast<TableHeader*>(contents.object), key->object);
      return &found;
    }
  }
  return stock_table_get_string(table, key->object);
}

void lock_table(lua_State* state) {
  const int contents = lua_gettop(state);
  lua_newtable(state);
  lua_createtable(state, kShownMetatable, 2);
  lua_pushcfunction(state, refuse_write);
  lua_pushlightuserdata(state, &proxy_mark);
  lua_rawseti(state, -3, kMark);
  lua_setfield(state, -2, "__newindex");
  if (lua_getmetatable(state, contents) != 0) {
    lock_table(state);
    lua_rawseti(state, -2, kShownMetatable);
  }
  lua_pushvalue(state, contents);
  put_contents(state);
  lua_setmetatable(state, -2);
  lua_replace(state, contents);
}

void set_contents(lua_State* state, int index) {
  lua_getmetatable(state, index);
  lua_insert(state, -2);
  put_contents(state);
  lua_pop(state, 1);
}

bool unwrap_proxy(lua_State* state, int index) {
  if (!push_of_lock(state, index, kContents)) return false;
  lua_replace(state, index);
  return true;
}

void check_unlocked(lua_State* state, int index) {
  if (!push_of_lock(state, index, kMark)) return;
  lua_pushstring(state, kLocked);
  lua_error(state);
}

bool push_shown_metatable(lua_State* state, int index) {
  if (!push_of_lock(state, index, kShownMetatable)) return lua_getmetatable(state, index) != 0;
  if (lua_istable(state, -1)) return true;
  lua_pop(state, 1);
  return false;
}

void refuse_missing_fields(lua_State* state) {
  lua_createtable(state, 0, 1);
  lua_pushcfunction(state, refuse_missing);
  lua_setfield(state, -2, "__index");
  lua_setmetatable(state, -2);
}

}  // namespace skein::lua
