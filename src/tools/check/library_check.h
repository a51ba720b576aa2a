// Finds out whether another server's function library would work in Skein, by asking the script engine.
#pragma once

#include <string>
#include <vector>

#include <skein/base/result.h>

namespace skein {

struct Settings;

// Loads the library as a full sync would, and returns the error if that fails. Otherwise returns the members
// of built-in Lua tables, such as "os.clock", that the source names and the engine lacks. Calls none of the
// library's functions.
[[nodiscard]] Result<std::vector<std::string>> check_library(const std::string& source,
                                                             const Settings& settings);

}  // namespace skein
