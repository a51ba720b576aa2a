#include "replies.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>

#include <skein/resp/reply_errors.h>
#include <skein/resp/reply_writer.h>

#include "sandbox.h"
#include "stack.h"
#include "string_interning.h"

namespace skein::lua {

namespace {

constexpr const char* kCountedField = "ignore_error_stats_update";
// The size limit for a script's status and error replies. Their text is copied several times, and
// lua-memory-limit does not cover the copies.
constexpr std::size_t kLongestLine = 1024 * 1024;

class ReplyPusher {
 public:
  ReplyPusher(lua_State* state, std::string_view reply) : state_(state), at_(reply.data()) {}

  void push_value() {
    const char kind = *at_++;
    switch (kind) {
      case '$': return push_bulk();
      case ':': return lua_pushnumber(state_, static_cast<double>(number()));
      case '*': return push_array();
      case '+': return wrap("ok", [this] { push(state_, line()); });
      case '-': return push_failure();
      case '#': return lua_pushboolean(state_, line() == "t" ? 1 : 0);
      case ',':
        return wrap("double", [this] { lua_pushnumber(state_, std::strtod(line().data(), nullptr)); });
      case '(': return wrap("big_number", [this] { push(state_, line()); });
      case '=': return wrap("verbatim_string", [this] { push_verbatim(); });
      case '%': return wrap("map", [this] { push_pairs(true); });
      case '~': return wrap("set", [this] { push_pairs(false); });
      case '|':
        // Skip RESP3 attributes, which are not exposed to scripts.
        push_pairs(true);
        lua_pop(state_, 1);
        return push_value();
      default: (void)line(); return lua_pushnil(state_);
    }
  }

 private:
  std::string_view line() {
    const char* const begin = at_;
    while (*at_ != '\r') ++at_;
    at_ += 2;
    return {begin, at_ - 2};
  }
  std::int64_t number() {
    const bool is_negative = *at_ == '-';
    std::uint64_t value = 0;
    for (at_ += is_negative ? 1 : 0; *at_ != '\r'; ++at_)
      value = value * 10 + static_cast<unsigned>(*at_ - '0');
    at_ += 2;
    return static_cast<std::int64_t>(is_negative ? 0 - value : value);
  }
  std::string_view bytes(std::int64_t count) {
    const std::string_view text(at_, static_cast<std::size_t>(count));
    at_ += count + 2;
    return text;
  }
  void reserve_stack() { luaL_checkstack(state_, 5, "the reply is nested too deeply"); }

  template <typename Push>
  void wrap(const char* name, Push&& push_inner) {
    reserve_stack();
    lua_createtable(state_, 0, 1);
    push_inner();
    lua_setfield(state_, -2, name);
  }
  void push_bulk() {
    const std::int64_t size = number();
    size < 0 ? lua_pushboolean(state_, 0) : push(state_, bytes(size));
  }
  // Reads the next elements if all are strings that are long enough to gain from set_strings().
  bool read_group(StringGroup& group) {
    constexpr std::int64_t kShortest = 32;
    const char* const start = at_;
    for (std::string_view& text : group) {
      const std::int64_t size = *at_++ == '$' ? number() : 0;
      if (size < kShortest) {
        at_ = start;
        return false;
      }
      text = bytes(size);
    }
    return true;
  }
  void push_array() {
    const auto count = static_cast<int>(std::min<std::int64_t>(number(), INT32_MAX - 1));
    if (count < 0) return lua_pushboolean(state_, 0);
    reserve_stack();
    Sandbox& box = Sandbox::of(state_);
    lua_createtable(state_, count, 0);
    StringGroup group;
    for (int i = 1; i <= count;) {
      if (count - i + 1 >= std::ssize(group) && read_group(group)) {
        set_strings(state_, i, group);
        i += static_cast<int>(group.size());
      } else {
        push_value();
        lua_rawseti(state_, -2, i++);
      }
      box.spend(state_, Sandbox::kStepsOfString);
    }
  }
  // Pushes a RESP3 map or set as a table. The table is not presized, because that would change the order in
  // which pairs() visits it.
  void push_pairs(bool has_values) {
    reserve_stack();
    lua_newtable(state_);
    for (std::int64_t left = number(); left > 0; --left) {
      push_value();
      has_values ? push_value() : lua_pushboolean(state_, 1);
      lua_rawset(state_, -3);
      Sandbox::of(state_).spend(state_, Sandbox::kStepsOfString);
    }
  }
  void push_verbatim() {
    const std::string_view text = bytes(number());
    lua_newtable(state_);
    set_text(state_, "string", text.substr(4));
    set_text(state_, "format", text.substr(0, 3));
  }
  void push_failure() {
    reserve_stack();
    push_error_reply(state_, line());
    lua_pushboolean(state_, 1);
    lua_setfield(state_, -2, kCountedField);
  }

  lua_State* state_;
  const char* at_;
};

std::string_view without_line_ends(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of("\r\n"), text.size()));
  return text.substr(0, text.find_last_not_of("\r\n") + 1);
}

// Replaces CR and LF with spaces, so that a script cannot inject a second reply into a single-line one.
std::string one_line(std::string_view text) {
  std::string line(text.substr(0, kLongestLine));
  std::replace_if(
      line.begin(), line.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
  return line;
}

// Converts Lua values to RESP. Its methods read the value on top of the Lua stack, and only write_element()
// pops it.
class ValueWriter {
 public:
  ValueWriter(lua_State* state, ReplyWriter& reply)
      : state_(state), box_(Sandbox::of(state)), reply_(reply) {}

  void write() {
    switch (lua_type(state_, -1)) {
      case LUA_TSTRING: return reply_.bulk(to_text(state_, -1));
      case LUA_TNUMBER: return reply_.integer(to_int64(lua_tonumber(state_, -1)));
      case LUA_TBOOLEAN: return write_boolean(lua_toboolean(state_, -1) != 0);
      case LUA_TTABLE: return write_table();
      default: return reply_.null();
    }
  }

  [[nodiscard]] bool is_error() {
    const bool is_so = push_field(state_, -1, "err") == LUA_TSTRING;
    lua_pop(state_, 1);
    return is_so;
  }
  [[nodiscard]] ScriptError error() {
    ScriptError found = read_error(state_);
    found.text.erase(found.text.find_last_not_of("\r\n") + 1);
    return found;
  }

 private:
  void write_boolean(bool value) {
    if (box_.calls->protocol() == 3) return reply_.boolean(value);
    value ? reply_.integer(1) : reply_.null();
  }

  void write_error(const ScriptError& inner) {
    reply_.error(inner.text);
    box_.calls->on_inner_error(inner.text, inner.is_counted);
  }

  // Returns false for a short table without string keys. Scanning it costs less than looking up the field of
  // each reply type.
  bool may_have_fields() {
    constexpr int kMaxScanned = 8;
    lua_pushnil(state_);
    for (int seen = 0; lua_next(state_, -2) != 0; ++seen) {
      const bool stops = seen == kMaxScanned || lua_type(state_, -2) == LUA_TSTRING;
      lua_pop(state_, stops ? 2 : 1);
      if (stops) return true;
    }
    return false;
  }

  void write_table() {
    // A table may contain itself, so stop the recursion when the Lua stack is full.
    if (lua_checkstack(state_, 4) == 0) return write_error({"ERR reached lua stack limit"});
    if (!may_have_fields()) return write_array();
    if (is_error()) return write_error(error());
    const bool is_typed = with_field("ok", LUA_TSTRING, &ValueWriter::write_status) ||
                          with_field("double", LUA_TNUMBER, &ValueWriter::write_double) ||
                          with_field("big_number", LUA_TSTRING, &ValueWriter::write_big_number) ||
                          with_field("verbatim_string", LUA_TTABLE, &ValueWriter::write_verbatim) ||
                          with_field("map", LUA_TTABLE, &ValueWriter::write_map) ||
                          with_field("set", LUA_TTABLE, &ValueWriter::write_set);
    if (!is_typed) write_array();
  }

  bool with_field(std::string_view name, int type, bool (ValueWriter::*write_it)()) {
    const bool has_written = push_field(state_, -1, name) == type && (this->*write_it)();
    lua_pop(state_, 1);
    return has_written;
  }
  bool write_status() {
    reply_.status(one_line(errors::shown(to_text(state_, -1))));
    return true;
  }
  bool write_double() {
    reply_.real(lua_tonumber(state_, -1), Sandbox::of(state_).calls->double_format());
    return true;
  }
  bool write_big_number() {
    reply_.big_number(one_line(to_text(state_, -1)));
    return true;
  }
  bool write_verbatim() {
    const bool has_format = push_field(state_, -1, "format") == LUA_TSTRING;
    const bool is_whole = push_field(state_, -2, "string") == LUA_TSTRING && has_format;
    if (is_whole)
      reply_.verbatim(fmt::format("{:<3}", errors::shown(to_text(state_, -2), 3)), to_text(state_, -1));
    lua_pop(state_, 2);
    return is_whole;
  }
  bool write_map() { return write_pairs(true); }
  bool write_set() { return write_pairs(false); }

  void write_element() {
    write();
    lua_pop(state_, 1);
    box_.spend(state_, 8);
    if (reply_.output().has_passed_bound()) raise(state_, "%s", kNoMemory);
  }

  // Writes a table as a RESP map or set. A weak table can lose entries after the length has been written, in
  // which case the reply is padded with nulls.
  bool write_pairs(bool has_values) {
    std::size_t left = 0;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1)) ++left;
    has_values ? reply_.map(left) : reply_.set(left);
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; --left) {
      lua_pushvalue(state_, -2);
      write_element();
      has_values ? write_element() : lua_pop(state_, 1);
    }
    for (left *= has_values ? 2 : 1; left > 0; --left) reply_.null();
    return true;
  }

  // Writes a table as a RESP array. As in Redis, the array ends at the first nil.
  void write_array() {
    int count = 0;
    for (bool goes_on = true; goes_on; count += goes_on ? 1 : 0) {
      lua_rawgeti(state_, -1, count + 1);
      goes_on = !lua_isnil(state_, -1);
      lua_pop(state_, 1);
    }
    reply_.array(static_cast<std::size_t>(count));
    for (int i = 1; i <= count; ++i) {
      lua_rawgeti(state_, -1, i);
      write_element();
    }
  }

  lua_State* state_;
  Sandbox& box_;
  ReplyWriter& reply_;
};

void push_as_text(lua_State* state, int index) {
  if (lua_isstring(state, index) != 0) return lua_pushvalue(state, index);
  if (lua_isnil(state, index)) return push(state, "nil");
  if (lua_isboolean(state, index)) return push(state, lua_toboolean(state, index) != 0 ? "true" : "false");
  lua_pushfstring(state, "%s: %p", luaL_typename(state, index), lua_topointer(state, index));
}

}  // namespace

void push_reply(lua_State* state, std::string_view reply) { ReplyPusher(state, reply).push_value(); }

void push_error_reply(lua_State* state, std::string_view text) {
  text = errors::shown(text);
  const std::size_t blank = text.find(' ');
  if (blank == std::string_view::npos) return push_error_table(state, without_line_ends(text));
  lua_createtable(state, 0, 1);
  push(state, text.substr(0, blank + 1));
  push(state, without_line_ends(text.substr(blank + 1)));
  lua_concat(state, 2);
  lua_setfield(state, -2, "err");
}

std::optional<ScriptError> write_reply(lua_State* state, ReplyWriter& reply) {
  ValueWriter writer(state, reply);
  if (lua_istable(state, -1) && writer.is_error()) return writer.error();
  writer.write();
  if (reply.output().has_passed_bound()) raise(state, "%s", kNoMemory);
  lua_pop(state, 1);
  return std::nullopt;
}

// Copies the error into a new table before adding its location, because a table that the script raised may be
// read-only or have metamethods.
int locate_error(lua_State* state) {
  lua_settop(state, 1);
  lua_createtable(state, 0, 4);
  if (lua_istable(state, 1)) {
    for (const char* name : {"err", kCountedField}) {
      push_field(state, 1, name);
      lua_setfield(state, 2, name);
    }
  } else {
    push(state, "ERR ");
    push_as_text(state, 1);
    lua_concat(state, 2);
    lua_setfield(state, 2, "err");
  }
  lua_Debug frame{};
  for (int level = 1; lua_getstack(state, level, &frame) != 0; ++level) {
    lua_getinfo(state, "Sl", &frame);
    if (std::strcmp(frame.what, "C") == 0) continue;
    set_text(state, "source", frame.source);
    set_number(state, "line", frame.currentline);
    break;
  }
  return 1;
}

ScriptError read_error(lua_State* state) {
  push_field(state, -1, "err");
  push_field(state, -2, kCountedField);
  ScriptError error{"ERR unknown error", lua_isboolean(state, -1) && lua_toboolean(state, -1) != 0};
  if (lua_isstring(state, -2) != 0) error.text = errors::shown(to_text(state, -2), kLongestLine);
  lua_pop(state, 2);
  return error;
}

std::string read_error_location(lua_State* state) {
  const bool has_source = push_field(state, -1, "source") == LUA_TSTRING;
  push_field(state, -2, "line");
  std::string location;
  if (has_source)
    location = fmt::format("{}:{}", to_text(state, -2).substr(0, kLongestLine), lua_tointeger(state, -1));
  lua_pop(state, 2);
  return location;
}

}  // namespace skein::lua
