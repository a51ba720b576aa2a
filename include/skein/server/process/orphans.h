// Reaps orphaned processes. As PID 1 in a container, the server inherits the processes that health checks
// leave behind, and they remain zombies until it waits for them.
#pragma once

#include <functional>

#include <sys/types.h>

namespace skein {

// Reaps exited children. It stops at a child for which `is_own` returns true, because other code needs that
// exit status. The remaining zombies are reaped by a later call.
void reap_orphans(const std::function<bool(pid_t)>& is_own);

}  // namespace skein
