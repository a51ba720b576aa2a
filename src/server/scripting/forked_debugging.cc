#include "forked_debugging.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include <skein/command/call.h>
#include <skein/disk/child.h>
#include <skein/resp/request_parser.h>
#include <skein/resp/request_text.h>
#include <skein/server/log/log.h>
#include <skein/session/session_registry.h>

namespace skein {

namespace {

// The number of children is limited because each one can grow to use as much memory as the server.
constexpr std::size_t kMaxDebugForks = 4;
// Polling at this interval is fast enough, because a person operates the debugger.
constexpr milliseconds kRelayEvery{5};
constexpr std::size_t kRelayChunk = 64 * 1024;
// The parent stops reading from a child while the client's output buffer holds this many bytes.
constexpr std::size_t kMaxRelayedBytes = 1024 * 1024;

// Implements the child's end of the socket pair, with blocking reads and writes.
class ChildDebugPipe final : public DebugPipe {
 public:
  explicit ChildDebugPipe(int socket) : socket_(socket) {}

  std::optional<std::vector<std::string>> read() override {
    Arguments words;
    while (input_.empty() || parser_.parse(input_, {}, words) != RequestParser::Status::kRequest) {
      std::array<char, 4096> piece{};
      const ssize_t got = ::recv(socket_, piece.data(), piece.size(), 0);
      if (got == 0 || (got < 0 && errno != EINTR)) return std::nullopt;
      if (got > 0) input_.append(piece.data(), static_cast<std::size_t>(got));
    }
    std::vector<std::string> request(words.begin(), words.end());
    input_.erase(0, parser_.consumed());
    return request;
  }
  void write(std::string_view bytes) override {
    while (!bytes.empty()) {
      const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0 && errno != EINTR) return;
      if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
  }
  bool is_open() override {
    pollfd asked{.fd = socket_, .events = 0, .revents = 0};
    return ::poll(&asked, 1, 0) <= 0;
  }

 private:
  int socket_;
  RequestParser parser_;
  std::string input_;
};

}  // namespace

struct ForkedDebugging::DebugFork {
  DebugFork(std::uint64_t client, int end) : session(client), socket(end) {}
  DebugFork(const DebugFork&) = delete;
  DebugFork& operator=(const DebugFork&) = delete;
  ~DebugFork() { ::close(socket); }

  std::uint64_t session;
  int socket;
  std::unique_ptr<Child> child;
  std::string unsent;  // Holds the part of the current request that the child has not received yet.
};

ForkedDebugging::ForkedDebugging(Parts parts) : parts_(parts), timer_(parts.loop) {}
ForkedDebugging::~ForkedDebugging() = default;

bool ForkedDebugging::is_child(pid_t pid) const {
  return std::any_of(forks_.begin(), forks_.end(),
                     [&](const DebugFork& forked) { return forked.child->pid() == pid; });
}

Result<void> ForkedDebugging::start(Call& call, const std::function<void(DebugPipe&)>& work) {
  if (forks_.size() == kMaxDebugForks)
    return Error(fmt::format("{} scripts are being debugged already", kMaxDebugForks));
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Error(std::strerror(errno));
  auto child = Child::start(ends[1], [&] {
    ChildDebugPipe pipe(ends[1]);
    work(pipe);
  });
  ::close(ends[1]);
  if (!child) {
    ::close(ends[0]);
    return child.error();
  }
  parts_.log.notice(fmt::format("Forked a child for a script debugging session, pid {}", (*child)->pid()));
  if (forks_.empty()) relay_later();
  forks_.emplace_back(call.session.id(), ends[0]).child = std::move(*child);
  call.suspend(SuspendReason::kDebugged);
  return {};
}

void ForkedDebugging::relay_later() {
  timer_.expires_after(kRelayEvery);
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (cancelled) return;
    forks_.remove_if([this](DebugFork& forked) {
      Session* const session = parts_.sessions.find(forked.session);
      if (session != nullptr && relay(forked, *session)) return false;
      if (session != nullptr) session->peer()->close(true);
      return true;
    });
    if (!forks_.empty()) relay_later();
  });
}

bool ForkedDebugging::relay(DebugFork& forked, Session& session) {
  std::string piece(kRelayChunk, '\0');
  while (session.output().size() < kMaxRelayedBytes && !session.closing) {
    const ssize_t got = ::recv(forked.socket, piece.data(), piece.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EAGAIN) break;
    if (got <= 0) return false;
    session.output().append({piece.data(), static_cast<std::size_t>(got)});
    session.peer()->wake();
  }
  if (forked.unsent.empty()) {
    const auto request = session.peer()->take_request();
    if (!request) return false;
    if (request->empty()) return true;
    request_text::append_head(forked.unsent, '*', request->size());
    for (const std::string& word : *request) request_text::append_word(forked.unsent, word);
  }
  const ssize_t sent =
      ::send(forked.socket, forked.unsent.data(), forked.unsent.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent > 0) forked.unsent.erase(0, static_cast<std::size_t>(sent));
  return !session.closing;
}

}  // namespace skein
