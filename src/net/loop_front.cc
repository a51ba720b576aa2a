#include "loop_front.h"

#include <unistd.h>
#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <skein/base/assert.h>

#include "loop_wait.h"

namespace skein {

namespace {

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

asio::execution_context::id LoopFront::id;

LoopFront& LoopFront::of(asio::execution_context& loop) { return asio::use_service<LoopFront>(loop); }

LoopStats& loop_stats(asio::execution_context& loop) { return LoopFront::of(loop).stats; }

LoopFront::LoopFront(asio::execution_context& loop) : service(loop), set_(::epoll_create1(EPOLL_CLOEXEC)) {
  SKEIN_ASSERT(set_ >= 0);
  auto& context = static_cast<asio::io_context&>(loop);
  // The variable lets tests and benchmarks run the fallback.
  const char* const wanted = std::getenv("SKEIN_EVENT_LOOP");
  if (wanted == nullptr || std::string_view(wanted) != "nested") wait_ = make_direct_wait(context, *this);
  needs_waking_ = wait_ == nullptr;
  if (needs_waking_) wait_ = make_nested_wait(context, *this);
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
  needs_waking_ = false;
  wait_.reset();
}

void LoopFront::wake() { wait_->wake(); }

void LoopFront::serve(Owner* owner) {
  owner_ = owner;
  request_turn();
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
  // The nested loop sleeps inside asio, so only the turn itself is known to be work.
  if (needs_waking_) stats.busy_ticks += read_ticks() - woke_at_;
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
