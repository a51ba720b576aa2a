// Implements --backup: fetches an RDB file from each primary, verifies it, and writes a manifest.
#pragma once

#include <filesystem>

#include "blocking_client.h"
#include "completeness.h"

namespace skein {

// See BackupDirectory for what the directory at `path` may contain.
Result<void> back_up(const Login& login, const std::filesystem::path& path, Completeness& completeness);

}  // namespace skein
