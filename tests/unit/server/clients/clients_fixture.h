// Clients on one end of a socket pair each, without a server behind them.
#pragma once

#include <skein/server/clients/clients.h>

#include <sys/socket.h>

#include <utility>
#include <vector>

#include <asio/io_context.hpp>

#include <gtest/gtest.h>

#include <skein/keyspace/keyspace.h>

namespace skein {

class ClientsTest : public testing::Test, private ClientHandler {
 protected:
  Client& connect() {
    int both[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, both), 0);
    peers_.emplace_back(both[1]);
    return clients_.adopt(ByteStream(both[0]));
  }
  // Who has had a turn since this was last asked.
  std::vector<Client*> woken() {
    loop_.run_for(milliseconds{20});
    loop_.restart();
    return std::exchange(woken_, {});
  }

  asio::io_context loop_{1};
  ClientNet net_{loop_, *this};
  SessionRegistry sessions_;
  Keyspace keyspace_{1, false, 1};
  WatchTable watch_{keyspace_};
  Clients clients_{net_, sessions_, watch_, {}, {}};
  std::vector<ByteStream> peers_;

 private:
  void serve(std::span<ClientConnection* const> ready) override {
    for (ClientConnection* connection : ready) woken_.push_back(&Client::of(*connection));
  }
  void on_broken(ClientConnection& /*connection*/, bool /*ended*/) override {}
  void on_writable(ClientConnection& /*connection*/) override {}
  void on_released(ClientConnection& /*connection*/) override {}

  std::vector<Client*> woken_;
};

}  // namespace skein
