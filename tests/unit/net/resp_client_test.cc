#include <skein/net/resp_client.h>

#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>

#include <skein/base/clock.h>

namespace skein {
namespace {

class RespClientTest : public testing::Test, public RespClient::Owner {
 protected:
  using Failure = RespClient::Failure;
  using Texts = std::vector<std::string>;

  void TearDown() override { client_->close(); }
  void on_socket_up() override { acceptor_.accept(server_); }
  void on_socket_written() override { ++writes_; }
  void on_socket_read(std::string_view bytes) override { input_ += bytes; }
  void on_socket_reply(const Reply& reply) override {
    replies_.push_back(reply.text);
    if (reply.text == "close") client_->close();
  }
  void on_socket_down(const std::string& why) override { errors_.push_back(why); }

  static MonoTime deadline() { return read_boot_clock() + seconds{20}; }
  void run_until(const std::function<bool()>& condition) {
    for (const MonoTime end = deadline(); !condition() && read_boot_clock() < end; loop_.restart())
      loop_.run_one_for(milliseconds{50});
    ASSERT_TRUE(condition());
  }
  void run_ready_handlers() {
    loop_.poll();
    loop_.restart();
  }
  void connect() {
    client_->connect("127.0.0.1", port_, {});
    run_until([&] { return server_.is_open() || !errors_.empty(); });
  }
  void server_sends(std::string_view bytes) { asio::write(server_, asio::buffer(bytes)); }
  std::string server_reads(std::size_t size) {
    std::string bytes(size, '\0');
    bool done = false;
    asio::async_read(server_, asio::buffer(bytes),
                     [&](const asio::error_code&, std::size_t) { done = true; });
    run_until([&] { return done; });
    return bytes;
  }

  asio::io_context loop_{1};
  asio::ip::tcp::acceptor acceptor_{loop_, {asio::ip::make_address_v4("127.0.0.1"), 0}};
  std::uint16_t port_ = acceptor_.local_endpoint().port();
  asio::ip::tcp::socket server_{loop_};
  std::shared_ptr<RespClient> client_ = std::make_shared<RespClient>(loop_.get_executor(), this);
  std::array<char, 4> buffer_{};
  int writes_ = 0;
  std::string input_;
  Texts replies_;
  Texts errors_;
};

TEST_F(RespClientTest, SendsOutputQueuedBeforeTheConnection) {
  client_->send("ab");
  EXPECT_EQ(client_->unsent(), 2U);
  connect();
  EXPECT_EQ(server_reads(2), "ab");
  client_->send("c");
  client_->send("d");
  EXPECT_EQ(server_reads(2), "cd");
  run_until([&] { return client_->unsent() == 0; });
}

TEST_F(RespClientTest, ReadsOncePerCallIntoTheCallersBuffer) {
  connect();
  server_sends("abcdef");
  server_.close();
  client_->read(buffer_);
  run_until([&] { return !input_.empty(); });
  run_ready_handlers();
  EXPECT_EQ(std::string_view(buffer_.data(), buffer_.size()), "abcd");
  client_->read(buffer_);
  run_until([&] { return input_ == "abcdef"; });
  client_->read(buffer_);
  run_until([&] { return !errors_.empty(); });
  EXPECT_EQ(errors_, Texts{"connection lost"});
}

TEST_F(RespClientTest, DeliversRepliesUntilACallbackClosesIt) {
  connect();
  client_->read_replies(100, 1);
  server_sends("+OK\r\n$5\r\ncl");
  run_until([&] { return !replies_.empty(); });
  server_sends("ose\r\n+dropped\r\nnot RESP\r\n");
  run_until([&] { return !client_->stream().is_open(); });
  EXPECT_EQ(replies_, (Texts{"OK", "close"}));
  EXPECT_TRUE(errors_.empty());
}

TEST_F(RespClientTest, FailsWhenAReplyExceedsTheLimits) {
  connect();
  client_->read_replies(100, 1);
  server_sends("*2\r\n");
  run_until([&] { return !errors_.empty(); });
  EXPECT_EQ(client_->failure(), Failure::kRead);
  EXPECT_FALSE(client_->stream().is_open());
}

TEST_F(RespClientTest, ReportsARefusedConnection) {
  acceptor_.close();
  connect();
  EXPECT_EQ(errors_.size(), 1U);
  EXPECT_EQ(client_->failure(), Failure::kConnect);
}

TEST_F(RespClientTest, ExchangeDoesNotCopyAndReadsWhileItWrites) {
  connect();
  std::string body(std::size_t{32} << 20, 'x');
  client_->exchange("head", body);
  server_sends("early");
  run_until([&] { return input_ == "early"; });
  ASSERT_GT(client_->unsent(), 0U);
  body.back() = 'y';
  EXPECT_TRUE(server_reads(4 + body.size()) == "head" + body);
  EXPECT_GT(writes_, 0);
}

TEST_F(RespClientTest, ADetachedClientLeavesInputForItsNextOwner) {
  connect();
  client_->exchange("a", "b");
  client_->set_owner(nullptr);
  server_sends("late");
  run_ready_handlers();
  EXPECT_EQ(input_, "");
  client_->set_owner(this);
  client_->exchange("c", "d");
  EXPECT_EQ(server_reads(4), "abcd");
  run_until([&] { return input_ == "late"; });
}

TEST_F(RespClientTest, BlockingCallsTransferBytesAndTimeOut) {
  ASSERT_TRUE(client_->connect_blocking("127.0.0.1", port_, {}, deadline()));
  acceptor_.accept(server_);
  ASSERT_TRUE(client_->send_blocking("a", "b", deadline()));
  EXPECT_EQ(server_reads(2), "ab");
  server_sends("c");
  EXPECT_EQ(client_->read_blocking(buffer_, deadline()), "c");
  EXPECT_EQ(client_->read_blocking(buffer_, read_boot_clock()), "");
  EXPECT_EQ(client_->failure(), Failure::kRead);
  EXPECT_FALSE(client_->send_blocking({}, std::string(std::size_t{32} << 20, 'x'), read_boot_clock()));
  EXPECT_EQ(client_->failure(), Failure::kWrite);
}

}  // namespace
}  // namespace skein
