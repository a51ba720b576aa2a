// Implements redis.register_function, which takes either a name and a callback or a table of named arguments.
#include <skein/base/text.h>

#include "libraries.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

// The Lua stack index of each argument after parsing.
enum Part : int { kName = 1, kCallback, kDescription, kNamedArguments };

[[noreturn]] void refuse_part(lua_State* state, const char* before, const char* after) {
  raise_error_table(state, lua_pushfstring(state, "%s redis.register_function%s", before, after));
}

// Parses the array of flag names on top of the Lua stack.
ScriptFlags read_flags(lua_State* state) {
  constexpr std::size_t kLongerThanAny = 64;
  ScriptFlags flags = 0;
  for (int i = 1;; ++i) {
    lua_rawgeti(state, -1, i);
    const bool is_past_end = lua_isnil(state, -1);
    const ScriptFlags flag = find_script_flag(to_lower(to_text(state, -1).substr(0, kLongerThanAny)));
    lua_pop(state, 1);
    if (is_past_end) return flags;
    if (flag == 0) raise_error_table(state, "unknown flag given");
    flags |= flag;
  }
}

// Parses one named argument, whose key and value are on top of the Lua stack. Pops the value.
void read_named_argument(lua_State* state, ScriptFlags& flags) {
  if (lua_isstring(state, -2) == 0) refuse_part(state, "named argument key given to", " is not a string");
  const std::string_view key = to_text(state, -2);
  if (equals_ignore_case(key, "function_name")) {
    if (lua_isstring(state, -1) == 0)
      refuse_part(state, "function_name argument given to", " must be a string");
    lua_replace(state, kName);
  } else if (equals_ignore_case(key, "description")) {
    if (lua_isstring(state, -1) == 0)
      refuse_part(state, "description argument given to", " must be a string");
    lua_replace(state, kDescription);
  } else if (equals_ignore_case(key, "callback")) {
    if (!lua_isfunction(state, -1)) refuse_part(state, "callback argument given to", " must be a function");
    lua_replace(state, kCallback);
  } else if (equals_ignore_case(key, "flags")) {
    if (!lua_istable(state, -1))
      refuse_part(state, "flags argument to", " must be a table representing function flags");
    flags = read_flags(state);
    lua_pop(state, 1);
  } else {
    refuse_part(state, "unknown argument given to", "");
  }
}

ScriptFlags read_named_arguments(lua_State* state) {
  if (!lua_istable(state, 1)) {
    refuse_part(state, "calling",
                " with a single argument is only applicable to Lua table (representing named arguments).");
  }
  for (int part = kName; part < kNamedArguments; ++part) {
    lua_pushnil(state);
    lua_insert(state, 1);
  }
  ScriptFlags flags = 0;
  for (lua_pushnil(state); lua_next(state, kNamedArguments) != 0;) read_named_argument(state, flags);
  if (lua_isnil(state, kName))
    raise_error_table(state, "redis.register_function must get a function name argument");
  if (lua_isnil(state, kCallback))
    raise_error_table(state, "redis.register_function must get a callback argument");
  return flags;
}

ScriptFlags read_arguments(lua_State* state) {
  if (lua_gettop(state) == 1) return read_named_arguments(state);
  if (lua_gettop(state) != 2) refuse_part(state, "wrong number of arguments to", "");
  if (lua_isstring(state, kName) == 0) refuse_part(state, "first argument to", " must be a string");
  if (!lua_isfunction(state, kCallback)) refuse_part(state, "second argument to", " must be a function");
  lua_pushnil(state);
  return 0;
}

}  // namespace

int register_function(lua_State* state) {
  Registrations* const registered = Sandbox::of(state).registrations;
  if (registered == nullptr)
    raise_error_table(state, "redis.register_function can only be called on FUNCTION LOAD command");
  RegisteredFunction function{.flags = read_arguments(state)};
  const std::string_view name = to_text(state, kName);
  const std::string_view description = to_text(state, kDescription);
  if (!is_function_name(name)) raise_error_table(state, kBadFunctionName);
  registered->bytes += sizeof function + name.size() + description.size();
  if (registered->bytes > ScriptEngine::kLargestSource)
    raise_error_table(state, "The library registers too much");
  if (!registered->names.emplace(name).second)
    raise_error_table(state, "Function already exists in the library");
  function.name = name;
  if (!lua_isnil(state, kDescription)) function.description = description;
  lua_pushvalue(state, kCallback);
  function.code = Sandbox::of(state).keep_code(state);
  registered->functions.push_back(std::move(function));
  return 0;
}

}  // namespace skein::lua
