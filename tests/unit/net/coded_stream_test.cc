// Streams with a coding between their users and the socket, which holds bytes that no event tells of.
#include <sys/socket.h>

#include <array>
#include <list>
#include <string>

#include <gtest/gtest.h>

#include <skein/base/clock.h>
#include <skein/net/client_net.h>
#include <skein/net/loop_stream.h>

namespace skein {
namespace {

std::string flipped(std::string_view text) {
  std::string bytes(text);
  for (char& byte : bytes) byte = static_cast<char>(~byte);
  return bytes;
}

// Takes all that the socket has, and gives three bytes a read.
class Trickle final : public ByteStream::Coding {
 public:
  std::size_t read(ByteStream& stream, std::span<char> into, asio::error_code& error) override {
    error = kNoError;
    if (held_.empty()) {
      std::array<char, 256> record;
      held_ = flipped({record.data(), stream.read_plain(record, {}, error)});
    }
    const std::size_t count = held_.copy(into.data(), std::min<std::size_t>(into.size(), 3));
    held_.erase(0, count);
    return count;
  }
  std::size_t write(ByteStream& stream, std::span<const std::string_view> pieces,
                    asio::error_code& error) override {
    const std::string bytes = flipped(pieces.front());
    return stream.write_plain(std::array{std::string_view(bytes)}, error);
  }
  [[nodiscard]] bool has_hidden_bytes() const override { return !held_.empty(); }

 private:
  std::string held_;
};

struct CodedPair {
  CodedPair() {
    int both[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, both), 0);
    ours = ByteStream(both[0]);
    theirs = ByteStream(both[1]);
    ours.code_with(std::make_unique<Trickle>());
  }
  void say(std::string_view text) {
    const std::string bytes = flipped(text);
    asio::error_code error;
    EXPECT_EQ(theirs.write(std::array{std::string_view(bytes)}, error), bytes.size());
  }
  ByteStream ours;
  ByteStream theirs;
};

class CodedClients : public testing::Test, public ClientHandler {
 protected:
  struct Member {
    explicit Member(ClientNet& net) : connection(net, std::move(pair.ours)) {
      connection.owner = this;
      connection.set_reading(true);
    }
    CodedPair pair;
    ClientConnection connection;
    std::string heard;
  };

  void serve(std::span<ClientConnection* const> ready) override {
    for (ClientConnection* const connection : ready) {
      static_cast<Member*>(connection->owner)->heard += connection->input();
      connection->consume(connection->input().size());
      EXPECT_TRUE(connection->keep_rest());
      connection->set_reading(reads_on_);
    }
  }
  void on_broken(ClientConnection&, bool) override { ADD_FAILURE(); }
  void on_writable(ClientConnection&) override {}
  void on_released(ClientConnection&) override {}
  void turns() {
    for (int i = 0; i < 20; ++i) loop_.poll();
  }

  asio::io_context loop_{1};
  ClientNet net_{loop_, *this};
  std::list<Member> members_;
  bool reads_on_ = true;
};

TEST_F(CodedClients, HiddenBytesAreReadWithoutAnEvent) {
  Member& one = members_.emplace_back(net_);
  one.pair.say("eleven byte");
  turns();
  EXPECT_EQ(one.heard, "eleven byte");
}

TEST_F(CodedClients, AClientThatIsNotReadKeepsThemUntilItIs) {
  Member& one = members_.emplace_back(net_);
  reads_on_ = false;
  one.pair.say("abcdefg");
  turns();
  EXPECT_EQ(one.heard, "abc");
  reads_on_ = true;
  one.connection.set_reading(true);
  turns();
  EXPECT_EQ(one.heard, "abcdefg");
}

TEST_F(CodedClients, ManyThatAreReadyTogetherAreNotReadPastTheirCoding) {
  for (int i = 0; i < 8; ++i) members_.emplace_back(net_).pair.say("hello");
  turns();
  for (const Member& member : members_) EXPECT_EQ(member.heard, "hello");
}

TEST_F(CodedClients, RepliesPassTheCoding) {
  Member& one = members_.emplace_back(net_);
  EXPECT_EQ(one.connection.send(std::array{std::string_view("+OK")}), 3U);
  std::array<char, 16> bytes;
  asio::error_code error;
  EXPECT_EQ(flipped({bytes.data(), one.pair.theirs.read(bytes, error)}), "+OK");
}

TEST(CodedStream, TheLoopTellsOfHiddenBytesUntilNoneAreLeft) {
  asio::io_context loop{1};
  CodedPair pair;
  LoopStream stream(loop.get_executor(), std::move(pair.ours));
  pair.say("eleven byte");
  std::string heard;
  int told = 0;
  LoopStream::Done read = [&](const asio::error_code& failed) {
    if (failed) return;
    ++told;
    std::array<char, 16> bytes;
    asio::error_code error;
    heard.append(bytes.data(), stream.read(bytes, error));
    stream.when_readable(read);
  };
  stream.when_readable(read);
  for (int i = 0; i < 20; ++i) loop.poll();
  EXPECT_EQ(heard, "eleven byte");
  EXPECT_EQ(told, 4);
}

TEST(CodedStream, AWaitWithoutTheLoopEndsAtOnceForHiddenBytes) {
  CodedPair pair;
  pair.say("abcd");
  std::array<char, 16> bytes;
  asio::error_code error;
  ASSERT_EQ(pair.ours.read(bytes, error), 3U);
  EXPECT_TRUE(pair.ours.wait_readable(read_boot_clock()));
  ASSERT_EQ(pair.ours.read(bytes, error), 1U);
  EXPECT_FALSE(pair.ours.wait_readable(read_boot_clock()));
}

}  // namespace
}  // namespace skein
