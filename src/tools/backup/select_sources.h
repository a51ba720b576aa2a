// The first stage of a restore, which accounts for every file before anything is written.
#pragma once

#include "found_file.h"

namespace skein {

// Verifies the files that were found in `path`, prints the plan, and returns the sources to write, in order.
[[nodiscard]] Result<std::vector<RestoreSource>> select_sources(const std::filesystem::path& path,
                                                                std::vector<FoundFile> files,
                                                                const RestoreOptions& options);

}  // namespace skein
