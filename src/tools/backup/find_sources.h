// Finds out what the path given to --restore contains. docs/guide/backup.md lists the possibilities.
#pragma once

#include "source.h"

namespace skein {

// Returns the RDB files and AOFs to restore from `path`, or an error if there are none. Reads their data only
// to compare an AOF with RDB files in the same directory.
[[nodiscard]] Result<std::vector<RestoreSource>> find_sources(const std::filesystem::path& path,
                                                              const RestoreOptions& options);

}  // namespace skein
