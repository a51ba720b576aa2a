// Finds out what the path given to --restore contains. docs/guide/backup.md lists the possibilities.
#pragma once

#include "source.h"

namespace skein {

// Returns at least one source. Reads manifests, but no data.
[[nodiscard]] Result<std::vector<RestoreSource>> find_sources(const std::filesystem::path& path,
                                                              const RestoreOptions& options);

}  // namespace skein
