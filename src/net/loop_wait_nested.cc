// Lets asio wait for LoopFront's epoll set as for any other descriptor. Compared with loop_wait_direct.cc,
// each event loop iteration costs a second epoll_wait and an epoll_ctl.
#include <utility>

#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>

#include "loop_wait.h"

namespace skein {

namespace {

class NestedWait final : public LoopWait {
 public:
  NestedWait(asio::io_context& loop, LoopFront& front) : front_(front), set_(loop, front.set()) {}
  ~NestedWait() override { static_cast<void>(set_.release()); }

  void work_started() override { wake(); }
  // Cancels the async_wait once the epoll set is no longer in use, because a pending wait would keep the asio
  // loop from exiting.
  void work_finished() override {
    if (is_waiting_ && !front_.is_in_use()) set_.cancel();
  }
  void wake() override {
    if (is_in_turn_ || std::exchange(is_posted_, true)) return;
    asio::post(set_.get_executor(), [this] {
      is_posted_ = false;
      take_turn();
    });
  }

 private:
  void take_turn() {
    is_in_turn_ = true;
    front_.run_late();
    static_cast<void>(front_.poll(0));
    if (front_.has_events() || front_.wants_turn()) front_.take_turn();
    const bool has_more = front_.has_late() || front_.wants_turn();
    is_in_turn_ = false;
    if (has_more) return wake();
    // Restart a pending wait: asio uses edge-triggered epoll, so only a new wait reports the events that
    // are still unhandled.
    if (is_waiting_) set_.cancel();
    if (is_waiting_ || !front_.is_in_use()) return;
    is_waiting_ = true;
    set_.async_wait(asio::posix::stream_descriptor::wait_read, [this](const asio::error_code& /*cancelled*/) {
      is_waiting_ = false;
      take_turn();
    });
  }

  LoopFront& front_;
  asio::posix::stream_descriptor set_;
  bool is_posted_ = false;
  bool is_waiting_ = false;
  bool is_in_turn_ = false;
};

}  // namespace

std::unique_ptr<LoopWait> make_nested_wait(asio::io_context& loop, LoopFront& front) {
  return std::make_unique<NestedWait>(loop, front);
}

}  // namespace skein
