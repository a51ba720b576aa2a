// Streams that the event loop watches, and connections made without one.
#include <skein/net/loop_stream.h>

#include <sys/socket.h>

#include <chrono>
#include <optional>
#include <string>

#include <asio/error.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

#include <gtest/gtest.h>

#include <skein/base/clock.h>
#include <skein/net/dialer.h>

namespace skein {
namespace {

using asio::ip::tcp;

class LoopStreamTest : public testing::Test {
 protected:
  LoopStreamTest() {
    int both[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, both), 0);
    stream_ = LoopStream(loop_.get_executor(), ByteStream(both[0]));
    peer_ = ByteStream(both[1]);
  }
  // What has come to the peer by now.
  std::string received() {
    std::string all;
    std::string part(64 * 1024, '\0');
    for (;;) {
      asio::error_code error;
      const std::size_t got = peer_.read(part, error);
      if (got == 0) return all;
      all.append(part, 0, got);
    }
  }
  void say(std::string_view text) {
    asio::error_code error;
    EXPECT_EQ(peer_.write(std::span(&text, 1), error), text.size());
  }
  void run() {
    loop_.run_for(milliseconds{200});
    loop_.restart();
  }

  asio::io_context loop_{1};
  LoopStream stream_{loop_.get_executor()};
  ByteStream peer_;
};

TEST_F(LoopStreamTest, SendsMoreThanTheSocketTakesAtOnceAndInOrder) {
  const std::string large(3'000'000, 'x');
  std::optional<asio::error_code> done;
  stream_.send({"first", {}, large, "last"}, [&](const asio::error_code& error) { done = error; });
  EXPECT_FALSE(done) << "it is told from the loop alone";
  std::string all;
  for (int i = 0; i < 1000 && !done; ++i) {
    loop_.run_one_for(milliseconds{20});
    all += received();
  }
  all += received();
  ASSERT_TRUE(done);
  EXPECT_FALSE(*done);
  EXPECT_EQ(all, "first" + large + "last");
}

TEST_F(LoopStreamTest, ReadsWhatThereIsAndTellsTheEnd) {
  std::string room(10, '\0');
  asio::error_code error;
  EXPECT_EQ(stream_.read(room, error), 0U);
  EXPECT_TRUE(would_block(error));
  bool is_readable = false;
  stream_.when_readable([&](const asio::error_code& failed) { is_readable = !failed; });
  run();
  EXPECT_FALSE(is_readable);
  say("hello");
  run();
  EXPECT_TRUE(is_readable);
  EXPECT_EQ(stream_.read(room, error), 5U);
  EXPECT_EQ(room.substr(0, 5), "hello");
  peer_.close();
  EXPECT_EQ(stream_.read(room, error), 0U);
  EXPECT_EQ(error, asio::error::eof);
}

TEST_F(LoopStreamTest, WhoWaitsIsToldThatItWasClosed) {
  const std::string large(3'000'000, 'x');
  std::optional<asio::error_code> sent;
  std::optional<asio::error_code> readable;
  stream_.send({large}, [&](const asio::error_code& error) { sent = error; });
  stream_.when_readable([&](const asio::error_code& error) { readable = error; });
  stream_.close();
  EXPECT_FALSE(stream_.is_open());
  run();
  ASSERT_TRUE(sent && readable);
  EXPECT_TRUE(*sent);
  EXPECT_TRUE(*readable);
}

TEST_F(LoopStreamTest, SaysWhetherAllHasLeftAtOnce) {
  bool told = false;
  EXPECT_TRUE(stream_.send_now({"short", "er"}, [&](const asio::error_code&) { told = true; }));
  EXPECT_EQ(received(), "shorter");
  const std::string large(3'000'000, 'x');
  EXPECT_FALSE(stream_.send_now({large}, [&](const asio::error_code&) { told = true; }));
  EXPECT_FALSE(told);
  std::string all;
  for (int i = 0; i < 1000 && !told; ++i) {
    loop_.run_one_for(milliseconds{20});
    all += received();
  }
  EXPECT_TRUE(told);
  EXPECT_EQ((all + received()).size(), large.size());
}

// Though its socket stays ready, the loop neither turns for it nor waits for it any more.
TEST_F(LoopStreamTest, WhoNoLongerWaitsCostsNothing) {
  int told = 0;
  stream_.when_readable([&](const asio::error_code&) { ++told; });
  stream_.when_writable([&](const asio::error_code&) { ++told; });
  say("hello");
  peer_.close();
  EXPECT_GT(loop_.run(), 0U) << "it ends by itself";
  EXPECT_EQ(told, 2);
  loop_.restart();
  EXPECT_EQ(loop_.run_for(milliseconds{50}), 0U);
}

TEST_F(LoopStreamTest, OneMayCloseAnotherThatIsReadyToo) {
  int both[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, both), 0);
  LoopStream other(loop_.get_executor(), ByteStream(both[0]));
  ByteStream others_peer(both[1]);
  int read = 0;
  int failed = 0;
  const auto told = [&](LoopStream& victim) {
    return [&](const asio::error_code& error) {
      ++(error ? failed : read);
      victim.close();
    };
  };
  stream_.when_readable(told(other));
  other.when_readable(told(stream_));
  say("hello");
  const std::string_view text = "hello";
  asio::error_code error;
  others_peer.write(std::span(&text, 1), error);
  run();
  EXPECT_EQ(read, 1);
  EXPECT_EQ(failed, 1);
}

TEST(LoopStreams, TheLoopsEndLetsGoWhoWaits) {
  const auto owner = std::make_shared<std::optional<LoopStream>>();
  int both[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, both), 0);
  const ByteStream peer(both[1]);
  {
    asio::io_context loop{1};
    owner->emplace(loop.get_executor(), ByteStream(both[0]));
    (*owner)->when_readable([owner](const asio::error_code&) {});
    (*owner)->when_writable([owner](const asio::error_code&) {});
    EXPECT_EQ(owner.use_count(), 3);
  }
  EXPECT_EQ(owner.use_count(), 1);
  owner->reset();
}

class DialNow : public testing::Test {
 protected:
  DialNow() : acceptor_(loop_, tcp::endpoint(asio::ip::make_address("127.0.0.1"), 0)) {}
  [[nodiscard]] std::uint16_t port() const { return acceptor_.local_endpoint().port(); }
  static MonoTime soon() { return read_boot_clock() + milliseconds{300}; }

  asio::io_context loop_{1};
  tcp::acceptor acceptor_;
};

TEST_F(DialNow, ConnectsFromTheAddressItIsGiven) {
  const DialledNow dialled = dial_now(loop_.get_executor(), "127.0.0.1", port(), {"127.0.0.9"}, soon());
  ASSERT_EQ(dialled.end, DialEnd::kConnected);
  const tcp::socket there = acceptor_.accept();
  EXPECT_EQ(there.remote_endpoint().address().to_string(), "127.0.0.9");
  EXPECT_FALSE(dialled.stream.wait_readable(read_boot_clock() + milliseconds{10}));
}

TEST_F(DialNow, SaysThatNobodyListens) {
  const std::uint16_t gone = port();
  acceptor_.close();
  EXPECT_EQ(dial_now(loop_.get_executor(), "127.0.0.1", gone, {}, soon()).end, DialEnd::kNoConnection);
}

TEST_F(DialNow, WaitsNoLongerThanItMay) {
  acceptor_.listen(0);
  std::vector<tcp::socket> callers;  // its queue is full with them
  for (int i = 0; i < 4; ++i) {
    callers.emplace_back(loop_).async_connect(acceptor_.local_endpoint(), [](const asio::error_code&) {});
  }
  loop_.run_for(milliseconds{50});
  const MonoTime begun = read_boot_clock();
  EXPECT_EQ(dial_now(loop_.get_executor(), "127.0.0.1", port(), {}, soon()).end, DialEnd::kTooLate);
  EXPECT_LT(read_boot_clock() - begun, seconds{5});
}

}  // namespace
}  // namespace skein
