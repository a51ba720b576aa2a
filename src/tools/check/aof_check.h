// Implements skein-check-aof: validates a single AOF or the files of a manifest, and optionally truncates the
// AOF to its valid prefix or to a timestamp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace skein {

struct AofCheckOptions {
  std::string path;
  bool fix = false;
  std::optional<std::int64_t> until;  // Truncate the commands written after this Unix time, in seconds.
};

// Returns the exit code, which is 0 if the AOF is valid or was repaired.
[[nodiscard]] int check_aof(const AofCheckOptions& options);

}  // namespace skein
