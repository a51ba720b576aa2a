// The stack that a ScriptEngine needs for the deepest script.
#pragma once

#include <cstddef>

namespace skein {

// Lua nests 200 calls of C++, some with buffers of 8 KiB; patterns, JSON and replies nest some thousand
// times. Sanitizers make frames several times as large.
inline constexpr std::size_t kScriptStack = 16UL * 1024 * 1024;

}  // namespace skein
