#include "debug_connection.h"

#include <skein/command/node_facts.h>
#include <skein/services/client_actions.h>
#include <skein/services/debug_forks.h>

#include <algorithm>
#include <utility>

namespace skein {

std::optional<std::vector<std::string>> DebugConnection::read() {
  auto request = supervisor_.pipe != nullptr ? supervisor_.pipe->read() : read_from_session();
  resumed_at_ = read_ticks();
  return request;
}

// Waits for the next debugger command under SCRIPT DEBUG SYNC. The loop yields to the event loop before its
// first read, because until then the input buffer still holds the EVAL being debugged.
std::optional<std::vector<std::string>> DebugConnection::read_from_session() {
  constexpr std::size_t kMaxPendingOutput = 1024 * 1024;
  while (supervisor_.yield_and_wait()) {
    if (call_.session.output().size() > kMaxPendingOutput && !call_.session.closing) continue;
    auto request = call_.session.peer()->take_request();
    if (!request || !request->empty()) return request;
  }
  return std::nullopt;
}

void DebugConnection::write(std::string_view bytes) {
  if (supervisor_.pipe != nullptr) return supervisor_.pipe->write(bytes);
  call_.session.output().append(bytes);
  call_.session.peer()->wake();
}

bool DebugConnection::has_run_long() {
  constexpr milliseconds kWithoutThreshold{5000};
  const milliseconds threshold = call_.node.settings.busy_reply_threshold;
  const double ran =
      static_cast<double>(read_ticks() - resumed_at_) / call_.node.facts.ticks_per_micro / 1000;
  return ran >= static_cast<double>((threshold.count() != 0 ? threshold : kWithoutThreshold).count());
}

void DebugConnection::answer(std::vector<std::string> lines, bool is_last) {
  if (is_last) {
    last_lines_ = std::move(lines);
    return;
  }
  std::string bytes = fmt::format("*{}\r\n", lines.size());
  for (std::string& line : lines) {
    std::replace_if(
        line.begin(), line.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
    bytes += fmt::format("+{}\r\n", line);
  }
  write(bytes);
}

void DebugConnection::end(std::string_view reply) {
  last_lines_.emplace_back("<endsession>");
  answer(std::exchange(last_lines_, {}), false);
  write(reply);
  if (supervisor_.pipe == nullptr) services_of(call_).clients.close_session(call_.session, true);
}

}  // namespace skein
