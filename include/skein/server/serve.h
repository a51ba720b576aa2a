// Runs this process as a server or a Sentinel.
#pragma once

#include <skein/config/command_line.h>
#include <skein/server/build_info.h>

namespace skein {

// Loads the configuration, serves until shutdown, and returns the exit code. Returns an error instead if
// startup fails before anything is logged. `program` is argv[0].
[[nodiscard]] Result<int> serve(const std::string& program, const BuildInfo& build, CommandLine command_line,
                                std::optional<std::string> standard_input);

}  // namespace skein
