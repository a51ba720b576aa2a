#include <skein/session/waiting_room.h>

namespace skein {

SuspendedCall::SuspendedCall(Session& waiting, SuspendReason what_for) : session(waiting), reason(what_for) {}

SuspendedCall::~SuspendedCall() {
  if (room != nullptr) room->leave(*this);
}

SuspendedCall& WaitingRoom::admit(Session& session, SuspendReason reason, const Command& command,
                                  std::span<const std::string_view> arguments) {
  session.suspended = std::make_unique<SuspendedCall>(session, reason);
  SuspendedCall& wait = *session.suspended;
  wait.call.command = &command;
  wait.call.arguments.assign(arguments.begin(), arguments.end());
  wait.arrival = ++arrivals_;
  enter(wait);
  return wait;
}

void WaitingRoom::limit(SuspendedCall& wait, MonoTime until, std::function<void(ReplyWriter&)> late_reply) {
  wait.until = until;
  wait.late_reply = std::move(late_reply);
  if (until != MonoTime{}) deadlines_.emplace(until, &wait);
}

void WaitingRoom::wait_for(SuspendedCall& wait, WantedKeys keys) {
  wait.wanted_keys = std::make_unique<WantedKeys>(std::move(keys));
  keys_.enter(wait);
}

std::unique_ptr<SuspendedCall> WaitingRoom::call_in(Session& session) {
  auto wait = std::move(session.suspended);
  wait->room->leave(*wait);
  return wait;
}

void WaitingRoom::take_place_of(const SuspendedCall& before, SuspendedCall& again) {
  leave(again);
  again.arrival = before.arrival;
  // Once it waits for something else, a pause, its own time does not count.
  if (before.wanted_keys != nullptr && again.wanted_keys != nullptr) again.until = before.until;
  enter(again);
}

void WaitingRoom::give_up(SuspendedCall& wait) {
  if (wait.reason == SuspendReason::kKeys && wait.room->observer_) wait.room->observer_(wait);
  const auto late_reply = std::move(wait.late_reply);
  answer(wait, late_reply);
}

bool WaitingRoom::has(SuspendReason reason) const {
  const auto first = places_.lower_bound({reason, 0});
  return first != places_.end() && first->first.reason == reason;
}

void WaitingRoom::give_up_overdue(MonoTime now, const TimeoutFilter& may_end) {
  // To avoid a stall, the rest is left for the next call. The caller finds that next_deadline() has passed.
  constexpr int kMaxAtOnce = 1024;
  for (int count = 0; count < kMaxAtOnce && !deadlines_.empty() && deadlines_.begin()->first <= now;
       ++count) {
    SuspendedCall& wait = *deadlines_.begin()->second;
    deadlines_.erase(deadlines_.begin());
    if (!may_end || may_end(wait)) give_up(wait);
  }
}

void WaitingRoom::enter(SuspendedCall& wait) {
  wait.room = this;
  places_.emplace(Place{wait.reason, wait.arrival}, &wait);
  if (wait.until != MonoTime{}) deadlines_.emplace(wait.until, &wait);
  if (wait.wanted_keys != nullptr) keys_.enter(wait);
}

void WaitingRoom::leave(SuspendedCall& wait) {
  wait.room = nullptr;
  places_.erase({wait.reason, wait.arrival});
  deadlines_.erase({wait.until, &wait});
  if (wait.wanted_keys != nullptr) keys_.leave(wait);
}

}  // namespace skein
