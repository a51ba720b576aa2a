// Calls that answer later: where all of them wait, and how their waits end.
//
//   not run yet (pause, lease, flight, busy)    runs anew, through all gates: Dispatcher::resume
//   has run (WAIT, MIGRATE, SHUTDOWN)           is answered by what it waited for, or gives up:
//                                               its time is over, or CLIENT UNBLOCK ends it
//   has found nothing at its keys (BLPOP)       both: key_waits.h has it run anew, and it may give up
//   its client has gone                         nobody is answered
//
// Calls that wait for the same thing go on in the order they came.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include <skein/base/time.h>
#include <skein/session/key_waits.h>
#include <skein/session/session.h>

namespace skein {

class WaitingRoom {
 public:
  WaitingRoom() = default;
  WaitingRoom(const WaitingRoom&) = delete;
  WaitingRoom& operator=(const WaitingRoom&) = delete;

  // Keeps the call, with copies of its arguments, as the session's: nothing further of that is executed until
  // the wait has ended. The room must outlive the session.
  SuspendedCall& admit(Session& session, SuspendReason reason, const Command& command,
                       std::span<const std::string_view> arguments);
  // The wait may end without what it is for: at `until` (MonoTime{}: never by time), or unblocked. It is told
  // this then.
  void limit(SuspendedCall& wait, MonoTime until, std::function<void(ReplyWriter&)> late_reply);
  // The wait ends when one of these keys has what the call wants.
  void wait_for(SuspendedCall& wait, WantedKeys keys);

  // To be run anew. One that has to wait on takes its place again, before all that came later, and has no
  // more time than it had.
  [[nodiscard]] static std::unique_ptr<SuspendedCall> call_in(Session& session);
  void take_place_of(const SuspendedCall& before, SuspendedCall& again);

  // Ends the wait of a call that has run; its client goes on. `reply` is told the writer.
  template <typename Reply>
  static void answer(SuspendedCall& wait, Reply&& reply) {
    Session& session = wait.session;
    session.answer_suspended(std::forward<Reply>(reply));
    session.peer()->wake();
  }
  static void give_up(SuspendedCall& wait);
  // Sets the function that learns of each command that gives up waiting for keys, before it is answered.
  void on_key_wait_given_up(std::function<void(SuspendedCall&)> observer) { observer_ = std::move(observer); }

  [[nodiscard]] std::size_t size() const { return places_.size(); }
  [[nodiscard]] KeyWaits& keys() { return keys_; }
  [[nodiscard]] bool has(SuspendReason reason) const;
  // Calls `visit(SuspendedCall&)` for each that waits for this now. It may end this wait and any other, and
  // what begins to wait meanwhile is not visited.
  template <typename Visit>
  void each(SuspendReason reason, Visit&& visit) {
    const std::uint64_t end = arrivals_;
    for (auto at = places_.lower_bound({reason, 0}); at != places_.end();) {
      const Place place = at->first;
      if (place.reason != reason || place.arrival > end) return;
      visit(*at->second);
      at = places_.upper_bound(place);
    }
  }

  // The first time at which one of them gives up; MonoTime{}: none does by time.
  [[nodiscard]] MonoTime next_deadline() const {
    return deadlines_.empty() ? MonoTime{} : deadlines_.begin()->first;
  }
  // Ends a limited number of overdue waits, so call it again if next_deadline() has passed. If `may_end`
  // returns false for one, ending it is left to the caller.
  using TimeoutFilter = std::function<bool(const SuspendedCall&)>;
  void give_up_overdue(MonoTime now, const TimeoutFilter& may_end = {});

 private:
  friend struct SuspendedCall;
  struct Place {
    SuspendReason reason;
    std::uint64_t arrival;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  void enter(SuspendedCall& wait);
  void leave(SuspendedCall& wait);

  std::map<Place, SuspendedCall*> places_;
  std::set<std::pair<MonoTime, SuspendedCall*>> deadlines_;
  KeyWaits keys_;
  std::function<void(SuspendedCall&)> observer_;
  std::uint64_t arrivals_ = 0;
};

}  // namespace skein
