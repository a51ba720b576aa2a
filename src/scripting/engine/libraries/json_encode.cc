// Implements cjson.encode. Lua's stack limit bounds the recursion, even if encode_max_depth is higher.
#include <algorithm>
#include <array>
#include <climits>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "json.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

constexpr auto kNeedsEscape = [] {
  std::array<bool, 256> table{};
  std::fill_n(table.begin(), ' ', true);
  table['"'] = table['\\'] = table['/'] = table[0x7f] = true;
  return table;
}();

class JsonEncoder {
 public:
  JsonEncoder(lua_State* state, const JsonSettings& settings)
      : state_(state), box_(Sandbox::of(state)), settings_(settings), text_(state) {}

  // Appends the JSON encoding of the value on top of the Lua stack.
  void add_value(int depth) {
    box_.spend(state_, 8);
    switch (lua_type(state_, -1)) {
      case LUA_TSTRING: return add_string(to_text(state_, -1));
      case LUA_TNUMBER: return add_number(-1);
      case LUA_TBOOLEAN: return text_.add(lua_toboolean(state_, -1) != 0 ? "true" : "false");
      case LUA_TTABLE: return add_table(depth + 1);
      case LUA_TNIL:
      case LUA_TLIGHTUSERDATA: return text_.add("null");
      default: refuse(-1, "type not supported");
    }
  }
  void push() const { text_.push(); }

 private:
  [[noreturn]] void refuse(int index, const char* why) {
    raise(state_, "Cannot serialise %s: %s", luaL_typename(state_, index), why);
  }

  void add_escaped(char byte) {
    constexpr std::string_view kNamed = "\b\t\n\f\r\"\\/";
    constexpr std::string_view kNames = "btnfr\"\\/";
    text_.add('\\');
    if (const std::size_t known = kNamed.find(byte); known != std::string_view::npos)
      return text_.add(kNames[known]);
    fmt::format_to(text_.extend(5), "u{:04x}", static_cast<int>(byte));
  }

  void add_string(std::string_view rest) {
    const auto needs_escape = [](char byte) { return kNeedsEscape[static_cast<unsigned char>(byte)]; };
    text_.add('"');
    while (!rest.empty()) {
      const auto plain =
          static_cast<std::size_t>(std::find_if(rest.begin(), rest.end(), needs_escape) - rest.begin());
      text_.add(rest.substr(0, plain));
      if (plain < rest.size()) add_escaped(rest[plain]);
      rest.remove_prefix(std::min(plain + 1, rest.size()));
      box_.spend(state_, 1 + plain / 4);
    }
    text_.add('"');
  }

  void add_number(int index) {
    const double number = lua_tonumber(state_, index);
    if (!std::isfinite(number)) {
      if (settings_.encodes_invalid == JsonSettings::kRefused) refuse(index, "must not be NaN or Inf");
      if (settings_.encodes_invalid == JsonSettings::kNull) return text_.add("null");
      if (std::isnan(number)) return text_.add("nan");
    }
    char buffer[kNumberBufferSize];
    text_.add(write_number(buffer, number, settings_.precision));
  }

  // Returns the array length of the table on top of the stack, or 0 if it must be encoded as a JSON object.
  // An empty table becomes an object.
  int array_length() {
    double last = 0;
    double count = 0;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1)) {
      const double key = lua_type(state_, -2) == LUA_TNUMBER ? lua_tonumber(state_, -2) : 0;
      if (key < 1 || key != std::floor(key) || key >= INT_MAX) {
        lua_pop(state_, 2);
        return 0;
      }
      last = std::max(last, key);
      ++count;
    }
    const bool is_sparse =
        settings_.sparse_ratio > 0 && last > count * settings_.sparse_ratio && last > settings_.sparse_safe;
    if (is_sparse && settings_.converts_sparse == 0) refuse(-1, "excessively sparse array");
    return is_sparse ? 0 : static_cast<int>(last);
  }

  void add_table(int depth) {
    if (depth > settings_.encode_depth || lua_checkstack(state_, 3) == 0)
      raise(state_, "Cannot serialise, excessive nesting (%d)", depth);
    const int length = array_length();
    if (length == 0) return add_object(depth);
    for (int i = 1; i <= length; ++i, lua_pop(state_, 1)) {
      text_.add(i == 1 ? '[' : ',');
      lua_rawgeti(state_, -1, i);
      add_value(depth);
    }
    text_.add(']');
  }

  void add_object(int depth) {
    text_.add('{');
    bool is_first = true;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1)) {
      if (!std::exchange(is_first, false)) text_.add(',');
      add_key();
      text_.add(':');
      add_value(depth);
    }
    text_.add('}');
  }

  void add_key() {
    if (lua_type(state_, -2) == LUA_TSTRING) return add_string(to_text(state_, -2));
    if (lua_type(state_, -2) != LUA_TNUMBER) refuse(-2, "table key must be a number or string");
    text_.add('"');
    add_number(-2);
    text_.add('"');
  }

  lua_State* state_;
  Sandbox& box_;
  const JsonSettings& settings_;
  Text text_;
};

}  // namespace

void encode_json(lua_State* state, const JsonSettings& settings) {
  JsonEncoder encoder(state, settings);
  encoder.add_value(0);
  encoder.push();
}

}  // namespace skein::lua
