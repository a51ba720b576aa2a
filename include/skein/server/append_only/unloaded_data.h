// Finds data files in the server's directory that the configuration does not refer to.
//
// Starting empty next to such files is usually a mistake: `appendonly` was toggled, a file name was changed,
// or a backup was restored to the wrong path.
#pragma once

#include <string>
#include <vector>

#include <skein/base/time.h>

namespace skein {

struct Settings;

// Returns the paths of a few non-empty RDB files and AOFs, in `dir` and its immediate subdirectories, that
// were not loaded at startup. `dump` is the path of the RDB file that was loaded, if any.
[[nodiscard]] std::vector<std::string> find_unloaded_data(const Settings& settings, const std::string& dump);

}  // namespace skein
