#include "loop_front.h"

#include <unistd.h>
#include <algorithm>
#include <utility>

// This header comes first, because asio's detail headers do not compile on their own.
#include <asio/io_context.hpp>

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

// Tells streams from the owner's sockets in an event's data.
constexpr std::uintptr_t kWatchedMark = 1;

void* mark(const void* watched) {
  return reinterpret_cast<void*>(reinterpret_cast<std::uintptr_t>(watched) | kWatchedMark);
}
bool is_marked(const epoll_event& event) {
  return (reinterpret_cast<std::uintptr_t>(event.data.ptr) & kWatchedMark) != 0;
}
LoopFront::Watched* watched_of(const epoll_event& event) {
  return reinterpret_cast<LoopFront::Watched*>(reinterpret_cast<std::uintptr_t>(event.data.ptr) &
                                               ~kWatchedMark);
}

}  // namespace

// An operation in asio's scheduler queue that handles the ready sockets by calling LoopFront::take_turn.
class LoopFront::TurnOperation final : public scheduler_operation {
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

// Makes the asio loop wait in LoopFront's epoll set, which contains asio's own set as one descriptor.
//
// asio's scheduler waits by calling one task, normally its reactor. This class replaces that task, and calls
// the reactor only when the reactor's set is ready. Posted handlers and timers work as before. It needs two
// private members of asio, so an asio that lacks them fails the build.
class LoopFront::WaitTask final : public scheduler_task {
 public:
  WaitTask(asio::execution_context& loop, LoopFront& front)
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
  ~WaitTask() {
    turn_->abandon();
    scheduler_.*member(SchedulersTask{}) = &reactor_;
  }

  // The event loop keeps running from work_started() until the matching work_finished().
  void work_started() { scheduler_.work_started(); }
  void work_finished() { scheduler_.work_finished(); }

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

asio::execution_context::id LoopFront::id;

LoopFront& LoopFront::of(asio::execution_context& loop) { return asio::use_service<LoopFront>(loop); }

LoopStats& loop_stats(asio::execution_context& loop) { return LoopFront::of(loop).stats; }

LoopFront::LoopFront(asio::execution_context& loop) : service(loop), set_(::epoll_create1(EPOLL_CLOEXEC)) {
  SKEIN_ASSERT(set_ >= 0);
  wait_ = std::make_unique<WaitTask>(loop, *this);
}

LoopFront::~LoopFront() { ::close(set_); }

// Comes first of all services' ends, as it was made behind those it stands on. Whom it lets go may still
// close what is watched.
void LoopFront::shutdown() {
  while (!watched_.empty()) {
    Watched* const one = *watched_.begin();
    watched_.erase(watched_.begin());
    one->abandon();
  }
  late_.clear();
  wait_.reset();
}

bool LoopFront::take_turn() {
  bool has_told = false;
  for (std::size_t i = 0; i < count_; ++i) {
    const epoll_event event = events_[i];
    if (!is_marked(event)) [[likely]]
      continue;
    // While it is told the loop has work, whatever it gives up.
    if (!std::exchange(has_told, true)) wait_->work_started();
    if (Watched* const watched = watched_of(event); watched != nullptr) watched->on_ready(event.events);
  }
  std::size_t count = std::exchange(count_, 0);
  if (has_told)
    count = static_cast<std::size_t>(std::remove_if(&events_[0], &events_[count], is_marked) - &events_[0]);
  if (owner_ != nullptr) owner_->turn({events_.data(), count});
  return has_told;
}

void LoopFront::forget(const void* pointer) {
  for (std::size_t i = 0; i < count_; ++i) {
    if (events_[i].data.ptr == pointer) events_[i].data.ptr = mark(nullptr);
  }
}

bool LoopFront::watch(Watched& watched, int descriptor, std::uint32_t before, std::uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.ptr = mark(&watched);
  const int what = before == 0 ? EPOLL_CTL_ADD : events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
  const bool done = ::epoll_ctl(set_, what, descriptor, &event) == 0;
  if (wait_ == nullptr) return done;  // the loop has ended
  if (what == EPOLL_CTL_ADD && done) {
    watched_.insert(&watched);
    wait_->work_started();
  } else if (what == EPOLL_CTL_DEL) {
    forget(event.data.ptr);
    watched_.erase(&watched);
    wait_->work_finished();
  }
  return done;
}

}  // namespace skein
