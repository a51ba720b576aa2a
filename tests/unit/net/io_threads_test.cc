// Tests connections whose sockets belong to I/O threads, with the smallest and with the normal rings.
#include <skein/net/io_threads.h>

#include <sys/socket.h>

#include <array>
#include <list>
#include <string>

#include <gtest/gtest.h>

#include <skein/base/clock.h>

namespace skein {
namespace {

struct ThreadedClient {
  ThreadedClient(ClientNet& net, const std::array<int, 2>& ends)
      : peer(ends[1]), connection(net, ByteStream(ends[0])) {
    connection.owner = this;
  }
  // These two move as many bytes as the client's socket allows.
  void send_from(std::string_view& bytes) {
    asio::error_code ignored;
    if (!bytes.empty()) bytes.remove_prefix(peer.write({&bytes, 1}, ignored));
  }
  void receive() {
    std::array<char, 65536> buffer{};
    asio::error_code error;
    const std::size_t count = peer.read(buffer, error);
    received.append(buffer.data(), count);
    saw_close = saw_close || (count == 0 && !would_block(error));
  }

  ByteStream peer;
  std::string received;
  bool saw_close = false;

  ClientConnection connection;
  Output output;
  std::size_t served = 0;
  int ends_reported = 0;
  bool is_broken = false;
};

// The handler echoes all input.
class WithIoThreads : public testing::TestWithParam<std::size_t>, private ClientHandler {
 protected:
  ThreadedClient& connect() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    ThreadedClient& client = clients_.emplace_back(net_, ends);
    client.connection.set_reading(true);
    EXPECT_TRUE(run_until([&] {
      threads_.offload(client.connection);
      return client.connection.is_remote();
    }));
    return client;
  }
  template <typename Condition>
  bool run_until(Condition&& condition) {
    for (const MonoTime end = read_boot_clock() + seconds{60}; read_boot_clock() < end;) {
      if (condition()) return true;
      loop_.run_one_for(microseconds{200});
    }
    return false;
  }
  bool receives(ThreadedClient& client, std::string_view expected) {
    run_until(
        [&] { return client.receive(), client.received.size() >= expected.size() || client.saw_close; });
    return client.received == expected;
  }
  // A round trip through both workers shows that they have handled everything before it.
  void wait_for_workers() {
    for (ThreadedClient* const probe : {&connect(), &connect()}) {
      std::string_view ping = "ping";
      probe->send_from(ping);
      ASSERT_TRUE(receives(*probe, "ping"));
    }
  }
  static std::string numbered_text(std::size_t size, int first = 0) {
    std::string text;
    for (int number = first; text.size() < size; ++number) text += std::to_string(number) + ' ';
    return text;
  }
  // Writes to a client that does not read, until the worker has a backlog.
  std::string fill_socket(ThreadedClient& client) {
    const std::string text = numbered_text(1'000'000);
    client.output.append(text);
    client.connection.flush(client.output);
    EXPECT_TRUE(run_until([&] { return client.connection.backlog() != 0; }));
    return text;
  }

  asio::io_context loop_{1};
  ClientNet net_{loop_, *this};
  IoThreads threads_{net_, 2, GetParam()};
  std::list<ThreadedClient> clients_;

 private:
  static ThreadedClient& of(ClientConnection& connection) {
    return *static_cast<ThreadedClient*>(connection.owner);
  }
  void serve(std::span<ClientConnection* const> ready) override {
    for (ClientConnection* const connection : ready) {
      ThreadedClient& client = of(*connection);
      client.served += connection->input().size();
      if (!connection->input().empty()) client.output.append(connection->input());
      connection->consume(connection->input().size());
      EXPECT_TRUE(connection->keep_rest());
      connection->flush(client.output);
      connection->set_reading(true);
    }
  }
  void on_broken(ClientConnection& connection, bool ended) override {
    of(connection).ends_reported += ended ? 1 : 0;
    of(connection).is_broken = !ended;
    if (!ended) connection.close();
  }
  void on_writable(ClientConnection& connection) override { connection.flush(of(connection).output); }
  void on_released(ClientConnection& /*connection*/) override {}
};

INSTANTIATE_TEST_SUITE_P(Rings, WithIoThreads,
                         testing::Values(IoThreads::kMinRingBytes, IoThreads::kRingBytes));

TEST_P(WithIoThreads, EachClientGetsItsOwnBytesInOrder) {
  constexpr int kClients = 6;
  std::vector<std::string> texts;
  for (int i = 0; i < kClients; ++i) {
    connect();
    texts.push_back(numbered_text(std::min<std::size_t>(100 * GetParam(), 1'000'000), i));
  }
  std::vector<std::string_view> unsent(texts.begin(), texts.end());
  ASSERT_TRUE(run_until([&] {
    std::size_t i = 0;
    bool is_done = true;
    for (ThreadedClient& client : clients_) {
      client.send_from(unsent[i]);
      client.receive();
      is_done = client.received.size() >= texts[i++].size() && is_done;
    }
    return is_done;
  }));
  std::size_t i = 0;
  for (const ThreadedClient& client : clients_) EXPECT_TRUE(client.received == texts[i++]);
  for (const IoThreads::Figures& worker : threads_.figures()) EXPECT_EQ(worker.connections, kClients / 2);
}

TEST_P(WithIoThreads, AClientThatIsNotReadIsPushedBackAndItsInputIsCounted) {
  ThreadedClient& client = connect();
  client.connection.set_reading(false);
  const std::string text = numbered_text(1'000'000);
  std::string_view unsent = text;
  ASSERT_TRUE(run_until([&] { return client.send_from(unsent), net_.input_memory() >= GetParam() / 8; }));
  for (int i = 0; i < 4; ++i) {
    wait_for_workers();
    client.send_from(unsent);
  }
  EXPECT_EQ(client.served, 0U);
  EXPECT_FALSE(unsent.empty());
  EXPECT_LE(net_.input_memory(), 2 * (GetParam() / 8 + ReadBlocks::kWindow));
  client.connection.set_reading(true);
  EXPECT_TRUE(run_until([&] { return client.send_from(unsent), client.served >= 200'000; }));
}

TEST_P(WithIoThreads, ASlowReaderKeepsItsOutputOnTheMainThreadAndBlocksNobody) {
  ThreadedClient& slow = connect();
  fill_socket(slow);
  wait_for_workers();
  EXPECT_FALSE(slow.output.empty());
  EXPECT_LE(slow.connection.backlog(), GetParam() / 2);
  EXPECT_GE(slow.connection.input_memory(), slow.connection.backlog());
}

TEST_P(WithIoThreads, ConfirmSentWaitsForTheSocket) {
  ThreadedClient& client = connect();
  std::string text = fill_socket(client);
  text.resize(text.size() - client.output.size());
  client.output.clear();
  EXPECT_FALSE(client.connection.confirm_sent());
  wait_for_workers();
  EXPECT_FALSE(client.connection.confirm_sent());
  ASSERT_TRUE(run_until([&] { return client.receive(), client.connection.confirm_sent(); }));
  client.connection.close();
  ASSERT_TRUE(run_until([&] { return client.receive(), client.saw_close; }));
  EXPECT_TRUE(client.received == text);
}

TEST_P(WithIoThreads, TheEndIsReportedWhileNotReadingAndAgainAfterTheInput) {
  ThreadedClient& client = connect();
  client.connection.set_reading(false);
  const std::string text = numbered_text(100);
  std::string_view unsent = text;
  client.send_from(unsent);
  ::shutdown(client.peer.shown_number(), SHUT_WR);
  ASSERT_TRUE(run_until([&] { return client.ends_reported == 1; }));
  EXPECT_FALSE(client.connection.is_read_out());
  client.connection.set_reading(true);
  ASSERT_TRUE(run_until([&] { return client.connection.is_read_out(); }));
  EXPECT_EQ(client.served, text.size());
  EXPECT_TRUE(receives(client, text));
}

TEST_P(WithIoThreads, AClientThatVanishesWithABacklogIsReportedAsBroken) {
  ThreadedClient& client = connect();
  fill_socket(client);
  client.peer.close();
  EXPECT_TRUE(run_until([&] { return client.is_broken; }));
}

TEST_P(WithIoThreads, LateInputOfAClosedConnectionReachesNoOtherClient) {
  for (int i = 0; i < 50; ++i) {
    ThreadedClient& closed = connect();
    std::string_view late = "late";
    closed.send_from(late);
    closed.connection.close();
    ThreadedClient& next = connect();
    std::string_view own = "mine";
    next.send_from(own);
    ASSERT_TRUE(receives(next, "mine"));
    next.connection.close();
  }
}

TEST_P(WithIoThreads, ARecalledSocketLosesAndReordersNothing) {
  ThreadedClient& client = connect();
  client.connection.set_reading(false);
  std::string expected = fill_socket(client) + "before";
  std::string_view before = "before";
  client.send_from(before);
  client.connection.recall();
  wait_for_workers();
  EXPECT_TRUE(client.connection.is_remote()) << "the backlog must be sent first";
  client.connection.set_reading(true);
  ASSERT_TRUE(run_until([&] { return client.receive(), !client.connection.is_remote(); }));
  std::string_view after = "after";
  client.send_from(after);
  EXPECT_TRUE(receives(client, expected + "after"));
  threads_.offload(client.connection);
  EXPECT_FALSE(client.connection.is_remote());
}

TEST_P(WithIoThreads, ShutdownSendsMoreThanAWindowAndClosesTheSockets) {
  ThreadedClient& client = connect();
  const std::string text = numbered_text(1000);
  client.output.append(text);
  threads_.begin_shutdown();
  EXPECT_TRUE(client.connection.flush(client.output));
  threads_.stop();
  while (!client.saw_close) client.receive();
  EXPECT_EQ(client.received, text);
}

}  // namespace
}  // namespace skein
