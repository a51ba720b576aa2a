// Parses the shebang line of a script (`#!lua flags=...`) or a function library (`#!lua name=...`). Error
// messages match Redis's, without the "ERR" prefix.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/scripting/engine/script_flags.h>

namespace skein {

// A parsed shebang. `code_at` is the offset of the newline that ends it, so that compiling from there
// preserves the line numbers.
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
