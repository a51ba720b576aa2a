// The two halves of `cjson`, with the results and error texts of lua-cjson 2.1.0.
#pragma once

#include <string_view>

#include <lua5.1/lua.hpp>

namespace skein::lua {

// Whole numbers throughout: scripts read and set them by one function.
struct JsonSettings {
  enum Invalid : int { kRefused, kWritten, kNull };

  int converts_sparse = 0;  // an array with too many holes becomes an object
  int sparse_ratio = 2;     // too many: the last index is more than so many times the elements,
  int sparse_safe = 10;     // and more than this
  int encode_depth = 1000;
  int decode_depth = 1000;
  int precision = 14;
  int keeps_buffer = 1;  // makes no difference here
  int encodes_invalid = kRefused;
  int decodes_invalid = 1;
};

// Pushes the text for the value on top of the stack.
void encode_json(lua_State* state, const JsonSettings& settings);
// Pushes the value of the text, which is followed by a zero byte.
void decode_json(lua_State* state, const JsonSettings& settings, std::string_view text);

}  // namespace skein::lua
