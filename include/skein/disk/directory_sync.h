// Functions that fsync a directory or a file, given its path.
#pragma once

#include <string>

#include <skein/base/result.h>

namespace skein {

// Fsyncs a directory, so that file creations, renames and deletions in it survive a power failure. An empty
// path means the working directory.
Result<void> sync_directory(const std::string& directory);
// Fsyncs the directory that contains `path`.
Result<void> sync_folder_of(const std::string& path);
// Fsyncs a file, including data written by other processes. Needs only read permission.
Result<void> sync_content(const std::string& path);

}  // namespace skein
