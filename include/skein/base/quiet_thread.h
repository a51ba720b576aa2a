// Starts a thread that receives no signals, whose memory is counted, and that shares its creator's arena.
#pragma once

#include <functional>
#include <thread>

namespace skein {

[[nodiscard]] std::thread start_quiet_thread(std::function<void()> work);

}  // namespace skein
