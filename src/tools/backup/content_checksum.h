// Compares the data of RDB files and AOFs, whatever their formats, encodings and order of keys.
#pragma once

#include "source.h"

namespace skein {

// Returns a checksum of the function libraries and unexpired keys of a verified source.
[[nodiscard]] Result<std::uint64_t> content_checksum(RestoreSource& source, const RestoreOptions& options);

}  // namespace skein
