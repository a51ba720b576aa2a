// Sets aside a file that belonged to a node's former cluster. See docs/reference/files.md#stored-files.
#pragma once

#include <string>

#include <skein/base/result.h>

namespace skein {

[[nodiscard]] inline std::string retired_path(const std::string& path) { return path + ".retired"; }

// Renames the file, replacing an earlier retired one, and returns the new path. A symlink or a mounted file
// stays in place and is copied instead.
[[nodiscard]] Result<std::string> retire_file(const std::string& path);

}  // namespace skein
