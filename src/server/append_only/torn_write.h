// Detects and removes a torn write, which a power failure can leave at the end of an AOF file.
//
// The file is intact up to the last fsync. After that point, the disk may have stored any subset of the
// sectors. A missing sector reads as zeros, or the file ends before it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/result.h>

namespace skein {

// Returns the offset at which to truncate the file to remove a torn write, or nullopt if there is no torn
// write. A file that merely ends early, or is corrupt in its fsynced part, is not torn. AofLoader handles
// those two cases.
[[nodiscard]] Result<std::optional<std::uint64_t>> find_torn_end(const std::string& path);

// Truncates the file at offset `from`, and saves the removed bytes in "<path>.torn" for manual recovery.
Result<void> truncate_tail(const std::string& path, std::uint64_t from);

}  // namespace skein
