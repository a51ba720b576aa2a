// Values and replies as the debugger shows them.
#pragma once

#include <string>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

// No text is much longer, whatever the value holds.
inline constexpr std::size_t kLongestShown = 1024 * 1024;

[[nodiscard]] std::string show_value(lua_State* state, int index);
// Of a reply that is whole and sound.
[[nodiscard]] std::string show_reply(std::string_view reply);

}  // namespace skein::lua
