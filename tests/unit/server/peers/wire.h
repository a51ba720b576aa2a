// The test's end of a connection, and a port of the test's own: for playing a client, a replica, a primary or
// the target of MIGRATE while the node runs on the same thread.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

namespace skein {

class Wire {
 public:
  // Runs the node until the condition holds; false: it never did.
  using Waiter = std::function<bool(const std::function<bool()>&)>;

  Wire(Waiter wait_for, int descriptor) : wait_for_(std::move(wait_for)), descriptor_(descriptor) {}
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;
  ~Wire() { hang_up(); }

  // "SET a 1; GET a" as two requests. Two quotation marks are the empty word.
  static std::string encode(std::string_view commands) {
    std::string bytes;
    while (!commands.empty()) {
      std::string_view command = cut(commands, "; ");
      std::string words;
      int count = 0;
      for (; !command.empty(); ++count) {
        std::string_view word = cut(command, " ");
        if (word == "\"\"") word = "";
        words.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
      }
      bytes.append("*").append(std::to_string(count)).append("\r\n").append(words);
    }
    return bytes;
  }

  void write(std::string_view bytes) {
    wait_for_([&] {
      const ssize_t sent = ::send(descriptor_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
      if (sent < 0) return errno != EAGAIN;
      bytes.remove_prefix(static_cast<std::size_t>(sent));
      return bytes.empty();
    });
  }
  void send(std::string_view commands) { write(encode(commands)); }

  // The replies to all of the commands, as `next` shows them.
  std::string call(std::string_view commands) {
    send(commands);
    int count = 0;
    for (; !commands.empty(); ++count) cut(commands, "; ");
    return next(count);
  }

  // The next requests or replies, with "; " between them. A bulk is its bytes, an array its parts with spaces
  // between them, and anything else its line.
  std::string next(int count = 1) { return join(count, "; "); }

  // Without its end, and without the line ends before it that only keep a link alive.
  std::string line() {
    std::string text = until("\r\n");
    return text.erase(0, text.find_first_not_of('\n'));
  }
  std::string until(std::string_view mark) {
    wait_for_([&] { return pull() || received_.find(mark) != std::string::npos; });
    const std::size_t at = received_.find(mark);
    if (at == std::string::npos) return is_closed_ ? "(closed)" : "(silent)";
    return bytes(at + mark.size()).substr(0, at);
  }
  std::string bytes(std::size_t count) {
    wait_for_([&] { return received_.size() >= count || pull() || received_.size() >= count; });
    std::string taken = received_.substr(0, count);
    received_.erase(0, count);
    return taken;
  }

  // Whether the connection is open and nothing has come, once the node has nothing more to do at once.
  bool is_quiet() {
    wait_for_([rounds = 0]() mutable { return ++rounds > 3; });
    return !pull() && received_.empty();
  }
  // Waits for the node to close the connection.
  bool ends() {
    return wait_for_([this] { return pull(); });
  }
  void hang_up() {
    if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
  }

 private:
  static std::string_view cut(std::string_view& text, std::string_view separator) {
    const std::string_view first = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), first.size() + separator.size()));
    return first;
  }
  std::string join(int count, std::string_view separator) {
    std::string all;
    for (int i = 0; i < count; ++i) all.append(i == 0 ? "" : separator).append(value());
    return all;
  }
  std::string value() {
    std::string head = line();
    if (!head.starts_with('$') && !head.starts_with('*')) return head;
    const int size = std::stoi(head.substr(1));
    if (size < 0) return "(nil)";
    if (head[0] == '*') return join(size, " ");
    return bytes(static_cast<std::size_t>(size) + 2).substr(0, static_cast<std::size_t>(size));
  }
  // True once the other end has closed.
  bool pull() {
    char buffer[16 * 1024];
    while (!is_closed_) {
      const ssize_t got = ::recv(descriptor_, buffer, sizeof buffer, MSG_DONTWAIT);
      if (got < 0 && errno == EAGAIN) break;
      if (got > 0) received_.append(buffer, static_cast<std::size_t>(got));
      is_closed_ = got <= 0;
    }
    return is_closed_;
  }

  Waiter wait_for_;
  int descriptor_;
  std::string received_;
  bool is_closed_ = false;
};

// A free port of 127.0.0.1 that stays the test's for as long as this lives.
class OwnPort {
 public:
  enum Use : std::uint8_t {
    kListening,
    kReserved  // refuses connections, until the node listens on it
  };

  explicit OwnPort(Use use = kListening) {
    const int yes = 1;
    ::setsockopt(descriptor_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    socklen_t size = sizeof address_;
    EXPECT_EQ(::bind(descriptor_, address(), size), 0);
    EXPECT_EQ(::getsockname(descriptor_, address(), &size), 0);
    if (use == kListening) {
      EXPECT_EQ(::listen(descriptor_, 16), 0);
    }
  }
  OwnPort(const OwnPort&) = delete;
  OwnPort& operator=(const OwnPort&) = delete;
  ~OwnPort() { ::close(descriptor_); }

  [[nodiscard]] std::uint16_t number() const { return ntohs(address_.sin_port); }
  [[nodiscard]] std::string text() const { return std::to_string(number()); }
  // As REPLICAOF and MIGRATE take it.
  [[nodiscard]] std::string words() const { return "127.0.0.1 " + text(); }

  // Below zero: nobody has called.
  [[nodiscard]] int take_call() const { return ::accept4(descriptor_, nullptr, nullptr, SOCK_CLOEXEC); }
  [[nodiscard]] int dial() {
    const int descriptor = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(::connect(descriptor, address(), sizeof address_), 0);
    return descriptor;
  }

 private:
  sockaddr* address() { return reinterpret_cast<sockaddr*>(&address_); }

  int descriptor_ = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  sockaddr_in address_{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}};
};

}  // namespace skein
