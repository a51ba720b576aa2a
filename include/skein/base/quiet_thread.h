// Starts a thread with all signals blocked. It uses its creator's jemalloc arena, and its allocations count
// as used memory.
#pragma once

#include <functional>
#include <thread>

namespace skein {

[[nodiscard]] std::thread start_quiet_thread(std::function<void()> work);

}  // namespace skein
