#include "progress.h"

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/clock.h>

namespace skein {

namespace {
constexpr std::string_view kClearLine = "\r\x1b[K";
}

ProgressLine::ProgressLine(std::string_view action, std::uint64_t total_bytes)
    : action_(action),
      total_bytes_(total_bytes),
      is_terminal_(::isatty(STDERR_FILENO) != 0),
      began_at_(read_boot_clock()),
      shown_at_(began_at_) {}

ProgressLine::~ProgressLine() {
  if (is_terminal_) static_cast<void>(std::fwrite(kClearLine.data(), 1, kClearLine.size(), stderr));
}

void ProgressLine::update(std::uint64_t bytes) {
  const MonoTime now = read_boot_clock();
  if (now - shown_at_ < (is_terminal_ ? milliseconds{200} : milliseconds{2000})) return;
  shown_at_ = now;
  const double elapsed = std::chrono::duration<double>(now - began_at_).count();
  const double megabytes = static_cast<double>(bytes) / 1e6;
  std::string text = fmt::format("{}: {:.0f} MB, {:.1f} MB/s", action_, megabytes, megabytes / elapsed);
  if (bytes > 0 && bytes <= total_bytes_) {
    const double share = static_cast<double>(bytes) / static_cast<double>(total_bytes_);
    text += fmt::format(", {:.0f}%, about {:.0f} s left", 100 * share, elapsed * (1 / share - 1));
  }
  is_terminal_ ? fmt::print(stderr, "{}{}", kClearLine, text) : fmt::print(stderr, "{}\n", text);
}

void print_warning(std::string_view text) {
  fmt::print(stderr, "{}warning: {}\n", ::isatty(STDERR_FILENO) != 0 ? kClearLine : "", text);
}

}  // namespace skein
