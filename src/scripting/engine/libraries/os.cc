// The library `os`. As in Redis 7.4, it has only `clock`, which returns the process's CPU time in seconds.
#include <ctime>

#include "libraries.h"

namespace skein::lua {

void open_os(lua_State* state) {
  const lua_CFunction cpu_seconds = [](lua_State* caller) {
    lua_pushnumber(caller, static_cast<lua_Number>(std::clock()) / CLOCKS_PER_SEC);
    return 1;
  };
  lua_createtable(state, 0, 1);
  lua_pushcfunction(state, cpu_seconds);
  lua_setfield(state, -2, "clock");
}

}  // namespace skein::lua
