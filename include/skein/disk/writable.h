// Checks permissions without touching the file.
#pragma once

#include <string>

#include <skein/base/result.h>

namespace skein {

// Returns the system's error if this process could not create or replace a file at `path`.
[[nodiscard]] Result<void> check_creatable(const std::string& path);
// Returns the system's error if this process could neither open `path` for writing nor create it.
[[nodiscard]] Result<void> check_writable(const std::string& path);

}  // namespace skein
