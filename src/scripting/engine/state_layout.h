// Lua does not install its internal headers, so this file describes the fields that we need.
// has_expected_layout() checks them at run time.
#pragma once

#include <cstdint>
#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

static_assert(std::string_view(LUA_RELEASE) == "Lua 5.1.5", "the layouts are those of Lua 5.1.5");

struct SharedState;

// Lua's lua_longjmp. A protected call returns `status` when its function has ended.
struct Protection {
  Protection* outer;
  luai_jmpbuf unused;
  volatile int status;
};

// Lua's TValue, when it holds a string or another collectable object.
struct StackSlot {
  void* object;
  int type;
};

// Lua's Table.
struct TableHeader {
  void* next;
  std::uint8_t type_and_flags[4];
  TableHeader* metatable;
  StackSlot* array;
  void* hash_part_and_gc_list[3];
  int array_size;
};

struct ThreadState {
  void* next;
  std::uint8_t type;
  std::uint8_t gc_marks;
  std::uint8_t status;
  StackSlot* top;
  StackSlot* base;
  SharedState* shared;
  void* stack_pointers[6];
  int stack_sizes[2];
  std::uint16_t native_depth;  // The number of active calls that native code has made, including metamethods.
  std::uint16_t native_depth_at_resume;
  std::uint8_t hook_mask;
  std::uint8_t is_outside_hook;
  int hook_counts[2];
  lua_Hook hook;
  StackSlot environments[2];
  void* gc_lists[2];
  Protection* protection;
};

[[nodiscard]] inline const ThreadState& layout_of(lua_State* state) {
  return *reinterpret_cast<const ThreadState*>(state);
}

// Returns whether the argument at the positive `index` is a table without a metatable.
[[nodiscard]] inline bool is_plain_table(lua_State* state, int index) {
  const StackSlot* const slot = layout_of(state).base + index - 1;
  return slot < layout_of(state).top && slot->type == LUA_TTABLE &&
         static_cast<const TableHeader*>(slot->object)->metatable == nullptr;
}

}  // namespace skein::lua
