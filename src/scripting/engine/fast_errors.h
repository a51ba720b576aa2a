// Delivers common Lua errors with longjmp, because a C++ exception takes several microseconds.
//
// An error jumps only if there is no destructor to run. First, no native function may lie between the
// protected call and the function that fails. Second, that function must be written in Lua, or have called
// allow_fast_error(). All other errors remain exceptions.
#pragma once

#include <lua5.1/lua.hpp>

namespace skein::lua {

// Declares that the running native function has no live object with a destructor, in any of its C++ frames.
// The caller must raise an error next.
void allow_fast_error(lua_State* state);

}  // namespace skein::lua
