// The encoder and decoder of `cjson`. Their results and error messages match lua-cjson 2.1.0.
#pragma once

#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

// The settings of a cjson instance. Booleans are stored as ints so that the settings can share accessors.
struct JsonSettings {
  enum Invalid : int { kRefused, kWritten, kNull };

  int converts_sparse = 0;  // If set, an excessively sparse array is encoded as an object instead of failing.
  int sparse_ratio = 2;     // An array is too sparse if its highest index > element count * sparse_ratio.
  int sparse_safe = 10;     // An array whose highest index is at most this is never too sparse.
  int encode_depth = 1000;
  int decode_depth = 1000;
  int precision = 14;
  int keeps_buffer = 1;  // encode_keep_buffer is accepted for compatibility and has no effect.
  int encodes_invalid = kRefused;
  int decodes_invalid = 1;
};

// Encodes the value on top of the Lua stack as JSON, and pushes the resulting string.
void encode_json(lua_State* state, const JsonSettings& settings);
// Parses `text` as JSON and pushes the resulting Lua value. `text` must be NUL-terminated.
void decode_json(lua_State* state, const JsonSettings& settings, std::string_view text);

}  // namespace skein::lua
