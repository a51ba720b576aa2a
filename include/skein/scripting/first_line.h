// The first line of a script (`#!lua flags=...`) or of a library (`#!lua name=...`). Errors are redis's,
// without their code.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/scripting/engine/script_flags.h>

namespace skein {

// The code begins with the line's end, so that its lines keep their numbers.
struct ScriptHead {
  ScriptFlags flags = script_flag::kUndeclared;
  std::size_t code_at = 0;
};
[[nodiscard]] Result<ScriptHead> parse_script_head(std::string_view source);

struct LibraryHead {
  std::string name;
  std::size_t code_at = 0;
};
[[nodiscard]] Result<LibraryHead> parse_library_head(std::string_view source);

}  // namespace skein
