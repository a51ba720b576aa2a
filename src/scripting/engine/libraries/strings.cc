// Interruptible versions of the Lua `string` functions that can run for a long time on small arguments:
// pattern matching and string.rep.
#include <algorithm>
#include <cstring>

#include "libraries.h"
#include "pattern.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

// Converts the optional third argument of string.find or string.match to an offset. The argument is 1-based,
// and counts from the end if negative.
std::size_t start_in(lua_State* state, std::string_view subject) {
  const auto size = static_cast<lua_Integer>(subject.size());
  const lua_Integer given = luaL_optinteger(state, 3, 1);
  return static_cast<std::size_t>(std::clamp<lua_Integer>(given < 0 ? given + size : given - 1, 0, size));
}

// Returns the first position in [start, last] at which the pattern matches.
std::optional<std::size_t> search(Pattern& pattern, std::string_view subject, std::size_t start,
                                  std::size_t last) {
  const char literal = start < last ? pattern.first_literal() : '\0';
  for (std::size_t at = start; at <= last; ++at) {
    if (literal != '\0') at = std::min(subject.find(literal, at), last);
    if (pattern.matches_at(at)) return at;
  }
  return std::nullopt;
}

int push_span(lua_State* state, std::size_t begin, std::size_t end) {
  lua_pushinteger(state, static_cast<lua_Integer>(begin + 1));
  lua_pushinteger(state, static_cast<lua_Integer>(end));
  return 2;
}

int push_nil(lua_State* state) {
  lua_pushnil(state);
  return 1;
}

int find(lua_State* state) {
  const std::string_view subject = check_text(state, 1);
  const std::string_view wanted = check_text(state, 2);
  const std::size_t start = start_in(state, subject);
  if (lua_toboolean(state, 4) != 0 || std::strpbrk(wanted.data(), "^$*+?.([%-") == nullptr) {
    // A plain search need not be interruptible, because memmem takes linear time on any input.
    const void* found = memmem(subject.data() + start, subject.size() - start, wanted.data(), wanted.size());
    if (found == nullptr) return push_nil(state);
    const auto begin = static_cast<std::size_t>(static_cast<const char*>(found) - subject.data());
    return push_span(state, begin, begin + wanted.size());
  }
  Pattern pattern(state, subject, wanted);
  const auto begin = search(pattern, subject, start, pattern.take_anchor() ? start : subject.size());
  if (!begin) return push_nil(state);
  const int count = push_span(state, *begin, pattern.end());
  return count + (pattern.captures() > 0 ? pattern.push_captures() : 0);
}

int match(lua_State* state) {
  const std::string_view subject = check_text(state, 1);
  Pattern pattern(state, subject, check_text(state, 2));
  const std::size_t start = start_in(state, subject);
  const bool is_found =
      search(pattern, subject, start, pattern.take_anchor() ? start : subject.size()).has_value();
  return is_found ? pattern.push_captures() : push_nil(state);
}

// The iterator returned by string.gmatch. Its upvalues are the subject, the pattern and the next offset.
int next_match(lua_State* state) {
  const std::string_view subject = to_text(state, lua_upvalueindex(1));
  Pattern pattern(state, subject, to_text(state, lua_upvalueindex(2)));
  if (!search(pattern, subject, static_cast<std::size_t>(lua_tointeger(state, lua_upvalueindex(3))),
              subject.size()))
    return 0;
  lua_pushinteger(state, static_cast<lua_Integer>(pattern.end() + (pattern.whole().empty() ? 1 : 0)));
  lua_replace(state, lua_upvalueindex(3));
  return pattern.push_captures();
}

int all_matches(lua_State* state) {
  (void)check_text(state, 1);
  (void)check_text(state, 2);
  lua_settop(state, 2);
  lua_pushinteger(state, 0);
  lua_pushcclosure(state, next_match, 3);
  return 1;
}

void add_template(lua_State* state, const Pattern& pattern, Text& text) {
  const std::string_view form = to_text(state, 3);
  Sandbox& box = Sandbox::of(state);
  for (std::size_t i = 0; i < form.size(); ++i) {
    box.spend(state, 1);
    const bool is_escaped = form[i] == '%';
    const char byte = form.data()[is_escaped ? ++i : i];  // A trailing '%' reads the NUL terminator.
    if (!is_escaped || byte < '0' || byte > '9') {
      text.add(byte);
    } else if (byte == '0') {
      text.add(pattern.whole());
    } else {
      pattern.push_capture(byte - '1');
      text.add(to_text(state, -1));
      lua_pop(state, 1);
    }
  }
}

void add_replacement(lua_State* state, const Pattern& pattern, Text& text) {
  if (lua_isstring(state, 3) != 0) return add_template(state, pattern, text);
  if (lua_istable(state, 3)) {
    pattern.push_capture(0);
    lua_gettable(state, 3);
  } else {
    lua_pushvalue(state, 3);
    lua_call(state, pattern.push_captures(), 1);
  }
  const bool is_kept = lua_toboolean(state, -1) == 0;
  if (!is_kept && lua_isstring(state, -1) == 0)
    raise(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  text.add(is_kept ? pattern.whole() : to_text(state, -1));
  lua_pop(state, 1);
}

int substitute(lua_State* state) {
  const std::string_view subject = check_text(state, 1);
  Pattern pattern(state, subject, check_text(state, 2));
  const std::int64_t most = lua_isnoneornil(state, 4) ? INT64_MAX : luaL_checkint(state, 4);
  luaL_argcheck(state, lua_isstring(state, 3) != 0 || lua_isfunction(state, 3) || lua_istable(state, 3), 3,
                "string/function/table expected");
  const std::size_t last_start = pattern.take_anchor() ? 0 : subject.size();
  Text text(state);
  std::int64_t count = 0;
  std::size_t copied = 0;
  for (std::size_t start = 0; count < most; ++count) {
    const auto begin = search(pattern, subject, start, last_start);
    if (!begin) break;
    text.add(subject.substr(copied, *begin - copied));
    add_replacement(state, pattern, text);
    copied = pattern.end();
    start = std::max(copied, *begin + 1);
  }
  text.add(subject.substr(copied));
  text.push();
  lua_pushinteger(state, count);
  return 2;
}

int repeat(lua_State* state) {
  constexpr std::size_t kPiece = 64 * 1024;
  const std::string_view once = check_text(state, 1);
  const std::size_t size = once.size() * static_cast<std::size_t>(std::max(luaL_checkint(state, 2), 0));
  Sandbox& box = Sandbox::of(state);
  Text text(state);
  char* const bytes = text.extend(size);
  // Fill the result by repeatedly copying its first `source` bytes, which always hold a whole number of
  // repetitions.
  std::size_t source = once.copy(bytes, size);
  for (std::size_t done = source; done < size;) {
    const std::size_t piece = std::min(source, size - done);
    std::memcpy(bytes + done, bytes, piece);
    done += piece;
    if (source < kPiece) source = done;
    box.spend(state, piece / 16);
  }
  text.push();
  return 1;
}

constexpr luaL_Reg kStringFunctions[] = {
    {"find", find},       {"match", match}, {"gmatch", all_matches},
    {"gsub", substitute}, {"rep", repeat},  {"format", format_string},
};

}  // namespace

void open_string(lua_State* state) {
  open_stock(state, luaopen_string);
  set_functions(state, kStringFunctions);
  lua_getfield(state, -1, "gmatch");
  lua_setfield(state, -2, "gfind");
}

}  // namespace skein::lua
