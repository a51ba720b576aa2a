#include <skein/net/resp_client.h>

#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>

#include <skein/base/clock.h>
#include <skein/resp/login.h>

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
  // Checks both the asynchronous and the blocking way to connect.
  void expect_connect_failure(const std::string& host, const DialWay& way, Failure failure,
                              std::string_view prefix, milliseconds timeout = seconds{20}) {
    client_->connect(host, port_, way);
    run_until([&] { return !errors_.empty(); });
    EXPECT_EQ(errors_, Texts{client_->why()});
    RespClient blocking(loop_.get_executor());
    EXPECT_FALSE(blocking.connect_blocking(host, port_, way, read_boot_clock() + timeout));
    for (const RespClient* client : {client_.get(), &blocking}) {
      EXPECT_EQ(client->failure(), failure);
      EXPECT_TRUE(client->why().starts_with(prefix)) << client->why();
    }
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
  client_->read_replies(100, 1);
  connect();
  server_sends("+OK\r\n$5\r\ncl");
  run_until([&] { return !replies_.empty(); });
  server_sends("ose\r\n+dropped\r\nnot RESP\r\n");
  run_until([&] { return !client_->stream().is_open(); });
  EXPECT_EQ(replies_, (Texts{"OK", "close"}));
  EXPECT_TRUE(errors_.empty());
}

TEST_F(RespClientTest, FailsWhenAReplyExceedsTheLimits) {
  client_->read_replies(100, 1);
  connect();
  server_sends("*2\r\n");
  run_until([&] { return !errors_.empty(); });
  EXPECT_EQ(client_->failure(), Failure::kProtocol);
  EXPECT_FALSE(client_->stream().is_open());
}

TEST_F(RespClientTest, DescribesARefusedConnection) {
  acceptor_.close();
  expect_connect_failure("127.0.0.1", {}, Failure::kConnect, "Connection refused");
}

TEST_F(RespClientTest, DescribesADnsFailure) {
  // A label of this length is invalid, so the resolver sends no query.
  expect_connect_failure(std::string(300, 'x'), {}, Failure::kResolve, "cannot resolve the host name");
}

TEST_F(RespClientTest, DescribesATlsFailure) {
  // The handshake fails because this event loop has no certificates.
  expect_connect_failure("127.0.0.1", {.uses_tls = true}, Failure::kHandshake, "TLS handshake: ");
}

TEST_F(RespClientTest, DescribesATimeoutWhileConnecting) {
  // The kernel drops connection requests while the listener's queue is full.
  acceptor_.listen(0);
  server_.connect(acceptor_.local_endpoint());
  acceptor_.wait(asio::socket_base::wait_read);
  client_->set_timeout(milliseconds{10});
  expect_connect_failure("127.0.0.1", {}, Failure::kConnectTimeout, "timed out while connecting",
                         milliseconds{10});
}

TEST_F(RespClientTest, TheTimeoutRunsOnlyWhileAReplyIsAwaited) {
  client_->read_replies(100, 1);
  connect();
  server_sends("+PONG\r\n");
  ASSERT_TRUE(client_->stream().stream().wait_readable(deadline()));
  client_->set_timeout(milliseconds{10});
  client_->send_command({"PING"});
  run_until([&] { return !replies_.empty(); });
  loop_.run_for(milliseconds{50});
  EXPECT_TRUE(errors_.empty());

  server_sends("+PONG\r\n");
  ASSERT_TRUE(client_->stream().stream().wait_readable(deadline()));
  client_->send_command({"PING"});
  client_->send_command({"PING"});
  run_until([&] { return !errors_.empty(); });
  EXPECT_EQ(replies_.size(), 2U);
  EXPECT_EQ(errors_, Texts{"timed out waiting for a reply"});
}

TEST_F(RespClientTest, SendsAuthFirstAndHidesItsReply) {
  client_->read_replies(100, 1);
  client_->log_in("me", "pw");
  client_->send_command({"PING"});
  connect();
  const std::string expected = "*3\r\n$4\r\nAUTH\r\n$2\r\nme\r\n$2\r\npw\r\n*1\r\n$4\r\nPING\r\n";
  EXPECT_EQ(server_reads(expected.size()), expected);
  server_sends("+OK\r\n+PONG\r\n");
  run_until([&] { return !replies_.empty(); });
  EXPECT_EQ(replies_, Texts{"PONG"});
}

TEST_F(RespClientTest, BlockingAndAsynchronousLoginsEndAlike) {
  const std::string auth = "*2\r\n$4\r\nAUTH\r\n$2\r\npw\r\n";
  const std::pair<std::string, std::string> cases[] = {
      {"+OK\r\n+PONG\r\n", ""},
      {"-ERR AUTH <password> called without any password configured\r\n+PONG\r\n", ""},
      {"-WRONGPASS No.\r\n+PONG\r\n", "AUTH failed with WRONGPASS No."},
      {"HTTP/1.1 400\r\n", "protocol error: the reply is invalid RESP or has too many parts"},
      {"", "connection lost"}};
  for (const auto& [input, why] : cases) {
    RespClient blocking(loop_.get_executor());
    blocking.read_replies(100, 1);
    ASSERT_TRUE(blocking.connect_blocking("127.0.0.1", port_, {}, deadline()));
    acceptor_.accept(server_);
    input.empty() ? server_.shutdown(asio::socket_base::shutdown_send) : server_sends(input);
    EXPECT_EQ(blocking.log_in_blocking("", "pw", deadline()), why.empty());
    EXPECT_EQ(blocking.why(), why);
    EXPECT_EQ(server_reads(auth.size()), auth);
    server_.close();

    replies_ = errors_ = {};
    client_ = std::make_shared<RespClient>(loop_.get_executor(), this);
    client_->read_replies(100, 1);
    client_->log_in("", "pw");
    connect();
    EXPECT_EQ(server_reads(auth.size()), auth);
    input.empty() ? server_.close() : server_sends(input);
    run_until([&] { return !replies_.empty() || !errors_.empty(); });
    EXPECT_EQ(replies_, why.empty() ? Texts{"PONG"} : Texts{});
    EXPECT_EQ(errors_, why.empty() ? Texts{} : Texts{why});
    client_->close();
    server_.close();
  }
}

TEST_F(RespClientTest, AMissingOrWrongPasswordIsExplained) {
  const std::string fix = " Set masterauth, and masteruser if needed, on this node";
  client_->read_replies(100, 1);
  client_->log_in("me", "");
  EXPECT_EQ(client_->unsent(), 0U);
  connect();
  server_sends("-NOAUTH No.\r\n");
  run_until([&] { return !replies_.empty(); });
  EXPECT_EQ(explain_peer_error(replies_.at(0)), "NOAUTH No." + fix);
  EXPECT_EQ(explain_peer_error("AUTH failed with WRONGPASS No."), "AUTH failed with WRONGPASS No." + fix);
  EXPECT_EQ(explain_peer_error("AUTH failed with ERR Full"), "AUTH failed with ERR Full");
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
  EXPECT_EQ(client_->why(), "timed out waiting for a reply");
  EXPECT_FALSE(client_->send_blocking({}, std::string(std::size_t{32} << 20, 'x'), read_boot_clock()));
  EXPECT_EQ(client_->failure(), Failure::kWrite);
  EXPECT_EQ(client_->why(), "timed out while sending");
}

}  // namespace
}  // namespace skein
