#include "fast_errors.h"

#include <csetjmp>
#include <cstddef>
#include <string_view>
#include <utility>

#include "sandbox.h"
#include "state_layout.h"

namespace skein::lua {

using ProtectedWork = void (*)(lua_State*, void*);

// The linker redirects Lua's calls of luaD_pcall and luaD_throw (see cmake/SkeinLibraries.cmake).
int stock_pcall(lua_State*, ProtectedWork, void*, std::ptrdiff_t,
                std::ptrdiff_t) asm("__real__Z10luaD_pcallP9lua_StatePFvS0_PvES1_ll");
int pcall_with_target(lua_State*, ProtectedWork, void*, std::ptrdiff_t,
                      std::ptrdiff_t) asm("__wrap__Z10luaD_pcallP9lua_StatePFvS0_PvES1_ll");
void stock_throw(lua_State*, int) asm("__real__Z10luaD_throwP9lua_Statei");
void jump_or_throw(lua_State*, int) asm("__wrap__Z10luaD_throwP9lua_Statei");

// The point inside a protected call at which a fast error arrives.
struct JumpTarget {
  explicit JumpTarget(lua_State* state)
      : box(Sandbox::of(state)),
        outer(std::exchange(box.jump_target, this)),
        protection(layout_of(state).protection),
        native_depth(layout_of(state).native_depth + 1) {}
  JumpTarget(const JumpTarget&) = delete;
  JumpTarget& operator=(const JumpTarget&) = delete;
  ~JumpTarget() { box.jump_target = outer; }

  Sandbox& box;
  JumpTarget* outer;
  Protection* protection;
  int native_depth;  // That of the called function.
  bool is_allowed = false;
  sigjmp_buf registers;
};

namespace {

struct ProtectedCall {
  ProtectedWork work;
  void* data;
};

void run_with_target(lua_State* state, void* data) {
  const auto& call = *static_cast<ProtectedCall*>(data);
  JumpTarget target(state);
  if (sigsetjmp(target.registers, 0) == 0) call.work(state, call.data);
}

// Returns the target that would catch an error, if only Lua functions lie between it and the running
// function. Coroutines and the parser have their own protection, which has no target.
JumpTarget* direct_target(lua_State* state) {
  JumpTarget* const target = Sandbox::of(state).jump_target;
  const ThreadState& thread = layout_of(state);
  const bool is_direct = target != nullptr && target->protection == thread.protection &&
                         target->native_depth == thread.native_depth && thread.is_outside_hook != 0;
  return is_direct ? target : nullptr;
}

bool runs_lua_function(lua_State* state) {
  lua_Debug frame{};
  return lua_getstack(state, 0, &frame) != 0 && lua_getinfo(state, "S", &frame) != 0 &&
         std::string_view(frame.what) != "C";
}

}  // namespace

void allow_fast_error(lua_State* state) {
  if (JumpTarget* const target = direct_target(state)) target->is_allowed = true;
}

int pcall_with_target(lua_State* state, ProtectedWork work, void* data, std::ptrdiff_t top,
                      std::ptrdiff_t handler) {
  ProtectedCall call{work, data};
  return stock_pcall(state, run_with_target, &call, top, handler);
}

void jump_or_throw(lua_State* state, int status) {
  JumpTarget* const target = status == LUA_ERRRUN ? direct_target(state) : nullptr;
  if (target == nullptr || !(target->is_allowed || runs_lua_function(state)))
    return stock_throw(state, status);
  target->protection->status = status;
  siglongjmp(target->registers, 1);
}

}  // namespace skein::lua
