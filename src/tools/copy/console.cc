#include "console.h"

#include <poll.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>

namespace skein::copy {

Console::Console(bool cuts_over_at_once)
    : request_(cuts_over_at_once),
      is_terminal_(::isatty(STDOUT_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0),
      has_terminal_input_(::isatty(STDIN_FILENO) != 0) {
  sigemptyset(&signals_);
  // While SIGTTIN is blocked, a read in the background fails instead of stopping the process.
  for (const int number : {SIGUSR1, SIGCONT, SIGTTIN}) sigaddset(&signals_, number);
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGQUIT}) {
    // A blocked signal is delivered even if it is ignored, which would defeat nohup.
    struct sigaction action{};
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

bool Console::is_interactive() const {
  return has_terminal_input_ && state_ && *state_ < State::kSaving && request_.wants_input() &&
         is_in_foreground(STDIN_FILENO);
}

Result<void> Console::receive_signals(milliseconds time) {
  timespec timeout{time.count() / 1000, time.count() % 1000 * 1'000'000};
  for (;; timeout = {}) {
    const int number = ::sigtimedwait(&signals_, nullptr, &timeout);
    // The call is interrupted when the process is stopped, and SIGCONT is then still pending.
    if (number < 0 && errno == EINTR) continue;
    if (number < 0) return {};
    if (number == SIGUSR1) {
      request_.on_signal(read_boot_clock());
    } else if (number == SIGCONT || number == SIGTTIN) {
      forget_progress_line();  // The shell has written to the terminal meanwhile.
    } else {
      is_interrupted_ = true;
      return fail(fmt::format("it was stopped by SIG{}", ::sigabbrev_np(number)));
    }
  }
}

void Console::read_input() {
  constexpr std::size_t kLongestLine = 256;
  if (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 0) <= 0) return;
  std::array<char, kLongestLine> buffer{};
  const ssize_t size = ::read(STDIN_FILENO, buffer.data(), buffer.size());
  for (const char c : std::string_view(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)))) {
    if (c != '\n' && c != '\r') {
      if (input_.size() < kLongestLine) input_ += c;
      continue;
    }
    // The line above the cursor is now the operator's.
    forget_progress_line();
    shown_at_ = {};
    const std::string_view answer =
        request_.on_line(std::exchange(input_, {}), has_popped_, read_boot_clock());
    if (!answer.empty()) print_to_terminal(answer);
  }
}

void Console::show_progress() {
  const MonoTime now = read_boot_clock();
  if (!is_terminal_) {
    if (now - shown_at_ < seconds{1}) return;
    shown_at_ = now;
    // A reader that has stopped must not stop the copy, which may have fenced the source.
    if (pollfd output{STDOUT_FILENO, POLLOUT, 0}; ::poll(&output, 1, 0) > 0) print_line(describe());
  } else if (!is_interactive()) {
    line_.show(describe());
  } else if (now - shown_at_ >= milliseconds{200}) {
    shown_at_ = now;
    show_above_input(describe());
  }
}

Result<void> Console::wait(milliseconds time) {
  if (auto received = receive_signals(time); !received) return received;
  if (is_interactive()) read_input();
  if (!state_ || *state_ == State::kScanning) lapse_request("the scan has not ended");
  if (state_) show_progress();
  return {};
}

bool Console::lapse_request(std::string_view cause) {
  if (!request_.lapse(read_boot_clock())) return false;
  print_warning(fmt::format(
      "the cutover request has lapsed after {} s, because {}. The copy continues, and cuts over only after a new request",
      CutoverRequest::kLifetime.count(), cause));
  return true;
}

void Console::enter(State state) {
  if (std::exchange(state_, state) == state) return;
  shown_at_ = read_boot_clock();
  print_line(describe());
  if (state != State::kFollowing || request_.is_pending() || !is_interactive()) return;
  print_to_terminal("To cut over, type cutover and press Enter");
  // The progress needs a line of its own before the operator begins to type.
  if (is_terminal_) show_above_input(describe());
}

void Console::warn_once(const std::string& text) {
  constexpr std::size_t kMostRemembered = 1000;
  if (warnings_.size() == kMostRemembered) warnings_.clear();
  if (warnings_.insert(text).second && !holds_warnings_) print_warning(text);
}

std::vector<std::string> Console::release_warnings() {
  if (!std::exchange(holds_warnings_, false)) return {};
  return {warnings_.begin(), warnings_.end()};
}

Error Console::fail(std::string cause) {
  has_failed_ = true;
  return Error(std::move(cause));
}

std::string show_key(std::string_view key) { return quote(key.substr(0, 128)); }

}  // namespace skein::copy
