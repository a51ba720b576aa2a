// Applies the `sentinel` lines of a configuration, at startup and for --check-config.
#pragma once

#include <string>
#include <vector>

#include <skein/config/parse.h>
#include <skein/sentinel/sentinel.h>

namespace skein {

[[nodiscard]] bool is_executable_script(const std::string& path);
// Returns the name of the fallback file in `dir`. A Sentinel saves its state there if its configuration file
// is not writable.
[[nodiscard]] std::string sentinel_state_file(const Settings& settings);

// Applies `lines`, which may be in any order, to `target`. An error names the offending line.
[[nodiscard]] Result<void> apply_sentinel_lines(sentinel::Sentinel& target, std::vector<ForeignLine> lines);

// Checks that the `sentinel` lines are valid and that the Sentinel could save its state. The caller must
// first change the working directory to the configured `dir`.
[[nodiscard]] Result<void> check_sentinel_start(const LoadedConfig& loaded, const std::string& config_file);

}  // namespace skein
