// Implements --restore: verifies a backup, and then writes its keys and functions to an empty cluster.
#pragma once

#include <filesystem>

#include "blocking_client.h"

namespace skein {

// See find_backup_files for what `path` can be.
Result<void> restore(const Login& login, const std::filesystem::path& path);

}  // namespace skein
