// Reads the manifest of a backup or an AOF, and checks that it lists everything.
#pragma once

#include "found_file.h"

namespace skein {

// Tests the content as well as the name, because other backup tools use the suffix .manifest too.
[[nodiscard]] bool is_aof_manifest(const std::filesystem::path& path);

[[nodiscard]] Result<FoundFile> list_aof(const std::filesystem::path& path, FoundFile::Intent intent);
// `path` names a manifest.json or a nodes.json.
[[nodiscard]] Result<std::vector<FoundFile>> list_backup(const std::filesystem::path& path,
                                                         FoundFile::Intent intent);

}  // namespace skein
