// The two ways to join LoopFront's epoll set with an asio loop. The direct one is faster, and the nested one
// uses only asio's public interface.
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include "loop_front.h"

namespace skein {

class LoopWait {
 public:
  virtual ~LoopWait() = default;
  // These bracket a reason for the loop to keep running, such as a watched stream.
  virtual void work_started() = 0;
  virtual void work_finished() = 0;
  // Makes the loop check LoopFront::wants_turn soon. Only a wait that cannot do so before each sleep needs
  // it.
  virtual void wake() {}
};

// Returns null if the installed asio is not supported.
[[nodiscard]] std::unique_ptr<LoopWait> make_direct_wait(asio::io_context& loop, LoopFront& front);
[[nodiscard]] std::unique_ptr<LoopWait> make_nested_wait(asio::io_context& loop, LoopFront& front);

}  // namespace skein
