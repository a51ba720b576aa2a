// How often the event loop has woken up, and how long it has worked between its waits.
#pragma once

#include <cstdint>

#include <asio/execution_context.hpp>

#include <skein/base/ticks.h>

namespace skein {

struct LoopStats {
  std::uint64_t cycles = 0;
  Ticks busy_ticks = 0;
};

[[nodiscard]] LoopStats& loop_stats(asio::execution_context& loop);

}  // namespace skein
