// Data in a server's folder that its settings do not lead to.
//
// A server that starts empty beside such data mostly does so by mistake: `appendonly` was switched, a name
// was changed, a backup was put where nobody looks for it.
#pragma once

#include <string>
#include <vector>

#include <skein/base/time.h>

namespace skein {

struct Settings;

// Paths of dumps and append-only files with data in them, in `dir` and the folders below it, that a start
// with these settings has not looked into; some at most. `dump` is the one that it has loaded, if it has.
[[nodiscard]] std::vector<std::string> find_unloaded_data(const Settings& settings, const std::string& dump);

}  // namespace skein
