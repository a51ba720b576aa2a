// C++ wrappers for the Lua stack API: string views, number conversion and raising errors.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include <lua5.1/lua.hpp>

namespace skein::lua {

inline constexpr const char* kNoMemory = "not enough memory";  // Matches Lua's out-of-memory message.

inline void push(lua_State* state, std::string_view text) {
  lua_pushlstring(state, text.empty() ? "" : text.data(), text.size());
}

// Returns the string at `index`. A number is converted to a string in place, and other types return "".
[[nodiscard]] inline std::string_view to_text(lua_State* state, int index) {
  std::size_t size = 0;
  const char* bytes = lua_tolstring(state, index, &size);
  return {bytes, size};
}

// Returns a string argument as a NUL-terminated view. Raises a Lua error if the argument has the wrong type.
[[nodiscard]] inline std::string_view check_text(lua_State* state, int index) {
  std::size_t size = 0;
  const char* bytes = luaL_checklstring(state, index, &size);
  return {bytes, size};
}

// Pushes table[name] without invoking metamethods, and returns its Lua type. `table` may be a negative index.
inline int push_field(lua_State* state, int table, std::string_view name) {
  push(state, name);
  lua_rawget(state, table < 0 ? table - 1 : table);
  return lua_type(state, -1);
}

// These functions set fields of the table on top of the Lua stack.
void set_functions(lua_State* state, std::span<const luaL_Reg> functions);
void set_text(lua_State* state, const char* name, std::string_view text);
void set_number(lua_State* state, const char* name, double number);
// Replaces the function `name` in the table on top of the stack with `wrapper`, which can call the original
// through call_stock().
void wrap_stock(lua_State* state, const char* name, lua_CFunction wrapper);
// Calls the original Lua function from its wrapper. It reuses the wrapper's stack frame, so that error
// messages show the function name that the script used.
inline int call_stock(lua_State* state) { return lua_tocfunction(state, lua_upvalueindex(1))(state); }

// Truncates a double to an integer. NaN and out-of-range values become INT64_MIN, as in Redis on x86.
[[nodiscard]] inline std::int64_t to_int64(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}

[[nodiscard]] inline std::uint64_t to_uint64(double number) {
  if (number >= 0x1p64) return 0;
  return number >= 0x1p63 ? static_cast<std::uint64_t>(number) : static_cast<std::uint64_t>(to_int64(number));
}

inline constexpr int kLuasDigits = 14;  // The precision of tostring().
inline constexpr std::size_t kNumberBufferSize = 32;
// Formats `number` like printf's "%.<precision>g". The buffer must have kNumberBufferSize bytes.
[[nodiscard]] std::string_view write_number(char* buffer, double number, int precision);

// Raises a Lua error whose message is prefixed with the script's current line. `format` uses the syntax of
// lua_pushfstring.
template <typename... Arguments>
[[noreturn]] void raise(lua_State* state, const char* format, Arguments... arguments) {
  luaL_error(state, format, arguments...);
  std::unreachable();
}
// These functions push or raise a Redis error table, {err = "ERR <text>"}.
void push_error_table(lua_State* state, std::string_view text);
[[noreturn]] void raise_error_table(lua_State* state, std::string_view text);

// A string builder whose memory counts towards the Lua memory limit. It raises a Lua error if memory runs
// out.
class Text {
 public:
  explicit Text(lua_State* state) : state_(state) {}
  Text(const Text&) = delete;
  Text& operator=(const Text&) = delete;
  ~Text();

  void add(char byte) { *extend(1) = byte; }
  void add(std::string_view bytes) { bytes.copy(extend(bytes.size()), bytes.size()); }
  // Appends `count` uninitialized bytes and returns a pointer to them.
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
