// The Lua implementation of ScriptEngine. It sets up the globals, runs scripts and loads function libraries.
#include <fmt/format.h>

#include <skein/scripting/engine/script_engine.h>

#include "debugger/debugger.h"
#include "libraries/libraries.h"
#include "locked_tables.h"
#include "replies.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

// Lua registry keys for the globals seen by running scripts, the restricted globals seen during FUNCTION
// LOAD, and the run_script() closure.
constexpr const char* kRunGlobals = "run";
constexpr const char* kLoadGlobals = "load";
constexpr const char* kRunner = "runner";

struct Library {
  const char* name;
  void (*open)(lua_State*);
};

constexpr Library kLibraries[] = {
    {"string", open_string}, {"table", open_table},       {"math", open_math},
    {"cjson", open_cjson},   {"cmsgpack", open_cmsgpack}, {"struct", open_struct},
    {"bit", open_bit},       {"redis", open_redis},       {"os", open_os},
};

struct Run {
  const ScriptStart& start;
  std::optional<ScriptError> error;
};

enum class Words : std::uint8_t { kKeys, kArguments };

void push_words(lua_State* state, const ScriptStart& start, Words which) {
  constexpr std::size_t kFirstKey = 3;
  const std::size_t first = kFirstKey + (which == Words::kKeys ? 0 : start.keys);
  const auto count = static_cast<int>(which == Words::kKeys ? start.keys : start.words.size() - first);
  Sandbox& box = Sandbox::of(state);
  lua_createtable(state, count, 0);
  for (int i = 0; i < count; ++i) {
    push(state, start.words[first + static_cast<std::size_t>(i)]);
    lua_rawseti(state, -2, i + 1);
    box.spend(state, Sandbox::kStepsOfString);
  }
}

// Returns the text of the error on top of the stack, for errors that bypassed the message handler, such as
// running out of memory. Never raises a Lua error.
std::string bare_error(lua_State* state) {
  const Sandbox& box = Sandbox::of(state);
  if (box.is_aborting()) return box.abort_reason();
  if (lua_type(state, -1) != LUA_TSTRING) return "execution failure";
  const std::string_view text = to_text(state, -1);
  if (text != kNoMemory) return std::string(text.substr(0, Sandbox::kSourcePiece));
  return fmt::format("{}: system memory or 'lua-memory-limit' is exhausted", text);
}

ScriptError bare_failure(lua_State* state, std::string_view name) {
  return {fmt::format("ERR Error running script {}, {:.100}", name, bare_error(state))};
}

ScriptError failure(lua_State* state, std::string_view name) {
  if (!lua_istable(state, -1)) return bare_failure(state, name);
  ScriptError error = read_error(state);
  if (const std::string location = read_error_location(state); !location.empty())
    error.text += fmt::format(" script: {}, on {}.", name, location);
  return error;
}

// The upvalues of the run_script() closure. It is created once, so that starting a script allocates only KEYS
// and ARGV.
enum RunnerUpvalue : int { kHandler = 1, kCodes, kGlobals, kKeysName, kArgumentsName };

void set_global(lua_State* state, RunnerUpvalue name, const ScriptStart& start, Words which) {
  lua_pushvalue(state, lua_upvalueindex(name));
  push_words(state, start, which);
  lua_rawset(state, lua_upvalueindex(kGlobals));
}

int run_script(lua_State* state) {
  Run& run = *static_cast<Run*>(lua_touserdata(state, 1));
  Sandbox& box = Sandbox::of(state);
  const bool is_function = box.options.kind == EngineOptions::Kind::kFunctions;
  lua_pushvalue(state, lua_upvalueindex(kHandler));
  lua_rawgeti(state, lua_upvalueindex(kCodes), static_cast<int>(run.start.code));
  if (is_function) {
    push_words(state, run.start, Words::kKeys);
    push_words(state, run.start, Words::kArguments);
  } else {
    set_global(state, kKeysName, run.start, Words::kKeys);
    set_global(state, kArgumentsName, run.start, Words::kArguments);
  }
  if (lua_pcall(state, is_function ? 2 : 0, 1, 2) != 0) {
    run.error = failure(state, run.start.name);
  } else {
    box.raise_if_aborting(state);
    run.error = write_reply(state, run.start.reply);
  }
  // Clear KEYS and ARGV, so that large arguments do not stay in memory until the next script.
  for (const RunnerUpvalue name : {kKeysName, kArgumentsName}) {
    if (is_function) break;
    lua_pushvalue(state, lua_upvalueindex(name));
    lua_pushboolean(state, 0);
    lua_rawset(state, lua_upvalueindex(kGlobals));
  }
  return 0;
}

class LuaEngine final : public ScriptEngine {
 public:
  explicit LuaEngine(const EngineOptions& options) : box_(options) {}

  [[nodiscard]] bool open() {
    if (box_.state() == nullptr || box_.protect([this](lua_State* state) { make_globals(state); }) != 0)
      return false;
    box_.pin(kRunner);
    return true;
  }

  Result<ScriptCode> compile(std::string_view source, ScriptHost& host) override {
    ScriptCode code{};
    std::string kept;
    box_.enter(host);
    const int status = box_.protect([&](lua_State* state) {
      if (box_.load(state, keep(source, kept), "@user_script") != 0) lua_error(state);
      code = box_.keep_code(state);
    });
    const std::string why = status != 0 ? bare_error(box_.state()) : "";
    box_.leave();
    if (status != 0) return Error("Error compiling script (new function): " + why);
    return code;
  }

  Result<std::vector<RegisteredFunction>> load_library(std::string_view source, ScriptHost& host) override {
    Registrations registrations;
    std::string kept;
    std::string why;
    box_.enter(host);
    box_.registrations = &registrations;
    const int status = box_.protect([&](lua_State* state) { why = run_library(state, keep(source, kept)); });
    if (status != 0) why = "Error compiling function: " + bare_error(box_.state());
    box_.leave();
    if (why.empty()) return std::move(registrations.functions);
    for (const RegisteredFunction& function : registrations.functions) forget(function.code);
    return Error(why);
  }

  std::optional<ScriptError> run(const ScriptStart& start) override {
    if (start.debug == nullptr) [[likely]]
      return run_plainly(start);
    Debugger debugger(*start.debug);
    box_.set_debugger(&debugger);
    auto error = run_plainly(start);
    box_.set_debugger(nullptr);
    debugger.send(true);
    return error;
  }

  void forget(ScriptCode code) override { box_.forget_code(code); }

  [[nodiscard]] std::size_t memory() const override { return box_.memory(); }
  [[nodiscard]] bool is_running() const override { return box_.host != nullptr; }

 private:
  // Copies a long source into `kept`, because compiling it may yield to the event loop, which invalidates
  // `source`.
  static std::string_view keep(std::string_view source, std::string& kept) {
    if (source.size() <= Sandbox::kSourcePiece || source.size() > kLargestSource) return source;
    return kept = source;
  }

  std::optional<ScriptError> run_plainly(const ScriptStart& start) {
    lua_State* const state = box_.state();
    Run run{start, std::nullopt};
    box_.enter(start.host);
    box_.calls = &start.calls;
    lua_pushvalue(state, Sandbox::kRunnerSlot);
    lua_pushlightuserdata(state, &run);
    if (lua_pcall(state, 1, 0, 0) != 0) run.error = bare_failure(state, start.name);
    box_.leave();
    return std::move(run.error);
  }

  // Compiles a library and runs its top-level code. Returns the runtime error message, or "" on success.
  std::string run_library(lua_State* state, std::string_view source) {
    enum StackIndex : int { kTable = 1, kUsualContents, kMessageHandler };
    lua_pushvalue(state, LUA_GLOBALSINDEX);
    lua_getfield(state, LUA_REGISTRYINDEX, kRunGlobals);
    lua_pushcfunction(state, locate_error);
    if (box_.load(state, source, "@user_function") != 0) lua_error(state);
    lua_getfield(state, LUA_REGISTRYINDEX, kLoadGlobals);
    set_contents(state, kTable);
    const int status = lua_pcall(state, 0, 0, kMessageHandler);
    lua_pushvalue(state, kUsualContents);
    set_contents(state, kTable);
    if (status == 0) return {};
    return "Error registering functions: " +
           (lua_istable(state, -1) ? read_error(state).text : "ERR " + bare_error(state));
  }

  void make_globals(lua_State* state) {
    constexpr int kContents = 1;
    lua_pushvalue(state, LUA_GLOBALSINDEX);
    open_basics(state);
    for (const Library& library : kLibraries) {
      library.open(state);
      lock_table(state);
      lua_setfield(state, kContents, library.name);
    }
    lua_getfield(state, kContents, "coroutine");
    lock_table(state);
    lua_setfield(state, kContents, "coroutine");
    lock_string_methods(state, kContents);
    box_.options.kind == EngineOptions::Kind::kFunctions ? make_load_globals(state)
                                                         : add_script_globals(state);
    refuse_missing_fields(state);

    lua_pushvalue(state, kContents);
    lock_table(state);
    lua_pushvalue(state, -1);
    lua_setfield(state, kContents, "_G");
    lua_replace(state, LUA_GLOBALSINDEX);
    box_.prepare(state);
    lua_pushvalue(state, kContents);
    lua_setfield(state, LUA_REGISTRYINDEX, kRunGlobals);

    lua_pushcfunction(state, locate_error);
    box_.push_codes(state);
    lua_pushvalue(state, kContents);
    push(state, "KEYS");
    push(state, "ARGV");
    lua_pushcclosure(state, run_script, kArgumentsName);
    lua_setfield(state, LUA_REGISTRYINDEX, kRunner);
  }

  static void add_script_globals(lua_State* state) {
    lua_pushcfunction(state, locate_error);
    lua_setfield(state, -2, "__redis__err__handler");
  }

  static void make_load_globals(lua_State* state) {
    lua_newtable(state);
    open_redis_for_loading(state);
    refuse_missing_fields(state);
    lock_table(state);
    lua_setfield(state, -2, "redis");
    refuse_missing_fields(state);
    lua_setfield(state, LUA_REGISTRYINDEX, kLoadGlobals);
  }

  // Makes getmetatable("") return a read-only table. Method calls on strings still use the real `string`
  // table directly.
  static void lock_string_methods(lua_State* state, int globals) {
    push(state, "");
    lua_getmetatable(state, -1);
    lua_newtable(state);
    lua_getfield(state, globals, "string");
    lua_setfield(state, -2, "__index");
    lock_table(state);
    lua_setfield(state, -2, "__metatable");
    lua_pop(state, 2);
  }

  Sandbox box_;
};

}  // namespace

}  // namespace skein::lua

namespace skein {

std::unique_ptr<ScriptEngine> make_lua_engine(const EngineOptions& options) {
  auto engine = std::make_unique<lua::LuaEngine>(options);
  return engine->open() ? std::move(engine) : nullptr;
}

}  // namespace skein
