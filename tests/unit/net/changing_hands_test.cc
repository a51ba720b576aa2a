// A connection that goes from one ClientNet to another, as between threads.
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include <skein/net/client_net.h>

namespace skein {
namespace {

// Takes whole lines, and leaves the rest.
class LineTaker final : public ClientHandler {
 public:
  void serve(std::span<ClientConnection* const> ready) override {
    for (ClientConnection* const connection : ready) {
      if (takes_nothing) continue;
      const std::size_t whole = connection->input().rfind('\n') + 1;
      taken += connection->input().substr(0, whole);
      connection->consume(whole);
      EXPECT_TRUE(connection->keep_rest());
    }
  }
  void on_broken(ClientConnection& connection, bool) override {
    ++ends;
    connection.close();
  }
  void on_writable(ClientConnection& connection) override {
    if (owed != nullptr) connection.flush(*owed);
  }
  void on_released(ClientConnection&) override {}
  void settle() {
    for (int i = 0; i < 4; ++i) loop.poll();
  }

  asio::io_context loop{1};
  ClientNet net{loop, *this};
  std::string taken;
  Output* owed = nullptr;
  bool takes_nothing = false;
  int ends = 0;
};

class ChangingHands : public testing::Test {
 protected:
  ChangingHands() {
    int pair[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
    theirs_ = ByteStream(pair[1]);
    connection_ = std::make_unique<ClientConnection>(first_.net, ByteStream(pair[0]));
    connection_->set_reading(true);
  }
  void send(std::string_view bytes) {
    asio::error_code error;
    ASSERT_EQ(theirs_.write(std::array{bytes}, error), bytes.size());
  }
  void hand_over() {
    ASSERT_TRUE(connection_->leave_net());
    connection_->join(second_.net);
  }

  LineTaker first_;
  LineTaker second_;
  ByteStream theirs_;
  std::unique_ptr<ClientConnection> connection_;
};

TEST_F(ChangingHands, HalfARequestAndItsMemoryComeAlong) {
  send("one\ntw");
  first_.settle();
  const std::size_t memory = first_.net.input_memory();
  ASSERT_GT(memory, 0U);
  hand_over();
  EXPECT_EQ(first_.net.input_memory(), 0U);
  EXPECT_EQ(second_.net.input_memory(), memory);
  send("o\n");
  first_.settle();
  second_.settle();
  EXPECT_EQ(first_.taken, "one\n");
  EXPECT_EQ(second_.taken, "two\n");
  EXPECT_EQ(second_.net.input_memory(), 0U);
}

TEST_F(ChangingHands, InputInTheFirstNetsBlocksIsServedByTheSecondWithoutAnEvent) {
  first_.takes_nothing = true;
  send("one\ntwo\n");
  first_.settle();
  first_.net.make_ready(*connection_);
  hand_over();
  first_.takes_nothing = false;
  first_.settle();
  second_.settle();
  EXPECT_EQ(first_.taken, "");
  EXPECT_EQ(second_.taken, "one\ntwo\n");
}

TEST_F(ChangingHands, TheSecondNetGoesOnWithASendThatWaits) {
  const std::string reply(4 * 1024 * 1024, 'r');
  Output output;
  output.append(reply);
  ASSERT_FALSE(connection_->flush(output));
  hand_over();
  second_.owed = &output;
  std::string got;
  std::string piece(256 * 1024, '\0');
  for (int rounds = 0; got.size() < reply.size() && rounds < 10'000; ++rounds) {
    asio::error_code error;
    got.append(piece, 0, theirs_.read(piece, error));
    second_.settle();
  }
  EXPECT_EQ(got.size(), reply.size());
}

TEST_F(ChangingHands, AnEndOnTheWayIsToldToTheSecondNetAlone) {
  ASSERT_TRUE(connection_->leave_net());
  theirs_.close();
  first_.settle();
  connection_->join(second_.net);
  second_.settle();
  EXPECT_EQ(first_.ends, 0);
  EXPECT_GT(second_.ends, 0);
}

TEST_F(ChangingHands, AConnectionOnItsWayCanBeDestroyed) {
  send("half");
  first_.settle();
  ASSERT_TRUE(connection_->leave_net());
  connection_.reset();
  EXPECT_EQ(first_.net.input_memory(), 0U);
  char byte = 0;
  asio::error_code error;
  EXPECT_EQ(theirs_.read({&byte, 1}, error), 0U);
  EXPECT_FALSE(error);
}

// Under ThreadSanitizer this shows that the two nets share nothing.
TEST_F(ChangingHands, TwoThreadsTakeTurnsWhileTheOtherNetRuns) {
  std::string wanted[2];
  for (int round = 0; round < 20; ++round) {
    LineTaker& from = round % 2 == 0 ? first_ : second_;
    LineTaker& to = round % 2 == 0 ? second_ : first_;
    send("a");
    from.settle();
    ASSERT_TRUE(connection_->leave_net());
    send(std::to_string(round) + "\n");
    wanted[1 - round % 2] += "a" + std::to_string(round) + "\n";
    const std::jthread other([&] {
      connection_->join(to.net);
      to.settle();
    });
    from.settle();
  }
  EXPECT_EQ(first_.taken, wanted[0]);
  EXPECT_EQ(second_.taken, wanted[1]);
}

}  // namespace
}  // namespace skein
