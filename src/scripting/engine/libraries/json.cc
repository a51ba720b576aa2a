// The `cjson` library. Each instance has its own settings, which its functions share as an upvalue.
#include "json.h"

#include <climits>
#include <new>

#include "fast_errors.h"
#include "libraries.h"
#include "stack.h"

namespace skein::lua {

namespace {

JsonSettings& settings_of(lua_State* state) {
  return *static_cast<JsonSettings*>(lua_touserdata(state, lua_upvalueindex(1)));
}

JsonSettings& settings_for(lua_State* state, int arguments) {
  luaL_argcheck(state, lua_gettop(state) <= arguments, arguments + 1, "found too many arguments");
  lua_settop(state, arguments);
  return settings_of(state);
}

// Updates `setting` from the Lua argument unless that is nil, and pushes the setting's current value.
int exchange_number(lua_State* state, int argument, int& setting, int least, int most) {
  if (!lua_isnil(state, argument)) {
    const int given = luaL_checkint(state, argument);
    if (given < least || given > most)
      luaL_argerror(state, 1, lua_pushfstring(state, "expected integer between %d and %d", least, most));
    setting = given;
  }
  lua_pushinteger(state, setting);
  return 1;
}

int exchange_switch(lua_State* state, int& setting, bool may_be_null = false) {
  const char* const words[] = {"off", "on", may_be_null ? "null" : nullptr, nullptr};
  if (!lua_isnil(state, 1))
    setting = lua_isboolean(state, 1) ? lua_toboolean(state, 1) : luaL_checkoption(state, 1, nullptr, words);
  setting == JsonSettings::kNull ? push(state, "null") : lua_pushboolean(state, setting);
  return 1;
}

template <int JsonSettings::*kSetting, int kMost>
int number_setting(lua_State* state) {
  return exchange_number(state, 1, settings_for(state, 1).*kSetting, 1, kMost);
}

template <int JsonSettings::*kSetting>
int switch_setting(lua_State* state) {
  return exchange_switch(state, settings_for(state, 1).*kSetting, kSetting == &JsonSettings::encodes_invalid);
}

int sparse_settings(lua_State* state) {
  JsonSettings& settings = settings_for(state, 3);
  exchange_switch(state, settings.converts_sparse);
  exchange_number(state, 2, settings.sparse_ratio, 0, INT_MAX);
  exchange_number(state, 3, settings.sparse_safe, 0, INT_MAX);
  return 3;
}

void check_one_argument(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
}

int encode(lua_State* state) {
  check_one_argument(state);
  encode_json(state, settings_of(state));
  return 1;
}

int decode(lua_State* state) {
  check_one_argument(state);
  if (lua_isstring(state, 1) == 0) allow_fast_error(state);
  decode_json(state, settings_of(state), check_text(state, 1));
  return 1;
}

int make_another(lua_State* state) {
  open_cjson(state);
  return 1;
}

constexpr luaL_Reg kJsonFunctions[] = {
    {"encode", encode},
    {"decode", decode},
    {"encode_sparse_array", sparse_settings},
    {"encode_max_depth", number_setting<&JsonSettings::encode_depth, INT_MAX>},
    {"decode_max_depth", number_setting<&JsonSettings::decode_depth, INT_MAX>},
    {"encode_number_precision", number_setting<&JsonSettings::precision, JsonSettings{}.precision>},
    {"encode_keep_buffer", switch_setting<&JsonSettings::keeps_buffer>},
    {"encode_invalid_numbers", switch_setting<&JsonSettings::encodes_invalid>},
    {"decode_invalid_numbers", switch_setting<&JsonSettings::decodes_invalid>},
    {"new", make_another},
};

}  // namespace

void open_cjson(lua_State* state) {
  lua_newtable(state);
  new (lua_newuserdata(state, sizeof(JsonSettings))) JsonSettings;
  for (const luaL_Reg& function : kJsonFunctions) {
    lua_pushvalue(state, -1);
    lua_pushcclosure(state, function.func, 1);
    lua_setfield(state, -3, function.name);
  }
  lua_pop(state, 1);
  lua_pushlightuserdata(state, nullptr);
  lua_setfield(state, -2, "null");
  set_text(state, "_NAME", "cjson");
  set_text(state, "_VERSION", "2.1.0");
}

}  // namespace skein::lua
