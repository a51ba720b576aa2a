#include "stack.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>

#include <skein/base/text.h>

#include "sandbox.h"

namespace skein::lua {

void set_functions(lua_State* state, std::span<const luaL_Reg> functions) {
  for (const luaL_Reg& function : functions) {
    lua_pushcfunction(state, function.func);
    lua_setfield(state, -2, function.name);
  }
}

void set_text(lua_State* state, const char* name, std::string_view text) {
  push(state, text);
  lua_setfield(state, -2, name);
}

void set_number(lua_State* state, const char* name, double number) {
  lua_pushnumber(state, number);
  lua_setfield(state, -2, name);
}

void wrap_stock(lua_State* state, const char* name, lua_CFunction wrapper) {
  lua_getfield(state, -1, name);
  lua_pushcclosure(state, wrapper, 1);
  lua_setfield(state, -2, name);
}

std::string_view write_number(char* buffer, double number, int precision) {
  constexpr int kDigitsOfPlain = 14;
  constexpr double kPlainBelow = 1e14;
  if (precision >= kDigitsOfPlain && std::fabs(number) < kPlainBelow) {
    const auto whole = static_cast<std::int64_t>(number);
    if (static_cast<double>(whole) == number && (whole != 0 || !std::signbit(number)))
      return {buffer, write_int64(buffer, whole)};
  }
  return {
      buffer,
      std::to_chars(buffer, buffer + kNumberBufferSize, number, std::chars_format::general, precision).ptr};
}

void push_error_table(lua_State* state, std::string_view text) {
  lua_createtable(state, 0, 1);
  lua_pushliteral(state, "ERR ");
  push(state, text);
  lua_concat(state, 2);
  lua_setfield(state, -2, "err");
}

void raise_error_table(lua_State* state, std::string_view text) {
  // If the Lua stack is full, drop some values to make space. Raising the error discards them anyway.
  constexpr int kSlots = 3;
  if (lua_checkstack(state, kSlots) == 0) lua_pop(state, kSlots);
  push_error_table(state, text);
  lua_error(state);
  __builtin_unreachable();
}

Text::~Text() {
  if (bytes_ != in_place_) (void)Sandbox::of(state_).resize(bytes_, capacity_, 0);
}

void Text::grow(std::size_t more) {
  const bool is_in_place = bytes_ == in_place_;
  const std::size_t capacity =
      more < SIZE_MAX / 4 ? std::max(size_ + more, capacity_ + capacity_ / 2) : SIZE_MAX / 2;
  void* const moved =
      Sandbox::of(state_).resize(is_in_place ? nullptr : bytes_, is_in_place ? 0 : capacity_, capacity);
  if (moved == nullptr) raise(state_, "%s", kNoMemory);
  if (is_in_place) std::memcpy(moved, in_place_, size_);
  bytes_ = static_cast<char*>(moved);
  capacity_ = capacity;
}

}  // namespace skein::lua
