// The `cmsgpack` library. Like lua-cmsgpack 0.4, it supports MessagePack without the bin and ext types.
#include <algorithm>
#include <bit>
#include <climits>
#include <cmath>
#include <limits>
#include <type_traits>

#include "fast_errors.h"
#include "libraries.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

// MessagePack type tags. For a type with several widths only the narrowest is listed, and each following tag
// value doubles the width.
enum Tag : std::uint8_t {
  kSmallMap = 0x80,
  kSmallArray = 0x90,
  kSmallString = 0xa0,
  kNil = 0xc0,
  kFalse = 0xc2,
  kTrue = 0xc3,
  kFloat = 0xca,
  kDouble = 0xcb,
  kUnsigned8 = 0xcc,
  kSigned8 = 0xd0,
  kString8 = 0xd9,
  kArray16 = 0xdc,
  kMap16 = 0xde,
  kSmallNegative = 0xe0,
};

class Packer {
 public:
  explicit Packer(lua_State* state) : state_(state), box_(Sandbox::of(state)), text_(state) {}

  // Pops the value on top of the Lua stack and appends its encoding.
  void add_value(int depth) {
    // Tables nested deeper than this are encoded as nil, so that cyclic tables do not recurse forever.
    constexpr int kDeepest = 16;
    box_.spend(state_, 8);
    const int type = lua_type(state_, -1);
    if (type == LUA_TSTRING) {
      add_string(to_text(state_, -1));
    } else if (type == LUA_TNUMBER) {
      add_number(lua_tonumber(state_, -1));
    } else if (type == LUA_TBOOLEAN) {
      add(lua_toboolean(state_, -1) != 0 ? kTrue : kFalse);
    } else if (type == LUA_TTABLE && depth < kDeepest) {
      add_table(depth + 1);
    } else {
      add(kNil);
    }
    lua_pop(state_, 1);
  }
  void push() const { text_.push(); }

 private:
  void add(std::uint64_t tag, std::uint64_t value = 0, int bytes = 0) {
    text_.add(static_cast<char>(tag));
    while (bytes-- > 0) text_.add(static_cast<char>(value >> 8 * bytes));
  }
  // Appends a type tag and `value`. The width starts at `bytes` and doubles until `magnitude` fits. `tag` is
  // the type tag for the starting width.
  void add_sized(std::uint8_t tag, int bytes, std::uint64_t value, std::uint64_t magnitude) {
    for (; bytes < 8 && magnitude >> 8 * bytes != 0; bytes *= 2) ++tag;
    add(tag, value, bytes);
  }

  void add_string(std::string_view bytes) {
    bytes.size() < 32 ? add(kSmallString | bytes.size()) : add_sized(kString8, 1, bytes.size(), bytes.size());
    text_.add(bytes);
    box_.spend(state_, bytes.size() / 16);
  }

  void add_number(double number) {
    const std::int64_t whole = to_int64(number);
    const auto bits = static_cast<std::uint64_t>(whole);
    if (static_cast<double>(whole) == number) {
      if (whole >= -32 && whole < 128) return add(bits);
      return whole > 0 ? add_sized(kUnsigned8, 1, bits, bits) : add_sized(kSigned8, 1, bits, ~bits << 1);
    }
    const bool is_float = std::isinf(number) || (std::fabs(number) <= std::numeric_limits<float>::max() &&
                                                 static_cast<float>(number) == number);
    is_float ? add(kFloat, std::bit_cast<std::uint32_t>(static_cast<float>(number)), 4)
             : add(kDouble, std::bit_cast<std::uint64_t>(number), 8);
  }

  // Encodes a table as an array if its keys are exactly 1 to n, and otherwise as a map.
  void add_table(int depth) {
    luaL_checkstack(state_, 4, "the table is nested too deeply");
    std::size_t count = 0;
    double last = 0;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1), ++count) {
      const double key = lua_type(state_, -2) == LUA_TNUMBER ? lua_tonumber(state_, -2) : 0;
      last = std::max(last, key >= 1 && key == std::floor(key) ? key : HUGE_VAL);
    }
    const bool is_array = last == static_cast<double>(count);
    count < 16 ? add((is_array ? kSmallArray : kSmallMap) | count)
               : add_sized(is_array ? kArray16 : kMap16, 2, count, count);
    if (!is_array) return add_pairs(count, depth);
    for (std::size_t i = 1; i <= count; ++i) {
      lua_rawgeti(state_, -1, static_cast<int>(i));
      add_value(depth);
    }
  }

  void add_pairs(std::size_t left, int depth) {
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; --left) {
      lua_pushvalue(state_, -2);
      add_value(depth);
      add_value(depth);
    }
    if (left != 0) raise(state_, "a weak table has lost entries while it was packed");
  }

  lua_State* state_;
  Sandbox& box_;
  Text text_;
};

// Decodes MessagePack into Lua values. Lua's stack limit bounds the recursion.
class Unpacker {
 public:
  Unpacker(lua_State* state, std::string_view bytes)
      : state_(state), box_(Sandbox::of(state)), rest_(bytes) {}

  void push_value() {
    box_.spend(state_, 8);
    const auto tag = static_cast<std::uint8_t>(take_number(1));
    luaL_checkstack(state_, 1, "too many return values at once; use unpack_one or unpack_limit instead.");
    if (tag < kSmallMap || tag >= kSmallNegative)
      return lua_pushinteger(state_, static_cast<std::int8_t>(tag));
    if (tag < kSmallArray) return push_map(tag - kSmallMap);
    if (tag < kSmallString) return push_array(tag - kSmallArray);
    if (tag < kNil) return push(state_, take(tag - kSmallString));
    if (tag >= kMap16) return push_map(take_number(2 << (tag - kMap16)));
    if (tag >= kArray16) return push_array(take_number(2 << (tag - kArray16)));
    if (tag >= kString8) return push(state_, take(take_number(1 << (tag - kString8))));
    if (tag >= kUnsigned8 && tag < kSigned8 + 4) return push_whole(tag);
    switch (tag) {
      case kNil: return lua_pushnil(state_);
      case kFalse:
      case kTrue: return lua_pushboolean(state_, tag == kTrue ? 1 : 0);
      case kFloat:
        return lua_pushnumber(state_, std::bit_cast<float>(static_cast<std::uint32_t>(take_number(4))));
      case kDouble: return lua_pushnumber(state_, std::bit_cast<double>(take_number(8)));
      default: refuse("Bad data format in input.");
    }
  }
  [[nodiscard]] std::size_t left() const { return rest_.size(); }

 private:
  [[noreturn]] void refuse(const char* why) {
    static_assert(std::is_trivially_destructible_v<Unpacker>);
    allow_fast_error(state_);
    raise(state_, "%s", why);
  }
  std::string_view take(std::uint64_t count) {
    if (count > rest_.size()) refuse("Missing bytes in input.");
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return taken;
  }
  std::uint64_t take_number(int bytes) {
    std::uint64_t value = 0;
    for (const char byte : take(static_cast<std::uint64_t>(bytes)))
      value = value << 8 | static_cast<std::uint8_t>(byte);
    return value;
  }

  // Decodes and pushes an integer. As in Redis, an unsigned 64-bit value is interpreted as signed.
  void push_whole(std::uint8_t tag) {
    const int bytes = 1 << (tag - kUnsigned8) % 4;
    const int unused = tag >= kSigned8 ? 64 - 8 * bytes : 0;
    lua_pushinteger(state_, static_cast<std::int64_t>(take_number(bytes) << unused) >> unused);
  }

  // Decodes `count` values and pushes them as a Lua array. The table is not preallocated, because `count` is
  // untrusted and may be far larger than the input.
  void push_array(std::uint64_t count) {
    lua_newtable(state_);
    for (std::uint64_t i = 1; i <= count; ++i) {
      push_value();
      lua_rawseti(state_, -2, static_cast<int>(i));
    }
  }
  void push_map(std::uint64_t count) {
    lua_newtable(state_);
    for (; count > 0; --count) {
      push_value();
      push_value();
      lua_rawset(state_, -3);
    }
  }

  lua_State* state_;
  Sandbox& box_;
  std::string_view rest_;
};

int pack_values(lua_State* state) {
  const int count = lua_gettop(state);
  luaL_argcheck(state, count > 0, 0, "MessagePack pack needs input.");
  luaL_argcheck(state, lua_checkstack(state, count) != 0, 0, "Too many arguments for MessagePack pack.");
  Packer packer(state);
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(state, i);
    packer.add_value(0);
  }
  packer.push();
  return 1;
}

// Implements unpack, unpack_one and unpack_limit. With a limit or an offset, the first result is the offset
// of the next value, or -1 at the end of the input.
int unpack_values(lua_State* state, lua_Integer limit, lua_Integer offset) {
  const std::string_view bytes = check_text(state, 1);
  const auto size = static_cast<lua_Integer>(bytes.size());
  if (offset < 0 || limit < 0) {
    raise(state, "Invalid request to unpack with offset of %d and limit of %d.", static_cast<int>(offset),
          static_cast<int>(size));
  }
  if (offset > size)
    raise(state, "Start offset %d greater than input length %d.", static_cast<int>(offset),
          static_cast<int>(size));
  const bool takes_all = limit == 0 && offset == 0;
  lua_settop(state, 1);
  Unpacker unpacker(state, bytes.substr(static_cast<std::size_t>(offset)));
  int count = 0;
  for (; unpacker.left() > 0 && (takes_all || count < limit); ++count) unpacker.push_value();
  if (takes_all) return count;
  lua_pushinteger(state, unpacker.left() == 0 ? -1 : size - static_cast<lua_Integer>(unpacker.left()));
  lua_replace(state, 1);
  return count + 1;
}

int unpack_limit(lua_State* state) {
  const lua_Integer limit = luaL_checkinteger(state, 2);
  return unpack_values(state, limit, luaL_optinteger(state, 3, 0));
}

constexpr luaL_Reg kMessagePackFunctions[] = {
    {"pack", pack_values},
    {"unpack", [](lua_State* state) { return unpack_values(state, 0, 0); }},
    {"unpack_one", [](lua_State* state) { return unpack_values(state, 1, luaL_optinteger(state, 2, 0)); }},
    {"unpack_limit", unpack_limit},
};

}  // namespace

void open_cmsgpack(lua_State* state) {
  lua_newtable(state);
  set_functions(state, kMessagePackFunctions);
  set_text(state, "_NAME", "cmsgpack");
  set_text(state, "_VERSION", "lua-cmsgpack 0.4.0");
  set_text(state, "_COPYRIGHT", "Part of Skein");
  set_text(state, "_DESCRIPTION", "MessagePack for scripts");
}

}  // namespace skein::lua
