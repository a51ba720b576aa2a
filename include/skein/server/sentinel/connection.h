// One connection of a Sentinel to a server or another Sentinel: requests go out as soon as there is one,
// answers come back in order.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/any_io_executor.hpp>

#include <skein/net/dialer.h>
#include <skein/net/loop_stream.h>
#include <skein/resp/reply.h>

namespace skein {

class SentinelConnection : public std::enable_shared_from_this<SentinelConnection> {
 public:
  struct Hooks {
    std::function<void(const Reply&)> on_reply;
    std::function<void()> on_closed;  // once, unless it is closed from here
  };
  // `most_parts` of a reply: SENTINEL MASTER tells some 25 facts, by name.
  SentinelConnection(const asio::any_io_executor& executor, DialWay way, Hooks hooks,
                     std::size_t most_parts = 128);

  void open(const std::string& host, std::uint16_t port);
  void send(std::vector<std::string> words);
  void close();

 private:
  void on_connected(LoopStream stream);
  // Requests as text: our own address is known now.
  void write(const std::vector<std::string>& words);
  void flush();
  void read_later();
  void read();
  void fail();

  Hooks hooks_;
  std::shared_ptr<Dialer> dialer_;
  LoopStream stream_;
  bool is_closed_ = false;
  std::vector<std::vector<std::string>> waiting_;  // for the connection
  std::string unsent_;
  std::string sending_;
  ReplyReader reader_;
};

}  // namespace skein
