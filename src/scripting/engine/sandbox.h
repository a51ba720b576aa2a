// One Lua state with its bounds: the memory it may hold, and the steps after which its host is asked.
//
// Lua's errors are C++ exceptions of its own. Nothing here catches one or stands in its way with noexcept,
// and everything that may raise one runs under `protect` or inside a script.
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
  // Null where there was no memory for it.
  [[nodiscard]] lua_State* state() const { return state_; }
  [[nodiscard]] std::size_t memory() const { return used_; }
  // As realloc, counted against the limit. Shrinking never fails.
  [[nodiscard]] void* resize(void* memory, std::size_t from, std::size_t to);

  // Runs `work(state)` with an empty stack. Not 0: it has raised an error, which is on the stack.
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

  // Around everything that is done for a host. `leave` undoes what a script has done to the state itself.
  void enter(ScriptHost& visitor);
  void leave();

  // Loops in C++ count their work, a step being about an instruction: Lua's hook does not see them. Raises
  // the error that ends the script.
  void spend(lua_State* state, std::size_t steps) {
    steps_left_ -= static_cast<std::int64_t>(steps);
    if (steps_left_ < 0) [[unlikely]]
      look(state);
  }
  // The cost of creating a string: hashing it, looking it up and allocating it.
  static constexpr std::size_t kStepsOfString = 16;
  void look(lua_State* state);
  [[nodiscard]] bool has_large_blocks() const { return large_ != 0; }
  // Asks the host, and raises nothing.
  [[nodiscard]] bool must_end();
  void raise_if_ending(lua_State* state) {
    if (is_ending()) [[unlikely]]
      raise_ending(state);
  }
  [[nodiscard]] bool is_ending() const { return !ending_.empty(); }
  // An error that no pcall keeps the script from.
  [[noreturn]] void end(lua_State* state, std::string_view why);
  [[nodiscard]] const std::string& ending() const { return ending_; }

  // Pushes the function that the text compiles to and returns 0, or pushes the error. `text` has to outlast
  // the host's interruptions if it is longer than kSourcePiece.
  [[nodiscard]] int load(lua_State* state, std::string_view text, const char* chunk_name);
  static constexpr std::size_t kSourcePiece = 4096;

  // A script has changed the collector's settings, or made something that `leave` has to see to.
  void note_untidy() { is_untidy_ = true; }
  // The userdata on top of the stack loses its metatable when the script ends, and lives until then: a
  // finalizer would run in somebody else's script.
  void keep_until_end(lua_State* state);
  // Compiled functions are kept in a table that is an array and nothing else: a Lua table that has both parts
  // loses entries when there is no memory to grow it. The function on top of the stack is popped.
  [[nodiscard]] ScriptCode keep_code(lua_State* state);
  // Not while the state is at work.
  void forget_code(ScriptCode code);
  void push_codes(lua_State* state) const;
  // Makes the tables of these functions, once the table of globals is in place.
  void prepare(lua_State* state);
  // The registry's function of this name stays at kRunnerSlot of the state's own stack, where it is found
  // without hashing or allocating.
  void pin(const char* runner);
  static constexpr int kRunnerSlot = 2;
  void set_debugger(Debugger* attached);

  const EngineOptions options;
  ScriptHost* host = nullptr;
  ScriptCalls* calls = nullptr;            // while a script runs
  Registrations* registrations = nullptr;  // while a library is loaded
  Debugger* debugger = nullptr;
  // The words of the call under way, and the digits of those that are numbers; kept for their memory.
  std::vector<std::string_view> words;
  std::vector<char> digits;

 private:
  static void* allocate(void* self, void* memory, std::size_t from, std::size_t to);
  static void on_hook(lua_State* state, lua_Debug* where);
  [[nodiscard]] bool may_grow(std::size_t by, std::size_t to);
  void count_large(std::size_t from, std::size_t to);
  [[nodiscard]] int usual_pace() const;
  void look_soon();
  void set_hook(lua_State* state, int count);
  void set_marks();
  void collect(lua_State* state);
  void tidy(lua_State* state);
  [[noreturn]] void raise_ending(lua_State* state);

  std::size_t used_ = 0;
  std::size_t large_ = 0;       // the weight of its large blocks
  std::size_t mark_ = 0;        // up to here an allocation needs no further question
  std::size_t granted_ = 0;     // the system has been seen to have so much, and some left for others
  std::size_t collect_at_ = 0;  // beyond it garbage is collected at the next look
  bool wants_collection_ = false;
  bool is_unbounded_ = false;  // while memory is being freed
  bool is_untidy_ = false;
  bool has_made_large_ = false;
  int pace_;  // instructions between two looks
  std::int64_t steps_left_ = 0;
  std::string ending_;
  std::vector<ScriptCode> free_codes_;
  int codes_ = 0;  // places in their table
  lua_State* state_ = nullptr;
};

}  // namespace skein::lua
