#include <skein/net/handshake_queue.h>

#include <algorithm>

namespace skein {

void HandshakeQueue::on_begun(Number number, MonoTime now) {
  Times& times = all_.at(number);
  if (times.begun) return;
  times.begun = now;
  begun_.emplace(now, number);
}

void HandshakeQueue::remove(Number number) {
  if (const auto begun = all_.extract(number).mapped().begun) begun_.erase({*begun, number});
  hellos_.erase(number);
}

std::optional<HandshakeQueue::Number> HandshakeQueue::choose_hello(MonoTime now) {
  if (hellos_.empty() || is_full()) return std::nullopt;
  const bool is_overloaded = now - hellos_.begin()->second >= kOverloadedAfter;
  return hellos_.extract(is_overloaded ? std::prev(hellos_.end()) : hellos_.begin()).key();
}

std::optional<HandshakeQueue::Number> HandshakeQueue::choose_expired(MonoTime now) const {
  if (!all_.empty() && now - all_.begin()->second.added >= kTimeout) return all_.begin()->first;
  if (is_full() && now - begun_.begin()->first >= kOverloadTimeout) return begun_.begin()->second;
  return std::nullopt;
}

std::optional<HandshakeQueue::Number> HandshakeQueue::choose_evicted(std::size_t most) const {
  if (all_.empty() || all_.size() < most) return std::nullopt;
  return all_.begin()->first;
}

std::optional<milliseconds> HandshakeQueue::idle_time(MonoTime now) const {
  if (all_.empty()) return std::nullopt;
  if (!hellos_.empty() && !is_full()) return milliseconds{0};
  MonoTime until = all_.begin()->second.added + kTimeout;
  if (is_full()) until = std::min<MonoTime>(until, begun_.begin()->first + kOverloadTimeout);
  return std::max(std::chrono::ceil<milliseconds>(until - now), milliseconds{0});
}

}  // namespace skein
