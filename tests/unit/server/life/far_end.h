// A server that the node under test dials: its primary, a Sentinel, another member. The test speaks for it.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include <skein/resp/request_parser.h>

namespace skein {

// A free port of the loopback address that stays taken: only a socket that names it can listen there.
class HeldPort {
 public:
  HeldPort() {
    const int on = 1;
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
    EXPECT_EQ(::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    number_ = ntohs(address.sin_port);
  }
  ~HeldPort() { ::close(socket_); }
  HeldPort(const HeldPort&) = delete;
  HeldPort& operator=(const HeldPort&) = delete;

  [[nodiscard]] std::uint16_t number() const { return number_; }
  [[nodiscard]] std::string port() const { return std::to_string(number_); }

 protected:
  const int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

 private:
  std::uint16_t number_ = 0;
};

class FarEnd : public HeldPort {
 public:
  FarEnd() { EXPECT_EQ(::listen(socket_, 16), 0); }
  ~FarEnd() { hang_up(); }

  [[nodiscard]] bool is_dialled() {
    if (link_ < 0) link_ = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC);
    return link_ >= 0;
  }
  // The words of the next request with blanks between them; nothing: it has not come yet.
  [[nodiscard]] std::optional<std::string> take_request() {
    if (!is_dialled()) return std::nullopt;
    std::array<char, 4096> bytes;
    const ssize_t got = ::recv(link_, bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (got > 0) input_.append(bytes.data(), static_cast<std::size_t>(got));
    RequestParser parser;
    Arguments words;
    if (input_.empty() || parser.parse(input_, {}, words) != RequestParser::Status::kRequest)
      return std::nullopt;
    std::string line;
    for (const std::string_view word : words) line.append(line.empty() ? "" : " ").append(word);
    input_.erase(0, parser.consumed());
    return line;
  }
  void send(std::string_view bytes) const {
    EXPECT_EQ(::send(link_, bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
  }
  void hang_up() {
    if (link_ >= 0) ::close(link_);
    link_ = -1;
    input_.clear();
  }

 private:
  int link_ = -1;
  std::string input_;
};

}  // namespace skein
