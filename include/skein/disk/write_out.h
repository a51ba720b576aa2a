// Flushes ranges of a large file with sync_file_range while it is being written, so that the final fsync is
// short.
#pragma once

#include <cstdint>

#include <skein/base/result.h>

namespace skein {

enum class WriteOut : std::uint8_t { kBegin, kFinish };

// Starts writeback of the byte range (kBegin), or waits for it to complete (kFinish). The caller must handle
// errors, because the kernel reports each only once and a later fsync would succeed. Does nothing if
// sync_file_range is unsupported.
[[nodiscard]] Result<void> write_out(int descriptor, std::uint64_t from, std::uint64_t until, WriteOut how);

}  // namespace skein
