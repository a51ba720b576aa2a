// Lua's stack in C++ terms: strings as views, numbers as the protocol writes them, errors that do not return.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

inline constexpr const char* kNoMemory = "not enough memory";  // Lua's own words

inline void push(lua_State* state, std::string_view text) {
  lua_pushlstring(state, text.empty() ? "" : text.data(), text.size());
}

// Empty where the value is neither string nor number. A number becomes a string in its place.
[[nodiscard]] inline std::string_view to_text(lua_State* state, int index) {
  std::size_t size = 0;
  const char* bytes = lua_tolstring(state, index, &size);
  return {bytes, size};
}

// The view is followed by a zero byte.
[[nodiscard]] inline std::string_view check_text(lua_State* state, int index) {
  std::size_t size = 0;
  const char* bytes = luaL_checklstring(state, index, &size);
  return {bytes, size};
}

// Pushes a field without asking a metatable, and returns its type. `table` may count from the top.
inline int push_field(lua_State* state, int table, std::string_view name) {
  push(state, name);
  lua_rawget(state, table < 0 ? table - 1 : table);
  return lua_type(state, -1);
}

// Of the table on top of the stack.
void set_functions(lua_State* state, std::span<const luaL_Reg> functions);
void set_text(lua_State* state, const char* name, std::string_view text);
void set_number(lua_State* state, const char* name, double number);
// Replaces one of Lua's functions by one that ends with `call_stock`.
void wrap_stock(lua_State* state, const char* name, lua_CFunction wrapper);
// In the wrapper's own frame, so that errors name the function as the script does.
inline int call_stock(lua_State* state) { return lua_tocfunction(state, lua_upvalueindex(1))(state); }

// As x86 converts, and so as redis does: a number that does not fit becomes the least.
[[nodiscard]] inline std::int64_t to_int64(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}

[[nodiscard]] inline std::uint64_t to_uint64(double number) {
  if (number >= 0x1p64) return 0;
  return number >= 0x1p63 ? static_cast<std::uint64_t>(number) : static_cast<std::uint64_t>(to_int64(number));
}

inline constexpr std::size_t kNumberRoom = 32;
// As printf's "%.<precision>g", into kNumberRoom bytes.
[[nodiscard]] std::string_view write_number(char* room, double number, int precision);

// A text with the script's line in front of it, as Lua's libraries raise them. The format is
// lua_pushfstring's.
template <typename... Arguments>
[[noreturn]] void raise(lua_State* state, const char* format, Arguments... arguments) {
  luaL_error(state, format, arguments...);
  __builtin_unreachable();
}
// An error object of redis: {err = "ERR <text>"}.
void push_object(lua_State* state, std::string_view text);
[[noreturn]] void raise_object(lua_State* state, std::string_view text);

// A string that is being put together. Its memory counts as the state's, and a lack of it is a Lua error.
class Text {
 public:
  explicit Text(lua_State* state) : state_(state) {}
  Text(const Text&) = delete;
  Text& operator=(const Text&) = delete;
  ~Text();

  void add(char byte) { *extend(1) = byte; }
  void add(std::string_view bytes) { bytes.copy(extend(bytes.size()), bytes.size()); }
  // The place of so many bytes more.
  [[nodiscard]] char* extend(std::size_t count) {
    if (count > capacity_ - size_) [[unlikely]]
      grow(count);
    size_ += count;
    return bytes_ + size_ - count;
  }
  void clear() { size_ = 0; }
  [[nodiscard]] std::string_view view() const { return {bytes_, size_}; }
  void push() const { lua::push(state_, view()); }

 private:
  static constexpr std::size_t kInPlace = 512;

  void grow(std::size_t more);

  lua_State* state_;
  char in_place_[kInPlace];
  char* bytes_ = in_place_;
  std::size_t size_ = 0;
  std::size_t capacity_ = kInPlace;
};

}  // namespace skein::lua
