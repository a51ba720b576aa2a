// The `bit` library (32-bit operations compatible with LuaBitOp), and math.random and math.randomseed.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdlib>
#include <functional>

#include <fmt/format.h>

#include "libraries.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

// Converts the Lua argument at `index` to a 32-bit integer. Adding 2^52 + 2^51 rounds the number to an
// integer and puts that integer, modulo 2^32, in the low bits of the double.
std::uint32_t check_bits(lua_State* state, int index) {
  return static_cast<std::uint32_t>(std::bit_cast<std::uint64_t>(luaL_checknumber(state, index) + 0x1.8p52));
}

int push_bits(lua_State* state, std::uint32_t bits) {
  lua_pushnumber(state, static_cast<std::int32_t>(bits));
  return 1;
}

template <typename Join>
int join_bits(lua_State* state) {
  std::uint32_t bits = check_bits(state, 1);
  for (int i = lua_gettop(state); i > 1; --i) bits = Join{}(bits, check_bits(state, i));
  return push_bits(state, bits);
}

template <auto kShift>
int shift_bits(lua_State* state) {
  const std::uint32_t bits = check_bits(state, 1);
  return push_bits(state, kShift(bits, static_cast<int>(check_bits(state, 2) % 32)));
}

std::uint32_t left(std::uint32_t bits, int by) { return bits << by; }
std::uint32_t right(std::uint32_t bits, int by) { return bits >> by; }
std::uint32_t right_with_sign(std::uint32_t bits, int by) { return static_cast<std::int32_t>(bits) >> by; }
std::uint32_t rotate_left(std::uint32_t bits, int by) { return std::rotl(bits, by); }
std::uint32_t rotate_right(std::uint32_t bits, int by) { return std::rotr(bits, by); }

// Implements bit.tohex. A negative digit count selects uppercase.
int to_hex(lua_State* state) {
  constexpr std::int64_t kAll = 8;
  const std::uint32_t bits = check_bits(state, 1);
  const std::int64_t count = lua_isnone(state, 2) ? kAll : static_cast<std::int32_t>(check_bits(state, 2));
  const std::string digits = count < 0 ? fmt::format("{:08X}", bits) : fmt::format("{:08x}", bits);
  push(state,
       std::string_view(digits).substr(static_cast<std::size_t>(kAll - std::min(std::abs(count), kAll))));
  return 1;
}

constexpr luaL_Reg kBitFunctions[] = {
    {"tobit", [](lua_State* state) { return push_bits(state, check_bits(state, 1)); }},
    {"bnot", [](lua_State* state) { return push_bits(state, ~check_bits(state, 1)); }},
    {"bswap", [](lua_State* state) { return push_bits(state, std::byteswap(check_bits(state, 1))); }},
    {"band", join_bits<std::bit_and<>>},
    {"bor", join_bits<std::bit_or<>>},
    {"bxor", join_bits<std::bit_xor<>>},
    {"lshift", shift_bits<left>},
    {"rshift", shift_bits<right>},
    {"arshift", shift_bits<right_with_sign>},
    {"rol", shift_bits<rotate_left>},
    {"ror", shift_bits<rotate_right>},
    {"tohex", to_hex},
};

ScriptRandom& random_of(lua_State* state, const char* function) {
  const Sandbox& box = Sandbox::of(state);
  if (box.calls == nullptr) raise(state, "math.%s can only be called inside a script invocation", function);
  return box.options.random;
}

int random_number(lua_State* state) {
  const double share = static_cast<double>(random_of(state, "random").next() % INT32_MAX) / INT32_MAX;
  const int given = lua_gettop(state);
  if (given > 2) raise(state, "wrong number of arguments");
  if (given == 0) {
    lua_pushnumber(state, share);
    return 1;
  }
  const double least = given == 2 ? luaL_checkint(state, 1) : 1;
  const double most = luaL_checkint(state, given);
  luaL_argcheck(state, least <= most, given, "interval is empty");
  lua_pushnumber(state, least + std::floor(share * (most - least + 1)));
  return 1;
}

int seed_random(lua_State* state) {
  ScriptRandom& random = random_of(state, "randomseed");
  random.seed(static_cast<std::uint32_t>(luaL_checkint(state, 1)));
  return 0;
}

constexpr luaL_Reg kRandomFunctions[] = {{"random", random_number}, {"randomseed", seed_random}};

}  // namespace

void open_bit(lua_State* state) {
  lua_newtable(state);
  set_functions(state, kBitFunctions);
}

void open_math(lua_State* state) {
  open_stock(state, luaopen_math);
  set_functions(state, kRandomFunctions);
}

}  // namespace skein::lua
