// The native stack size needed to run a script with the deepest allowed recursion.
#pragma once

#include <cstddef>

namespace skein {

// Lua allows 200 nested C calls, some with 8 KiB buffers. Pattern matching, JSON and reply conversion can
// recurse thousands of levels deep, and sanitizers make each frame several times larger.
inline constexpr std::size_t kScriptStack = 16UL * 1024 * 1024;

}  // namespace skein
