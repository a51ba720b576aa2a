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
  if (hellos_.empty() || lacks_room()) return std::nullopt;
  const bool is_crowded = now - hellos_.begin()->second >= kCrowdedAfter;
  return hellos_.extract(is_crowded ? std::prev(hellos_.end()) : hellos_.begin()).key();
}

std::optional<HandshakeQueue::Number> HandshakeQueue::choose_late(MonoTime now) const {
  if (!all_.empty() && now - all_.begin()->second.added >= kPatience) return all_.begin()->first;
  if (lacks_room() && now - begun_.begin()->first >= kPatienceInCrowd) return begun_.begin()->second;
  return std::nullopt;
}

std::optional<HandshakeQueue::Number> HandshakeQueue::choose_crowded_out(std::size_t most) const {
  if (all_.empty() || all_.size() < most) return std::nullopt;
  return all_.begin()->first;
}

std::optional<milliseconds> HandshakeQueue::rest(MonoTime now) const {
  if (all_.empty()) return std::nullopt;
  if (!hellos_.empty() && !lacks_room()) return milliseconds{0};
  MonoTime until = all_.begin()->second.added + kPatience;
  if (lacks_room()) until = std::min<MonoTime>(until, begun_.begin()->first + kPatienceInCrowd);
  return std::max(std::chrono::ceil<milliseconds>(until - now), milliseconds{0});
}

}  // namespace skein
