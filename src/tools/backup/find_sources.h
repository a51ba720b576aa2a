// Finds out what the path given to --restore contains. docs/guide/backup.md lists the possibilities.
#pragma once

#include "found_file.h"

namespace skein {

// Returns an entry for every file in or below `path`, in alphabetical order. The files of an AOF share one
// entry, and so do those of a subdirectory without data. Reads only manifests and the first bytes of other
// files.
[[nodiscard]] Result<std::vector<FoundFile>> find_sources(const std::filesystem::path& path,
                                                          bool before_last_flush);

}  // namespace skein
