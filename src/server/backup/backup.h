// Implements --backup: fetches an RDB file from each primary, verifies it, and writes a manifest.
#pragma once

#include <filesystem>

#include "blocking_client.h"

namespace skein {

// `directory` must be empty or missing. After a failure it is empty.
Result<void> back_up(const Login& login, const std::filesystem::path& directory);

}  // namespace skein
