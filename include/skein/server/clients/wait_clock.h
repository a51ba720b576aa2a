// Ends waits whose time is over: one timer for all calls that wait.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/session/waiting_room.h>

namespace skein {

class WaitClock {
 public:
  WaitClock(asio::io_context& loop, WaitingRoom& waiting, WaitingRoom::TimeoutFilter may_end)
      : waiting_(waiting), may_end_(std::move(may_end)), timer_(loop) {}

  // Calls may have begun or ended to wait: at the end of each turn.
  void follow() {
    if (waiting_.next_deadline() != set_to_) [[unlikely]]
      set();
  }
  // Around a call that runs long: no wait ends by time meanwhile.
  void stand_still() { stands_still_ = true; }
  void go_on();

 private:
  void set();

  WaitingRoom& waiting_;
  WaitingRoom::TimeoutFilter may_end_;
  asio::steady_timer timer_;
  bool stands_still_ = false;
  MonoTime set_to_{};  // MonoTime{}: not at all
};

}  // namespace skein
