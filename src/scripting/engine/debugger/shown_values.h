// Formats Lua values and RESP replies for the debugger's output.
#pragma once

#include <string>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

// The approximate size limit of a formatted value or reply, in bytes.
inline constexpr std::size_t kLongestShown = 1024 * 1024;

[[nodiscard]] std::string show_value(lua_State* state, int index);
// Formats a reply for display. `reply` must be complete and valid RESP.
[[nodiscard]] std::string show_reply(std::string_view reply);

}  // namespace skein::lua
