// The debugger that `redis-cli --ldb` speaks to: it stops a script at lines, and answers requests there.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <lua5.1/lua.hpp>

#include <skein/scripting/engine/debug_line.h>
#include <skein/scripting/engine/script_engine.h>

namespace skein::lua {

class Debugger {
 public:
  explicit Debugger(DebugLine& line);

  // At each line, and after some instructions.
  void on_hook(lua_State* state, bool is_count);
  void on_call(ScriptWords words, std::string_view reply);
  // redis.breakpoint and redis.debug.
  void stop_at_next_line() { is_asked_to_stop_ = true; }
  void show_arguments(lua_State* state);
  // The lines that have been said since the last answer.
  void send(bool is_last);

 private:
  using Request = std::span<const std::string>;

  // False when the client has gone.
  bool serve(lua_State* state);
  void answer(lua_State* state, Request request);
  void say(std::string line);
  void say_shortened(std::string line);
  void say_source(int number);
  void list(int around, int context);
  void set_breakpoints(Request request);
  void set_breakpoint(std::int64_t number);
  void set_longest(Request request);
  void print(lua_State* state, std::string_view name);
  void print_locals(lua_State* state);
  void trace(lua_State* state);
  void evaluate(lua_State* state, Request request);
  void call(lua_State* state, Request request);
  [[nodiscard]] bool has_breakpoint(std::int64_t number) const;

  DebugLine& line_;
  std::vector<std::string_view> source_;
  std::vector<int> breakpoints_;
  std::vector<std::string> said_;
  std::size_t said_bytes_ = 0;
  int current_ = 0;
  std::size_t longest_ = 256;  // of a value or reply; 0: any length
  bool has_told_of_longest_ = false;
  bool is_stepping_ = true;
  bool is_asked_to_stop_ = false;
  bool is_serving_ = false;
};

}  // namespace skein::lua
