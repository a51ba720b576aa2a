#include <skein/server/clients/wait_clock.h>

#include <algorithm>

#include <skein/base/clock.h>

namespace skein {

void WaitClock::set() {
  set_to_ = waiting_.next_deadline();
  if (set_to_ == MonoTime{}) {
    timer_.cancel();
    return;
  }
  timer_.expires_after(std::max<nanoseconds>(set_to_ - read_boot_clock(), nanoseconds{0}));
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled && !stands_still_) go_on();
  });
}

void WaitClock::go_on() {
  stands_still_ = false;
  waiting_.give_up_overdue(read_boot_clock(), may_end_);
  set();
}

}  // namespace skein
