// A matcher for Lua 5.1 patterns. Unlike Lua's own, it limits recursion and can be interrupted.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

class Sandbox;

class Pattern {
 public:
  // Both strings must be NUL-terminated. As in Lua 5.1, the pattern ends at its first NUL byte.
  Pattern(lua_State* state, std::string_view subject, std::string_view pattern);

  // Consumes a leading '^' in the pattern, and returns whether there was one.
  bool take_anchor();
  // Returns whether the pattern matches starting at `position` in the subject. Raises a Lua error if matching
  // reaches a malformed part of the pattern.
  [[nodiscard]] bool matches_at(std::size_t position);
  // Returns the byte with which every match starts, or NUL if that is not obvious.
  [[nodiscard]] char first_literal() const;

  // These accessors describe the most recent match.
  [[nodiscard]] std::size_t end() const { return static_cast<std::size_t>(match_end_ - subject_.data()); }
  [[nodiscard]] std::string_view whole() const { return {match_begin_, match_end_}; }
  [[nodiscard]] int captures() const { return open_; }
  // Pushes a capture on the Lua stack. If the pattern has no captures, index 0 is the whole match.
  void push_capture(int index) const;
  int push_captures() const;

 private:
  struct Capture {
    const char* begin;
    const char* end;  // Null until the capture's closing parenthesis is matched.
    bool is_position;
  };

  // Each of these functions returns the end of the match in the subject, or null if there is no match.
  const char* match(const char* at, const char* item);
  const char* match_items(const char* at, const char* item);
  const char* begin_capture(const char* at, const char* item);
  const char* end_capture(const char* at, const char* item);
  const char* repeat_greedy(const char* at, const char* item, const char* item_end);
  const char* repeat_lazy(const char* at, const char* item, const char* item_end);
  const char* pass_balanced(const char* at, const char* pair);
  const char* pass_capture(const char* at, char digit);

  [[nodiscard]] const char* end_of_class(const char* item) const;
  [[nodiscard]] bool takes(const char* at, const char* item, const char* item_end) const;
  [[nodiscard]] const char* subject_end() const { return subject_.data() + subject_.size(); }

  lua_State* state_;
  Sandbox& box_;
  std::string_view subject_;
  const char* pattern_;
  const char* match_begin_ = nullptr;
  const char* match_end_ = nullptr;
  int depth_ = 0;
  int open_ = 0;  // The number of captures started so far.
  std::array<Capture, LUA_MAXCAPTURES> captures_;
};

}  // namespace skein::lua
