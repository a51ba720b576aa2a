// Wraps a Lua state, enforces its memory limit, and regularly polls the ScriptHost so that a script can yield
// or be killed.
//
// Lua is compiled as C++, so its errors are exceptions. Do not catch them or block them with noexcept. Code
// that can raise one must run under protect() or inside a script.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include <lua5.1/lua.hpp>

#include <skein/scripting/engine/script_engine.h>

namespace skein::lua {

class Debugger;
struct JumpTarget;
struct Registrations;

class Sandbox {
 public:
  explicit Sandbox(const EngineOptions& options);
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;
  ~Sandbox();

  [[nodiscard]] static Sandbox& of(lua_State* state) {
    void* self = nullptr;
    lua_getallocf(state, &self);
    return *static_cast<Sandbox*>(self);
  }
  // Returns null if the Lua state could not be allocated.
  [[nodiscard]] lua_State* state() const { return state_; }
  [[nodiscard]] std::size_t memory() const { return used_; }
  // Works like realloc, but enforces the Lua memory limit. Shrinking never fails.
  [[nodiscard]] void* resize(void* memory, std::size_t from, std::size_t to);

  // Runs `work(state)` in Lua's protected mode, with an empty stack. Returns 0 on success, and otherwise
  // leaves the error on the stack.
  template <typename Work>
  [[nodiscard]] int protect(Work&& work) {
    const lua_CFunction run = [](lua_State* state) {
      auto& what = *static_cast<std::remove_reference_t<Work>*>(lua_touserdata(state, 1));
      lua_settop(state, 0);
      what(state);
      return 0;
    };
    return lua_cpcall(state_, run, &work);
  }

  // Call enter() before compiling or running a script, and leave() afterwards. leave() reverts the script's
  // changes to the Lua state, such as garbage collector settings.
  void enter(ScriptHost& script_host);
  void leave();

  // Makes a native loop interruptible, since Lua's instruction hook does not fire in C++ code. `steps` is the
  // work done, roughly in Lua instructions. Raises a Lua error if the script must be aborted.
  void spend(lua_State* state, std::size_t steps) {
    steps_left_ -= static_cast<std::int64_t>(steps);
    if (steps_left_ < 0) [[unlikely]]
      check_interrupt(state);
  }
  // The number of steps to pass to spend() for creating one Lua string.
  static constexpr std::size_t kStepsOfString = 16;
  void check_interrupt(lua_State* state);
  // Polls the host and returns whether the script must be aborted. Never raises a Lua error.
  [[nodiscard]] bool should_abort();
  void raise_if_aborting(lua_State* state) {
    if (is_aborting()) [[unlikely]]
      raise_abort(state);
  }
  [[nodiscard]] bool is_aborting() const { return !abort_reason_.empty(); }
  // Aborts the script with an error that pcall cannot suppress.
  [[noreturn]] void abort_script(lua_State* state, std::string_view why);
  [[nodiscard]] const std::string& abort_reason() const { return abort_reason_; }

  // Compiles `text`. Pushes the function and returns 0, or pushes the error and returns a Lua status. A text
  // longer than kSourcePiece must stay valid while the compiler yields to the event loop.
  [[nodiscard]] int load(lua_State* state, std::string_view text, const char* chunk_name);
  static constexpr std::size_t kSourcePiece = 4096;

  // Records that the script may have changed the garbage collector settings or the environment, so that
  // leave() restores them.
  void request_cleanup() { needs_cleanup_ = true; }
  // Keeps the userdata on top of the stack alive until the script ends, and then removes its metatable.
  // Otherwise its __gc finalizer could run during another client's script.
  void keep_until_end(lua_State* state);
  // Pops a compiled function, stores it and returns its handle. The functions are stored in a pure array,
  // because a Lua table with both array and hash parts can lose entries if it runs out of memory while
  // growing.
  [[nodiscard]] ScriptCode keep_code(lua_State* state);
  // Releases a compiled function. Must not be called while a script is running or being compiled.
  void forget_code(ScriptCode code);
  void push_codes(lua_State* state) const;
  // Creates the sandbox's tables in the Lua registry. Call it after the globals have been set up.
  void prepare(lua_State* state);
  // Places the registry function named `runner` permanently at stack index kRunnerSlot, so that starting a
  // script needs no lookup or allocation.
  void pin(const char* runner);
  static constexpr int kRunnerSlot = 2;
  void set_debugger(Debugger* attached);

  const EngineOptions options;
  ScriptHost* host = nullptr;
  ScriptCalls* calls = nullptr;            // Set only while a script is running.
  Registrations* registrations = nullptr;  // Set only while a function library is loading.
  Debugger* debugger = nullptr;
  JumpTarget* jump_target = nullptr;  // That of the innermost protected call; see fast_errors.h.
  // The arguments of the current redis.call, and the text of its numeric arguments. Both buffers are reused
  // to avoid allocations.
  std::vector<std::string_view> words;
  std::vector<char> digits;

 private:
  static void* allocate(void* self, void* memory, std::size_t from, std::size_t to);
  static void on_hook(lua_State* state, lua_Debug* where);
  [[nodiscard]] bool may_grow(std::size_t by, std::size_t to);
  void count_large(std::size_t from, std::size_t to);
  [[nodiscard]] int normal_check_interval() const;
  void request_check();
  void set_hook(lua_State* state, int count);
  void set_marks();
  void collect(lua_State* state);
  void clean_up(lua_State* state);
  [[noreturn]] void raise_abort(lua_State* state);

  std::size_t used_ = 0;
  // The sum of weight_of() over all live allocations. The larger it is, the more often the sandbox checks for
  // interrupts.
  std::size_t large_ = 0;
  std::size_t mark_ = 0;        // Allocations skip all limit checks while memory usage stays below this.
  std::size_t granted_ = 0;     // The heap size for which system memory is known to be available.
  std::size_t collect_at_ = 0;  // Memory usage above this schedules a full garbage collection.
  bool wants_collection_ = false;
  bool is_unbounded_ = false;  // Suspends the memory limit during garbage collection and cleanup.
  bool needs_cleanup_ = false;
  bool has_made_large_ = false;
  int check_interval_;  // The number of Lua instructions between interrupt checks.
  std::int64_t steps_left_ = 0;
  std::string abort_reason_;
  std::vector<ScriptCode> free_codes_;
  int codes_ = 0;  // The length of the array of compiled functions, including free entries.
  lua_State* state_ = nullptr;
};

}  // namespace skein::lua
