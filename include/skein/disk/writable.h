// Checks whether permissions and free disk space allow writing a file, without creating or changing it.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/result.h>

namespace skein {

// Returns the system's error if this process could not create or replace a file at `path`.
[[nodiscard]] Result<void> check_creatable(const std::string& path);
// Returns the system's error if this process could neither open `path` for writing nor create it.
[[nodiscard]] Result<void> check_writable(const std::string& path);
// Returns true if the file system of `path` reports that this process could not add a file of `bytes`.
[[nodiscard]] bool lacks_disk_space(const std::string& path, std::uint64_t bytes);
// Returns whether an error message reports a full disk or an exceeded quota.
[[nodiscard]] bool mentions_full_disk(const std::string& error);

}  // namespace skein
