// The little that the load generator and its like share: a TCP connection to a server, and
// how a bench program gives up. They judge the server from outside, so nothing of Skein's own
// code is in them.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace skein::bench {

[[noreturn]] inline void give_up(std::string_view what) {
  fmt::print(stderr, "{}: {}\n", what, std::strerror(errno));
  std::exit(1);
}

// A connected socket in blocking mode, without Nagle's delay.
[[nodiscard]] inline int connect_to(const std::string& host, std::uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) give_up("socket");
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  if (::inet_pton(AF_INET, host.c_str(), &address.sin_addr) != 1) give_up("address " + host);
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    give_up(fmt::format("connect {}:{}", host, port));
  }
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

inline void send_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) give_up("send");
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

// Calls as a user types them, each with the end of its line. Nothing is in flight when it returns.
inline void ask_all(int fd, std::string_view calls) {
  constexpr std::string_view kLast = "+PONG\r\n";
  send_all(fd, calls);
  send_all(fd, "PING\r\n");
  std::string replies;
  char buffer[1024];
  while (!replies.ends_with(kLast)) {
    const ssize_t got = ::recv(fd, buffer, sizeof buffer, 0);
    if (got <= 0) give_up("recv");
    replies.append(buffer, static_cast<std::size_t>(got));
  }
  if (!replies.starts_with('-') && replies.find("\n-") == std::string::npos) return;
  fmt::print(stderr, "{}{}", calls, replies);
  std::exit(1);
}

inline void raise_descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace skein::bench
