// The Lua debugger for `redis-cli --ldb`. It stops a script at steps and breakpoints, and then runs the
// client's debugger commands.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <lua5.1/lua.hpp>

#include <skein/scripting/engine/debug_transport.h>
#include <skein/scripting/engine/script_engine.h>

namespace skein::lua {

class Debugger {
 public:
  explicit Debugger(DebugTransport& line);

  // Called by the Lua hook for each new line, and with `is_count` after every batch of instructions.
  void on_hook(lua_State* state, bool is_count);
  void on_call(ScriptArguments words, std::string_view reply);
  // These two functions implement redis.breakpoint() and redis.debug().
  void stop_at_next_line() { is_asked_to_stop_ = true; }
  void show_arguments(lua_State* state);
  // Sends the buffered output lines to the client.
  void send(bool is_last);

 private:
  using Request = std::span<const std::string>;

  // Runs debugger commands until one resumes the script. Returns false if the client has disconnected.
  bool serve(lua_State* state);
  void answer(lua_State* state, Request request);
  void output(std::string line);
  void output_truncated(std::string line);
  void output_source(int number);
  void list(int around, int context);
  void set_breakpoints(Request request);
  void set_breakpoint(std::int64_t number);
  void set_maxlen(Request request);
  void print(lua_State* state, std::string_view name);
  void print_locals(lua_State* state);
  void trace(lua_State* state);
  void evaluate(lua_State* state, Request request);
  void call(lua_State* state, Request request);
  [[nodiscard]] bool has_breakpoint(std::int64_t number) const;

  DebugTransport& connection_;
  std::vector<std::string_view> source_;
  std::vector<int> breakpoints_;
  std::vector<std::string> output_;
  std::size_t output_bytes_ = 0;
  int current_ = 0;
  std::size_t maxlen_ = 256;  // Values and replies are truncated to this many bytes. 0 means no limit.
  bool has_shown_maxlen_hint_ = false;
  bool is_stepping_ = true;
  bool is_asked_to_stop_ = false;
  bool is_serving_ = false;
};

}  // namespace skein::lua
