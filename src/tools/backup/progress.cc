#include "progress.h"

#include <sys/ioctl.h>
#include <unistd.h>
#include <atomic>

#include <fmt/format.h>

#include <skein/base/clock.h>

namespace skein {

namespace {
constexpr std::string_view kClearLine = "\r\x1b[K";

// Where the progress is on the terminal. No other line may be erased.
enum class DrawnProgress : std::uint8_t { kNowhere, kOnCursorLine, kAboveCursor };
std::atomic<DrawnProgress> drawn_progress = DrawnProgress::kNowhere;

void print_to(std::FILE* stream, std::string_view text) {
  static_cast<void>(std::fwrite(text.data(), 1, text.size(), stream));
  static_cast<void>(std::fflush(stream));
}

void clear_line() {
  if (drawn_progress.exchange(DrawnProgress::kNowhere) == DrawnProgress::kOnCursorLine &&
      is_in_foreground(STDERR_FILENO))
    print_to(stderr, kClearLine);
}

}  // namespace

ProgressLine::ProgressLine(std::string_view action, std::uint64_t total_bytes)
    : action_(action),
      total_bytes_(total_bytes),
      is_terminal_(::isatty(STDERR_FILENO) != 0),
      began_at_(read_boot_clock()),
      shown_at_(began_at_) {}

ProgressLine::~ProgressLine() { clear_line(); }

bool ProgressLine::is_due() const {
  return read_boot_clock() - shown_at_ >= (is_terminal_ ? milliseconds{200} : milliseconds{2000});
}

void ProgressLine::show(std::string_view text) {
  if (!is_due()) return;
  shown_at_ = read_boot_clock();
  if (!is_terminal_) return print_to(stderr, fmt::format("{}\n", text));
  if (!is_in_foreground(STDERR_FILENO)) return forget_progress_line();
  const bool is_drawn = drawn_progress.exchange(DrawnProgress::kOnCursorLine) == DrawnProgress::kOnCursorLine;
  print_to(stderr, fmt::format("{}{}", is_drawn ? kClearLine : "", text));
}

void ProgressLine::update(std::uint64_t bytes) {
  if (!is_due()) return;
  const double elapsed = std::chrono::duration<double>(read_boot_clock() - began_at_).count();
  const double megabytes = static_cast<double>(bytes) / 1e6;
  std::string text = fmt::format("{}: {:.0f} MB, {:.1f} MB/s", action_, megabytes, megabytes / elapsed);
  if (bytes > 0 && bytes <= total_bytes_) {
    const double share = static_cast<double>(bytes) / static_cast<double>(total_bytes_);
    text += fmt::format(", {:.0f}%, about {:.0f} s left", 100 * share, elapsed * (1 / share - 1));
  }
  show(text);
}

bool is_in_foreground(int terminal) {
  // The call fails for a terminal that does not control this process, and has no job control for it.
  const pid_t group = ::tcgetpgrp(terminal);
  return group < 0 || group == ::getpgrp();
}

void show_above_input(std::string_view text) {
  // A wrapped line would take two rows.
  if (winsize size{}; ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0)
    text = text.substr(0, size.ws_col - 1U);
  if (drawn_progress == DrawnProgress::kAboveCursor) {
    // This saves the cursor, moves up, replaces the line and restores the cursor.
    print_to(stderr, fmt::format("\0337\x1b[A{}{}\0338", kClearLine, text));
  } else {
    clear_line();
    print_to(stderr, fmt::format("{}\n", text));
    drawn_progress = DrawnProgress::kAboveCursor;
  }
}

void forget_progress_line() { drawn_progress = DrawnProgress::kNowhere; }

void print_to_terminal(std::string_view text) {
  clear_line();
  print_to(::isatty(STDOUT_FILENO) != 0 ? stdout : stderr, fmt::format("{}\n", text));
}

void print_line(std::string_view text) {
  clear_line();
  print_to(stdout, fmt::format("{}\n", text));
}

void print_warning(std::string_view text) {
  clear_line();
  print_to(stderr, fmt::format("warning: {}\n", text));
}

}  // namespace skein
