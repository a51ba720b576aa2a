// Makes an asio loop wait in LoopFront's epoll set, which contains asio's own set as one descriptor.
//
// asio's scheduler waits by calling one task, normally its reactor. This class replaces that task, and calls
// the reactor only when the reactor's set is ready. Posted handlers and timers work as before.
//
// This class needs two private members of asio: the scheduler's task and the reactor's descriptor. If this
// file does not compile with the installed asio, the build defines SKEIN_PUBLIC_ASIO_ONLY and
// loop_wait_nested.cc is used.
#include "loop_wait.h"

#ifdef SKEIN_PUBLIC_ASIO_ONLY

std::unique_ptr<skein::LoopWait> skein::make_direct_wait(asio::io_context& /*loop*/, LoopFront& /*front*/) {
  return nullptr;
}

#else

#include <asio/detail/reactor.hpp>
#include <asio/detail/scheduler.hpp>
#include <asio/detail/scheduler_operation.hpp>
#include <asio/detail/scheduler_task.hpp>

#include <skein/base/assert.h>

namespace skein {

namespace {

using asio::detail::scheduler;
using asio::detail::scheduler_operation;
using asio::detail::scheduler_task;
using Reactor = asio::detail::reactor;

// Gives access to a private member of an asio class. This works because C++ does not check access in the
// arguments of an explicit template instantiation.
template <typename Which, typename Which::Member kMember>
struct Reach {
  friend typename Which::Member member(Which) { return kMember; }
};
struct SchedulersTask {
  using Member = scheduler_task* scheduler::*;
  friend Member member(SchedulersTask);
};
struct ReactorsDescriptor {
  using Member = int Reactor::*;
  friend Member member(ReactorsDescriptor);
};
template struct Reach<SchedulersTask, &scheduler::task_>;
template struct Reach<ReactorsDescriptor, &Reactor::epoll_fd_>;

// An operation in asio's scheduler queue that handles the ready sockets by calling LoopFront::take_turn.
class TurnOperation final : public scheduler_operation {
 public:
  explicit TurnOperation(LoopFront& front) : scheduler_operation(&TurnOperation::run), front_(&front) {}

  bool queued = false;
  // Deletes this operation. If it is still queued, the deletion is deferred until the scheduler runs or
  // discards the operation.
  void abandon() {
    front_ = nullptr;
    if (!queued) delete this;
  }

 private:
  static void run(void* owner, scheduler_operation* base, const asio::error_code& /*error*/,
                  std::size_t /*bytes*/) {
    auto* const self = static_cast<TurnOperation*>(base);
    self->queued = false;
    if (self->front_ == nullptr) {
      delete self;
    } else if (owner != nullptr) {
      // The scheduler decrements its count of outstanding work after each operation, and stops at zero.
      // Increment the count to compensate, unless take_turn() has already done so.
      if (!self->front_->take_turn()) static_cast<scheduler*>(owner)->compensating_work_started();
    }
  }

  LoopFront* front_;
};

class DirectWait final : public LoopWait, public scheduler_task {
 public:
  DirectWait(asio::execution_context& loop, LoopFront& front)
      : scheduler_(asio::use_service<scheduler>(loop)),
        reactor_(asio::use_service<Reactor>(loop)),
        front_(front),
        turn_(new TurnOperation(front)) {
    reactor_.init_task();
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.ptr = nullptr;
    const int added =
        ::epoll_ctl(front_.set(), EPOLL_CTL_ADD, reactor_.*member(ReactorsDescriptor{}), &event);
    SKEIN_ASSERT(added == 0);
    scheduler_.*member(SchedulersTask{}) = this;
  }
  ~DirectWait() override {
    turn_->abandon();
    scheduler_.*member(SchedulersTask{}) = &reactor_;
  }

  void work_started() override { scheduler_.work_started(); }
  void work_finished() override { scheduler_.work_finished(); }

  void run(long usec, asio::detail::op_queue<scheduler_operation>& operations) override {
    front_.run_late();
    // Do not sleep if work is pending. That includes handlers that were just posted to `operations`, because
    // nothing else would wake the loop to run them.
    const bool has_more = !operations.empty() || front_.has_late() || front_.wants_turn();
    int timeout = usec == 0 || has_more ? 0 : -1;
    if (timeout != 0 && usec > 0) timeout = static_cast<int>((usec - 1) / 1000 + 1);
    if (front_.poll(timeout)) reactor_.run(0, operations);
    if (!front_.has_events() && !front_.wants_turn()) return;
    turn_->queued = true;
    operations.push(turn_);
  }

  // Interrupting the reactor makes asio's epoll set readable, which also ends the wait on LoopFront's set.
  void interrupt() override { reactor_.interrupt(); }

 private:
  scheduler& scheduler_;
  Reactor& reactor_;
  LoopFront& front_;
  TurnOperation* turn_;
};

}  // namespace

std::unique_ptr<LoopWait> make_direct_wait(asio::io_context& loop, LoopFront& front) {
  return std::make_unique<DirectWait>(loop, front);
}

}  // namespace skein

#endif
