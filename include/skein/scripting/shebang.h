// Parses the shebang line of a script (`#!lua flags=...`) or a function library (`#!lua name=...`). Error
// messages match Redis's, without the "ERR" prefix.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/scripting/engine/script_flags.h>

namespace skein {

// A parsed shebang. `code_at` is the offset of the newline that ends the shebang. Compiling from that offset
// keeps the line numbers in error messages correct.
struct ScriptShebang {
  ScriptFlags flags = script_flag::kUndeclared;
  std::size_t code_at = 0;
};
[[nodiscard]] Result<ScriptShebang> parse_script_shebang(std::string_view source);

struct LibraryShebang {
  std::string name;
  std::size_t code_at = 0;
};
[[nodiscard]] Result<LibraryShebang> parse_library_shebang(std::string_view source);

}  // namespace skein
