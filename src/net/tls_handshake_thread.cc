#include "tls_handshake_thread.h"

#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>

#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/quiet_thread.h>

namespace skein {

namespace {

constexpr HandshakeQueue::Number kWakeup = 0;
// The event loop takes at most this many finished handshakes before it turns to other work.
constexpr std::size_t kDeliveryBatch = 32;
// The approximate memory that OpenSSL holds for a handshake in progress.
constexpr std::size_t kHandshakeMemory = 56 * 1024;

}  // namespace

HandshakeThread::HandshakeThread(asio::any_io_executor executor)
    : executor_(std::move(executor)),
      epoll_fd_(::epoll_create1(EPOLL_CLOEXEC)),
      wakeup_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

Result<std::unique_ptr<HandshakeThread>> HandshakeThread::start(const asio::any_io_executor& executor) {
  std::unique_ptr<HandshakeThread> made(new HandshakeThread(executor));
  epoll_event event{.events = EPOLLIN, .data = {.u64 = kWakeup}};
  if (::epoll_ctl(made->epoll_fd_, EPOLL_CTL_ADD, made->wakeup_fd_, &event) != 0)
    return Error("the process is out of file descriptors");
  auto started = start_quiet_thread([thread = made.get()] { thread->run(); });
  if (!started) return started.error();
  made->thread_ = std::move(*started);
  return made;
}

HandshakeThread::~HandshakeThread() {
  if (thread_.joinable()) {
    {
      const std::lock_guard hold(mutex_);
      is_stopping_ = true;
    }
    wake();
    thread_.join();
  }
  for (const int descriptor : {epoll_fd_, wakeup_fd_}) {
    if (descriptor >= 0) ::close(descriptor);
  }
}

std::uint64_t HandshakeThread::add(Handshake handshake, std::size_t most_waiting, Tls::Done done) {
  callbacks_.emplace(++last_number_, std::move(done));
  {
    const std::lock_guard hold(mutex_);
    jobs_.push_back({last_number_, std::move(handshake), most_waiting});
  }
  wake();
  return last_number_;
}

void HandshakeThread::cancel(std::uint64_t number) {
  if (!callbacks_.contains(number)) return;
  {
    const std::lock_guard hold(mutex_);
    cancelled_.push_back(number);
  }
  wake();
}

void HandshakeThread::wake() const { ::eventfd_write(wakeup_fd_, 1); }

void HandshakeThread::add_stats(Tls::Stats& sum) const {
  sum.waiting += callbacks_.size();
  sum.made += made_;
  sum.failed += failed_;
  sum.memory += begun_.load(std::memory_order_relaxed) * kHandshakeMemory;
}

// Capturing `this` is safe, because a loop that shuts down discards posted handlers before it destroys this
// object.
void HandshakeThread::deliver_later() {
  asio::post(executor_, [this] { deliver(); });
}

void HandshakeThread::deliver() {
  std::vector<std::pair<Number, HandshakeResult>> outcomes;
  {
    const std::lock_guard hold(mutex_);
    for (; !finished_.empty() && outcomes.size() < kDeliveryBatch; finished_.pop_front())
      outcomes.push_back(std::move(finished_.front()));
    if (!finished_.empty()) deliver_later();
  }
  for (auto& [number, outcome] : outcomes) {
    made_ += outcome.stream.is_plain() ? 0 : 1;
    failed_ += outcome.why.empty() ? 0 : 1;
    callbacks_.extract(number).mapped()(std::move(outcome));
  }
}

void HandshakeThread::run() {
  pthread_setname_np(pthread_self(), "skein-tls");
  std::array<epoll_event, 64> events;
  for (;;) {
    const auto idle_time = queue_.idle_time(read_boot_clock());
    const int ready = ::epoll_wait(epoll_fd_, events.data(), events.size(),
                                   idle_time ? static_cast<int>(idle_time->count()) : -1);
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(std::max(ready, 0)))) {
      const Number number = event.data.u64;
      if (number == kWakeup && !take_jobs()) return;
      const auto at = handshakes_.find(number);
      if (at == handshakes_.end()) continue;
      const bool is_hello = !at->second.has_begun() && at->second.stream().glance().first == kHelloByte;
      is_hello ? queue_.on_hello(number, read_boot_clock()) : step(number);
    }
    const MonoTime now = read_boot_clock();
    while (const auto late = queue_.choose_expired(now)) abort(*late, "the handshake timed out");
    if (const auto next = queue_.choose_hello(now)) step(*next);
    begun_.store(queue_.begun(), std::memory_order_relaxed);
  }
}

bool HandshakeThread::take_jobs() {
  eventfd_t wakeups = 0;
  ::eventfd_read(wakeup_fd_, &wakeups);
  std::vector<Job> jobs;
  std::vector<Number> cancelled;
  {
    const std::lock_guard hold(mutex_);
    if (is_stopping_) return false;
    jobs.swap(jobs_);
    cancelled.swap(cancelled_);
  }
  for (Job& each : jobs) {
    while (const auto oldest = queue_.choose_evicted(each.most_waiting))
      abort(*oldest, "too many newer connections wait for their handshake");
    const bool is_outgoing = each.handshake.is_outgoing();
    handshakes_.emplace(each.number, std::move(each.handshake));
    queue_.add(each.number, read_boot_clock());
    watch(each.number, EPOLL_CTL_ADD, is_outgoing ? EPOLLOUT : EPOLLIN);
  }
  for (const Number number : cancelled) {
    if (handshakes_.contains(number)) abort(number, {});
  }
  return true;
}

void HandshakeThread::step(Number number) {
  Handshake& handshake = handshakes_.at(number);
  const Handshake::Needs needs = handshake.step();
  if (needs == Handshake::Needs::kNothing) return finish(number);
  if (handshake.has_begun()) queue_.on_begun(number, read_boot_clock());
  watch(number, EPOLL_CTL_MOD, needs == Handshake::Needs::kInput ? EPOLLIN : EPOLLOUT);
}

// EPOLLONESHOT is needed because a queued ClientHello stays unread in its socket and would be reported
// repeatedly.
void HandshakeThread::watch(Number number, int operation, std::uint32_t events) {
  epoll_event event{.events = events | EPOLLONESHOT, .data = {.u64 = number}};
  if (!handshakes_.at(number).stream().watch_in(epoll_fd_, operation, &event))
    abort(number, "the socket could not be added to epoll");
}

void HandshakeThread::abort(Number number, std::string_view why) {
  handshakes_.at(number).abort(why);
  finish(number);
}

void HandshakeThread::finish(Number number) {
  HandshakeResult outcome = handshakes_.extract(number).mapped().take_outcome();
  queue_.remove(number);
  if (outcome.stream.is_open()) outcome.stream.watch_in(epoll_fd_, EPOLL_CTL_DEL, nullptr);
  const std::lock_guard hold(mutex_);
  if (finished_.empty()) deliver_later();
  finished_.emplace_back(number, std::move(outcome));
}

}  // namespace skein
