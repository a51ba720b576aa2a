#include "console.h"

#include <poll.h>
#include <unistd.h>
#include <array>
#include <cstring>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>

namespace skein::copy {

Console::Console() : is_terminal_(::isatty(STDOUT_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0) {
  sigemptyset(&signals_);
  sigaddset(&signals_, SIGUSR1);
  for (const int number : {SIGTERM, SIGINT, SIGHUP}) {
    // A blocked signal is delivered even if it is ignored, which would defeat nohup.
    struct sigaction action {};
    if (::sigaction(number, nullptr, &action) == 0 && action.sa_handler != SIG_IGN)
      sigaddset(&signals_, number);
  }
  ::pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
}

std::string Console::describe() const {
  constexpr std::array kNames{"scanning", "following", "cutover", "saving", "done"};
  return fmt::format("state={} copied={} pending={} cutover_ms={}", kNames[static_cast<std::size_t>(*state_)],
                     progress_.copied, progress_.pending, progress_.cutover_ms);
}

Result<void> Console::wait(milliseconds time) {
  if (state_ && is_terminal_) {
    line_.show(describe());
  } else if (state_ && read_boot_clock() - shown_at_ >= seconds{1}) {
    shown_at_ = read_boot_clock();
    // A reader that has stopped must not stop the copy, which may have fenced the source.
    if (pollfd output{STDOUT_FILENO, POLLOUT, 0}; ::poll(&output, 1, 0) > 0) print_line(describe());
  }
  const timespec timeout{time.count() / 1000, time.count() % 1000 * 1'000'000};
  const int number = ::sigtimedwait(&signals_, nullptr, &timeout);
  if (number == SIGUSR1) ++cutover_signals_;
  if (number < 0 || number == SIGUSR1) return {};
  return fail(fmt::format("it was stopped by SIG{}", ::sigabbrev_np(number)));
}

void Console::enter(State state) {
  if (std::exchange(state_, state) == state) return;
  shown_at_ = read_boot_clock();
  print_line(describe());
}

void Console::warn_once(const std::string& text) {
  constexpr std::size_t kMostRemembered = 1000;
  if (warnings_.size() == kMostRemembered) warnings_.clear();
  if (warnings_.insert(text).second) print_warning(text);
}

Error Console::fail(std::string cause) {
  has_failed_ = true;
  return Error(std::move(cause));
}

std::string show_key(std::string_view key) { return quote(key.substr(0, 128)); }

}  // namespace skein::copy
