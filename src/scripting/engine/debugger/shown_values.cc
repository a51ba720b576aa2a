#include "shown_values.h"

#include <fmt/format.h>

#include <skein/base/text.h>

#include "stack.h"

#include <utility>

namespace skein::lua {

namespace {

void add_shown(std::string& text, lua_State* state, int depth);

bool is_list(lua_State* state) {
  double expected = 1;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) {
    if (lua_type(state, -2) == LUA_TNUMBER && lua_tonumber(state, -2) == expected++) continue;
    lua_pop(state, 2);
    return false;
  }
  return true;
}

void add_shown_table(std::string& text, lua_State* state, int depth) {
  luaL_checkstack(state, 4, "the table is nested too deeply");
  const bool shows_keys = !is_list(state);
  text += '{';
  const char* between = "";
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) {
    if (text.size() > kLongestShown) continue;
    text += std::exchange(between, "; ");
    if (shows_keys) {
      text += '[';
      lua_pushvalue(state, -2);
      add_shown(text, state, depth);
      lua_pop(state, 1);
      text += "]=";
    }
    add_shown(text, state, depth);
  }
  text += '}';
}

// Appends a readable form of the value on top of the Lua stack to `text`.
void add_shown(std::string& text, lua_State* state, int depth) {
  constexpr int kDeepest = 10;
  const int type = lua_type(state, -1);
  if (depth == kDeepest) {
    text += "<max recursion level reached! Nested table?>";
  } else if (type == LUA_TTABLE) {
    add_shown_table(text, state, depth + 1);
  } else if (type == LUA_TSTRING) {
    text += quote(to_text(state, -1).substr(0, kLongestShown));
  } else if (type == LUA_TNUMBER) {
    text += fmt::format("{:g}", lua_tonumber(state, -1));
  } else if (type == LUA_TBOOLEAN) {
    text += lua_toboolean(state, -1) != 0 ? "true" : "false";
  } else if (type == LUA_TNIL) {
    text += "nil";
  } else {
    text +=
        fmt::format("\"{}@{}\"", type == LUA_TLIGHTUSERDATA ? "light-userdata" : lua_typename(state, type),
                    lua_topointer(state, -1));
  }
}

// Consumes one RESP value from `rest`, and appends a readable form of it to `text`.
void add_shown_reply(std::string& text, std::string_view& rest) {
  const std::string_view head = rest.substr(0, rest.find('\r'));
  rest.remove_prefix(head.size() + 2);
  const std::int64_t count = parse_int64(head.substr(1)).value_or(0);
  const auto add_elements = [&](std::string_view opening, char closing, bool are_pairs) {
    text += opening;
    for (std::int64_t i = 0; i < count && text.size() < kLongestShown; ++i) {
      if (i > 0) text += ',';
      add_shown_reply(text, rest);
      if (are_pairs && text.size() < kLongestShown) add_shown_reply(text += " => ", rest);
    }
    text += closing;
  };
  if (count < 0 && (head[0] == '$' || head[0] == '*')) {
    text += "NULL";
    return;
  }
  switch (head[0]) {
    case '*': return add_elements("[", ']', false);
    case '~': return add_elements("~(", ')', false);
    case '%': return add_elements("{", '}', true);
    case '$':
    case '=':
      text += quote(rest.substr(0, std::min(static_cast<std::size_t>(count), kLongestShown)));
      return rest.remove_prefix(static_cast<std::size_t>(count) + 2);
    case ':': text += head.substr(1); break;
    case '_': text += "(null)"; break;
    case '#': text += head == "#t" ? "#true" : "#false"; break;
    case ',': text += fmt::format("(double) {}", head.substr(1)); break;
    default: text += quote(head); break;
  }
}

}  // namespace

std::string show_value(lua_State* state, int index) {
  std::string text;
  lua_pushvalue(state, index);
  add_shown(text, state, 0);
  lua_pop(state, 1);
  return text;
}

std::string show_reply(std::string_view reply) {
  std::string text;
  add_shown_reply(text, reply);
  return text;
}

}  // namespace skein::lua
