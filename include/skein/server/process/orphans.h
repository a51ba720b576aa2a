// Children that this process has not started: as process 1 of a container it inherits what health checks
// leave behind, and those stay in the table of processes until it collects them.
#pragma once

#include <functional>

#include <sys/types.h>

namespace skein {

// Collects the ones that have ended. A child for which `is_own` says yes is left to the code that waits for
// its result, and so are those behind it, until the next call.
void collect_orphans(const std::function<bool(pid_t)>& is_own);

}  // namespace skein
