// Starts a thread with all signals blocked. It uses its creator's jemalloc arena, and its allocations count
// as used memory.
#pragma once

#include <functional>
#include <thread>

#include <skein/base/result.h>

namespace skein {

// Fails if the system refuses another thread, for example at a container's limit of tasks.
[[nodiscard]] Result<std::thread> start_quiet_thread(std::function<void()> work);

}  // namespace skein
