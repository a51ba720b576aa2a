// Lua 5.1's patterns, matched with a bound on depth and with each step counted.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

class Sandbox;

class Pattern {
 public:
  // Both views are followed by a zero byte. A pattern ends at its first one.
  Pattern(lua_State* state, std::string_view subject, std::string_view pattern);

  // Takes a leading ^ for what it means, and says whether there was one.
  bool take_anchor();
  // Whether it matches from this position of the subject on. A malformed pattern raises an error as far as it
  // is reached.
  [[nodiscard]] bool matches_at(std::size_t position);

  // Of the last match.
  [[nodiscard]] std::size_t end() const { return static_cast<std::size_t>(match_end_ - subject_.data()); }
  [[nodiscard]] std::string_view whole() const { return {match_begin_, match_end_}; }
  [[nodiscard]] int captures() const { return open_; }
  // A pattern without captures has the whole match as its first.
  void push_capture(int index) const;
  int push_captures() const;

 private:
  struct Capture {
    const char* begin;
    const char* end;  // null while it is open
    bool is_position;
  };

  // All of these return where the match ends, or null.
  const char* match(const char* at, const char* item);
  const char* match_items(const char* at, const char* item);
  const char* begin_capture(const char* at, const char* item);
  const char* end_capture(const char* at, const char* item);
  const char* repeat_most(const char* at, const char* item, const char* item_end);
  const char* repeat_least(const char* at, const char* item, const char* item_end);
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
  int open_ = 0;  // captures begun
  std::array<Capture, LUA_MAXCAPTURES> captures_;
};

}  // namespace skein::lua
