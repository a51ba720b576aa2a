#include <skein/pubsub/monitors.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/call.h>
#include <skein/resp/shared_text.h>

namespace skein {

namespace {

// Returns the client's address for MONITOR. A Unix socket is shown as "unix:<path>", without a port suffix.
std::string shown_address(const Session& session) {
  if (!session.unix_socket) return session.address;
  return "unix:" + session.address.substr(0, session.address.rfind(':'));
}

}  // namespace

void Monitors::add(Session& session) {
  session.is_monitor = true;
  session.update_push_gate();
  sessions_.push_back(&session);
  calls_.listen(*this);
}

void Monitors::forget(Session& session) {
  if (!session.is_monitor) return;
  session.is_monitor = false;
  session.update_push_gate();
  std::erase(sessions_, &session);
  if (sessions_.empty()) calls_.stop(*this);
}

// As in Redis, MONITOR does not show admin commands.
void Monitors::on_called(const Call& call) {
  if (!call.command.is(flag::kAdmin | flag::kSkipMonitor)) show(call);
}

void Monitors::show(const Call& call) {
  if (sessions_.empty()) return;
  constexpr std::int64_t kMicros = 1'000'000;
  const std::int64_t now = clock_();
  std::string line = fmt::format("+{}.{:06} [{} {}]", now / kMicros, now % kMicros, call.session.db,
                                 call.is_of_script() ? "lua" : shown_address(call.session));
  for (std::size_t i = 0; i < call.size(); ++i) {
    line += ' ';
    line += i < 64 && (call.secrets >> i & 1) != 0 ? "\"(redacted)\"" : quote(call.arg(i));
  }
  line += "\r\n";
  const SharedText text(std::move(line));
  for (Session* session : sessions_) session->begin_push().append_shared(text);
}

}  // namespace skein
