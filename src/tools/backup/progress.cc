#include "progress.h"

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/clock.h>

namespace skein {

namespace {
constexpr std::string_view kClearLine = "\r\x1b[K";

void print_to(std::FILE* stream, std::string_view text) {
  static_cast<void>(std::fwrite(text.data(), 1, text.size(), stream));
  static_cast<void>(std::fflush(stream));
}

void clear_line() {
  if (::isatty(STDERR_FILENO) != 0) print_to(stderr, kClearLine);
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
  print_to(stderr, is_terminal_ ? fmt::format("{}{}", kClearLine, text) : fmt::format("{}\n", text));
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

void print_line(std::string_view text) {
  clear_line();
  print_to(stdout, fmt::format("{}\n", text));
}

void print_warning(std::string_view text) {
  clear_line();
  print_to(stderr, fmt::format("warning: {}\n", text));
}

}  // namespace skein
