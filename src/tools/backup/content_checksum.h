// Compares the data of RDB files and AOFs, whatever their formats, encodings and order of keys.
#pragma once

#include "source.h"

namespace skein {

// Verifies `source`, and returns a checksum of its function libraries and of the keys that exist at `now`.
// Fails if the source is incomplete.
[[nodiscard]] Result<std::uint64_t> content_checksum(RestoreSource& source, const LoadedConfig& config,
                                                     UnixMillis now);

}  // namespace skein
