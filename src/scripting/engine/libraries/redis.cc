// The `redis` Lua library, through which scripts run commands, write to the log and use the debugger.
#include <cmath>

#include <skein/scripting/engine/sha1.h>

#include "debugger/debugger.h"
#include "fast_errors.h"
#include "libraries.h"
#include "replies.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

ScriptCalls& calls_of(lua_State* state, Sandbox& box, const char* function) {
  if (box.calls == nullptr) [[unlikely]]
    raise_error_table(state, lua_pushfstring(state, "redis.%s can only be called inside a script invocation",
                                             function));
  return *box.calls;
}

ScriptCalls& calls_of(lua_State* state, const char* function) {
  return calls_of(state, Sandbox::of(state), function);
}

std::string_view write_argument(char* buffer, double number, const ScriptCalls& calls) {
  constexpr int kExactDigits = 17;
  static_assert(kNumberBufferSize >= kMaxDoubleText);
  if (std::isnan(number) || calls.double_format() == DoubleFormat::kSeventeenDigits)
    return write_number(buffer, number, kExactDigits);
  return format_double(std::span<char, kMaxDoubleText>(buffer, kMaxDoubleText), number, DoubleFormat::kShort);
}

// Converts the Lua arguments into a command in `box.words`. If they are invalid, pushes an error table and
// returns false.
bool read_command_arguments(lua_State* state, Sandbox& box) {
  const int count = lua_gettop(state);
  if (count == 0) {
    push_error_table(state, "Please specify at least one argument for this redis lib call");
    return false;
  }
  box.words.clear();
  const std::size_t buffer = static_cast<std::size_t>(count) * kNumberBufferSize;
  if (box.digits.size() < buffer) box.digits.resize(buffer);
  char* digits = box.digits.data();
  for (int i = 1; i <= count; ++i, digits += kNumberBufferSize) {
    const int type = lua_type(state, i);
    if (type != LUA_TSTRING && type != LUA_TNUMBER) {
      push_error_table(state, "Lua redis lib command arguments must be strings or integers");
      return false;
    }
    box.words.push_back(type == LUA_TSTRING ? to_text(state, i)
                                            : write_argument(digits, lua_tonumber(state, i), *box.calls));
  }
  return true;
}

// Runs the command for redis.call or redis.pcall and pushes its reply. Returns true if that is an error.
bool make_call(lua_State* state) {
  Sandbox& box = Sandbox::of(state);
  ScriptCalls& calls = calls_of(state, box, "call/pcall");
  // Check for SCRIPT KILL before every command, because commands can be slow and a killed script must not
  // start writing.
  box.check_interrupt(state);
  if (!read_command_arguments(state, box)) return true;
  const std::string_view reply = calls.call(box.words);
  if (box.debugger != nullptr) [[unlikely]]
    box.debugger->on_call(box.words, reply);
  push_reply(state, reply);
  return reply.starts_with('-');
}

int call_or_raise(lua_State* state) {
  if (!make_call(state)) return 1;
  allow_fast_error(state);
  return lua_error(state);
}

int call_or_return(lua_State* state) {
  (void)make_call(state);
  return 1;
}

int may_call(lua_State* state) {
  Sandbox& box = Sandbox::of(state);
  ScriptCalls& calls = calls_of(state, box, "acl_check_cmd");
  if (!read_command_arguments(state, box)) return lua_error(state);
  const auto is_allowed = calls.may_call(box.words);
  if (!is_allowed) raise_error_table(state, "Invalid command passed to redis.acl_check_cmd()");
  lua_pushboolean(state, *is_allowed ? 1 : 0);
  return 1;
}

int set_protocol(lua_State* state) {
  ScriptCalls& calls = calls_of(state, "setresp");
  if (lua_gettop(state) != 1) raise_error_table(state, "redis.setresp() requires one argument.");
  const std::int64_t version = to_int64(lua_tonumber(state, 1));
  if (version != 2 && version != 3) raise_error_table(state, "RESP version must be 2 or 3.");
  calls.set_protocol(static_cast<int>(version));
  return 0;
}

int set_propagation(lua_State* state) {
  ScriptCalls& calls = calls_of(state, "set_repl");
  if (lua_gettop(state) != 1) raise_error_table(state, "redis.set_repl() requires two arguments.");
  const std::int64_t targets = to_int64(lua_tonumber(state, 1));
  if (targets < 0 || targets > static_cast<int>(PropagationTargets::kAll))
    raise_error_table(state, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  calls.set_propagation(static_cast<PropagationTargets>(targets));
  return 0;
}

int sha1_of(lua_State* state) {
  if (lua_gettop(state) != 1) raise_error_table(state, "wrong number of arguments");
  push(state, Sha1::of(to_text(state, 1)).hex());
  return 1;
}

// Returns whether the only argument is a string. If not, pushes an error table for the caller to return.
bool has_one_string(lua_State* state) {
  if (lua_gettop(state) == 1 && lua_type(state, 1) == LUA_TSTRING) return true;
  push_error_table(state, "wrong number or type of arguments");
  return false;
}

int error_reply(lua_State* state) {
  if (!has_one_string(state)) return 1;
  const std::string_view text = to_text(state, 1);
  push_error_reply(state, text.substr(text.starts_with('-') ? 1 : 0));
  return 1;
}

int status_reply(lua_State* state) {
  if (!has_one_string(state)) return 1;
  lua_createtable(state, 0, 1);
  set_text(state, "ok", to_text(state, 1));
  return 1;
}

constexpr const char* kLevelNames[] = {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"};

int write_log(lua_State* state) {
  const int count = lua_gettop(state);
  if (count < 2) raise_error_table(state, "redis.log() requires two arguments or more.");
  if (lua_isnumber(state, 1) == 0) raise_error_table(state, "First argument must be a number (log level).");
  const std::int64_t level = to_int64(lua_tonumber(state, 1));
  if (level < 0 || level >= std::ssize(kLevelNames)) raise_error_table(state, "Invalid debug level.");
  Text line(state);
  for (int i = 2; i <= count; ++i) {
    if (lua_isstring(state, i) == 0) continue;
    if (i > 2) line.add(' ');
    line.add(to_text(state, i));
  }
  Sandbox& box = Sandbox::of(state);
  box.host->log(static_cast<int>(level), line.view());
  box.spend(state, 256);
  return 0;
}

int set_breakpoint(lua_State* state) {
  Debugger* const debugger = Sandbox::of(state).debugger;
  if (debugger != nullptr) debugger->stop_at_next_line();
  lua_pushboolean(state, debugger != nullptr ? 1 : 0);
  return 1;
}

int show_values(lua_State* state) {
  if (Debugger* const debugger = Sandbox::of(state).debugger) debugger->show_arguments(state);
  return 0;
}

// redis.replicate_commands() just returns true, because scripts always use effects replication.
int replicate_commands(lua_State* state) {
  lua_pushboolean(state, 1);
  return 1;
}

constexpr luaL_Reg kRunningFunctions[] = {
    {"call", call_or_raise},       {"pcall", call_or_return},    {"setresp", set_protocol},
    {"sha1hex", sha1_of},          {"error_reply", error_reply}, {"status_reply", status_reply},
    {"set_repl", set_propagation}, {"acl_check_cmd", may_call},
};
constexpr luaL_Reg kScriptFunctions[] = {{"breakpoint", set_breakpoint},
                                         {"debug", show_values},
                                         {"replicate_commands", replicate_commands}};

void push_common(lua_State* state) {
  lua_newtable(state);
  lua_pushcfunction(state, write_log);
  lua_setfield(state, -2, "log");
  for (int level = 0; level < std::ssize(kLevelNames); ++level) set_number(state, kLevelNames[level], level);
  const Compat& compat = *Sandbox::of(state).options.compat;
  set_text(state, "REDIS_VERSION", compat.version);
  set_number(state, "REDIS_VERSION_NUM", compat.version_number);
}

}  // namespace

void open_redis(lua_State* state) {
  push_common(state);
  set_functions(state, kRunningFunctions);
  if (Sandbox::of(state).options.kind == EngineOptions::Kind::kScripts)
    set_functions(state, kScriptFunctions);
  using enum PropagationTargets;
  for (const auto& [name, targets] : {std::pair{"REPL_NONE", kNobody},
                                      {"REPL_AOF", kFile},
                                      {"REPL_SLAVE", kReplicas},
                                      {"REPL_REPLICA", kReplicas},
                                      {"REPL_ALL", kAll}}) {
    set_number(state, name, static_cast<int>(targets));
  }
}

void open_redis_for_loading(lua_State* state) {
  push_common(state);
  lua_pushcfunction(state, register_function);
  lua_setfield(state, -2, "register_function");
}

}  // namespace skein::lua
