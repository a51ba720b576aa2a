// Makes an asio loop also wait for the sockets in LoopFront, Skein's own epoll set. There are two
// implementations: make_direct_wait() is faster, and make_nested_wait() uses only asio's public interface.
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include "loop_front.h"

namespace skein {

class LoopWait {
 public:
  virtual ~LoopWait() = default;
  // The event loop keeps running from work_started() until the matching work_finished(), for example while a
  // stream is being watched.
  virtual void work_started() = 0;
  virtual void work_finished() = 0;
  // Makes the event loop check soon for pending work (LoopFront::wants_turn). An implementation that already
  // checks before each sleep need not override this function.
  virtual void wake() {}
};

// Returns null if the installed asio is not supported.
[[nodiscard]] std::unique_ptr<LoopWait> make_direct_wait(asio::io_context& loop, LoopFront& front);
[[nodiscard]] std::unique_ptr<LoopWait> make_nested_wait(asio::io_context& loop, LoopFront& front);

}  // namespace skein
