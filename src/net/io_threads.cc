#include <skein/net/io_threads.h>

#include <algorithm>

#include <skein/base/clock.h>

#include "worker_link.h"

namespace skein {

IoThreads::IoThreads(ClientNet& net, std::size_t workers, std::size_t ring_bytes)
    : net_(net),
      doorbell_(std::make_unique<Doorbell>()),
      watch_(std::make_unique<DoorbellWatch>(net.loop(), *doorbell_)) {
  SKEIN_ASSERT(workers > 0 && ring_bytes >= kMinRingBytes);
  for (std::size_t i = 1; i <= workers && start_result_; ++i) {
    auto link = std::make_unique<WorkerLink>(ring_bytes, *doorbell_);
    start_result_ = link->start(i);
    if (start_result_) links_.push_back(std::move(link));
  }
  net_.set_relay(this);
}

IoThreads::~IoThreads() { net_.set_relay(nullptr); }

void IoThreads::offload(ClientConnection& connection) {
  if (is_shutting_down_ || links_.empty() || !connection.may_become_remote()) return;
  (*std::ranges::min_element(links_, {}, &WorkerLink::connections))->adopt(connection);
}

void IoThreads::before_serving() {
  doorbell_->disarm();
  for (const auto& link : links_) link->receive();
}

void IoThreads::after_serving() {
  for (const auto& link : links_) link->publish();
}

bool IoThreads::has_work() {
  after_serving();  // Pass on the replies that timers and other handlers have queued for the I/O threads.
  const auto any_has_work = [&] { return std::ranges::any_of(links_, &WorkerLink::has_work); };
  if (any_has_work()) return true;
  doorbell_->arm();
  return any_has_work();
}

void IoThreads::begin_shutdown() {
  constexpr seconds kMaxWait{1};
  is_shutting_down_ = true;
  for (const auto& link : links_) link->begin_shutdown(read_boot_clock() + kMaxWait);
}

void IoThreads::stop() {
  is_shutting_down_ = true;
  for (const auto& link : links_) link->stop();
}

std::vector<IoThreads::Figures> IoThreads::figures() const {
  std::vector<Figures> all;
  all.reserve(links_.size());
  for (const auto& link : links_) all.push_back(link->figures());
  return all;
}

void IoThreads::reset_statistics() {
  for (const auto& link : links_) link->reset_statistics();
}

}  // namespace skein
