// Warnings about problems with the RDB file's location, which are logged before they affect a save.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>

namespace skein {

struct Settings;

inline constexpr std::string_view kMountedRdbAdvice =
    "The RDB file is mounted as a single file, so Skein writes a complete copy next to it before overwriting it. `dir` must be writable and have space for that copy. Mount the directory instead";

// Returns the warnings for the RDB path `dump`. `is_shared` means that another server uses the same path.
[[nodiscard]] std::vector<std::string> rdb_path_warnings(const Settings& settings, const std::string& dump,
                                                         bool is_shared);
[[nodiscard]] std::string symlink_warning(const std::string& dump);

}  // namespace skein
