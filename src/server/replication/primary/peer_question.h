// Asks the port of a replica which commands it knows (skein/replication/peer_verdict.h), once.
//
// Sends no password and nothing of the replica's choice. Tells the answer from the event loop, within a
// second, unless it has been cancelled.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <asio/steady_timer.hpp>

#include <skein/base/redis_version.h>
#include <skein/net/dialer.h>

namespace skein {

class PeerQuestion : public std::enable_shared_from_this<PeerQuestion> {
 public:
  using Done = std::function<void(std::optional<RdbAudience>)>;

  PeerQuestion(const asio::any_io_executor& executor, const DialWay& way);
  void ask(const asio::ip::tcp::endpoint& place, Done done);
  void cancel();

 private:
  void count_down(int ticks);
  void read();
  void end();

  std::shared_ptr<Dialer> dialer_;
  LoopStream stream_;
  asio::steady_timer timer_;
  std::string question_;
  std::string answer_;
  Done done_;
};

}  // namespace skein
