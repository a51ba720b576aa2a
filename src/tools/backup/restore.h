// Implements --restore: verifies a backup, and then writes its keys and functions to an empty cluster.
#pragma once

#include <filesystem>

#include "blocking_client.h"
#include "source.h"

namespace skein {

// See find_sources for what `path` can be.
Result<void> restore(const Login& login, const std::filesystem::path& path, const RestoreOptions& options);

}  // namespace skein
