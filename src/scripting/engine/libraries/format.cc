// Implements string.format so that it can be interrupted, because small arguments can produce a huge result.
#include <algorithm>
#include <cstdio>
#include <cstring>

#include <skein/base/text.h>

#include "libraries.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

// Returns the flags, width and precision at the start of `rest`, which follows a '%' and must be
// NUL-terminated.
std::string_view read_modifiers(lua_State* state, std::string_view rest) {
  constexpr std::string_view kFlags = "-+ #0";
  std::size_t size = std::strspn(rest.data(), kFlags.data());
  if (size > kFlags.size()) raise(state, "invalid format (repeated flags)");
  const auto pass_number = [&] {
    const std::size_t digits = std::strspn(rest.data() + size, "0123456789");
    if (digits > 2) raise(state, "invalid format (width or precision too long)");
    size += digits;
  };
  pass_number();
  if (rest.data()[size] == '.') {
    ++size;
    pass_number();
  }
  return rest.substr(0, size);
}

// Appends `value` as formatted by snprintf. The output ends at the first NUL byte, which %c can produce.
template <typename Value>
void add_printed(Text& text, std::string_view modifiers, std::string_view letters, Value value) {
  char form[16] = "%";
  letters.copy(form + 1 + modifiers.copy(form + 1, modifiers.size()), letters.size());
  char printed[512];  // A double needs at most 309 digits before the decimal point and 99 after it.
  std::snprintf(printed, sizeof printed, form, value);
  text.add(printed);
}

void add_quoted(lua_State* state, Text& text, std::string_view bytes) {
  Sandbox& box = Sandbox::of(state);
  text.add('"');
  for (const char byte : bytes) {
    box.spend(state, 1);
    if (byte == '"' || byte == '\\' || byte == '\n') text.add('\\');
    byte == '\r' ? text.add("\\r") : byte == '\0' ? text.add("\\000") : text.add(byte);
  }
  text.add('"');
}

void add_argument(lua_State* state, Text& text, int argument, std::string_view modifiers, char letter) {
  constexpr std::size_t kWiderThanAny = 100;
  const char as_long[] = {'l', letter};
  switch (letter) {
    case 'c':
      return add_printed(text, modifiers, "c", static_cast<int>(to_int64(luaL_checknumber(state, argument))));
    case 'd':
    case 'i': {
      const std::int64_t number = to_int64(luaL_checknumber(state, argument));
      return modifiers.empty() ? text.add(Digits(number)) : add_printed(text, modifiers, "ld", number);
    }
    case 'o':
    case 'u':
    case 'x':
    case 'X': return add_printed(text, modifiers, {as_long, 2}, to_uint64(luaL_checknumber(state, argument)));
    case 'e':
    case 'E':
    case 'f':
    case 'g':
    case 'G': return add_printed(text, modifiers, {&letter, 1}, luaL_checknumber(state, argument));
    case 'q': return add_quoted(state, text, check_text(state, argument));
    case 's': {
      const std::string_view bytes = check_text(state, argument);
      if (bytes.size() >= kWiderThanAny && modifiers.find('.') == std::string_view::npos)
        return text.add(bytes);
      return modifiers.empty() ? text.add(bytes.data()) : add_printed(text, modifiers, "s", bytes.data());
    }
    default: raise(state, "invalid option '%%%c' to 'format'", letter);
  }
}

}  // namespace

int format_string(lua_State* state) {
  std::string_view rest = check_text(state, 1);
  const int last = lua_gettop(state);
  Sandbox& box = Sandbox::of(state);
  Text text(state);
  for (int argument = 2;;) {
    const std::size_t mark = rest.find('%');
    text.add(rest.substr(0, mark));
    if (mark == std::string_view::npos) break;
    rest.remove_prefix(mark + 1);
    const std::size_t before = text.view().size();
    if (rest.starts_with('%')) {
      text.add('%');
    } else {
      luaL_argcheck(state, argument <= last, argument, "no value");
      const std::string_view modifiers = read_modifiers(state, rest);
      rest.remove_prefix(modifiers.size());
      add_argument(state, text, argument++, modifiers, *rest.data());
    }
    rest.remove_prefix(1);
    box.spend(state, 16 + (text.view().size() - before) / 16);
  }
  text.push();
  return 1;
}

}  // namespace skein::lua
