#include "stack.h"

#include <algorithm>
#include <cstring>
#include <utility>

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
  static_assert(kNumberBufferSize >= kMaxDoubleText);
  return format_significant(std::span<char, kMaxDoubleText>(buffer, kMaxDoubleText), number, precision);
}

// Lua parses numbers with strtod, which is slow. The linker redirects luaO_str2d here.
int stock_parse_number(const char* text, double* number) asm("__real__Z10luaO_str2dPKcPd");
int parse_lua_number(const char* text, double* number) asm("__wrap__Z10luaO_str2dPKcPd");

int parse_lua_number(const char* text, double* number) {
  const std::string_view start(text, strnlen(text, kNumberBufferSize));
  const bool looks_like_number = start.size() < kNumberBufferSize && text[0] >= '-' && text[0] <= '9';
  const auto parsed = looks_like_number ? parse_double(start) : std::nullopt;
  if (!parsed) return stock_parse_number(text, number);
  *number = *parsed;
  return 1;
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
  std::unreachable();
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
