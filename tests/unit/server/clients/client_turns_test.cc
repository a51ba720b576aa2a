// Turns of clients on a whole node: batches, calls that wait, and replies that may not leave yet.
#include "rooms_fixture.h"

namespace skein {
namespace {

using TurnsOfClients = RoomsTest;

// A file that has nothing of the stream until the test says so.
class SlowFile final : public FileGuard {
 public:
  [[nodiscard]] bool shows_unsafe(const Session&, const Prepared* request) const override {
    return request != nullptr && request->command != nullptr && request->command->is(flag::kWrite);
  }
  [[nodiscard]] bool is_behind() const override { return true; }
  [[nodiscard]] ReplOffset end_of_stream() const override { return ReplOffset{10}; }
};

TEST_F(TurnsOfClients, APipelineOfSeveralBatchesIsAnsweredInOrder) {
  ASSERT_TRUE(start());
  std::string requests;
  std::string replies;
  for (int i = 1; i <= 50; ++i) {
    requests += "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";
    replies += fmt::format(":{}\r\n", i);
  }
  Caller& client = connect();
  client.send(requests);
  std::string got;
  run_until([&] { return (got += client.take()).size() >= replies.size(); });
  EXPECT_EQ(got, replies);
}

TEST_F(TurnsOfClients, RequestsBeforeAProtocolErrorRunAndThenTheClientIsClosed) {
  ASSERT_TRUE(start());
  Caller& client = connect();
  EXPECT_EQ(client("*1\r\n$4\r\nPING\r\n*x"), "+PONG\r\n-ERR Protocol error: invalid multibulk length\r\n");
  client.take();
  EXPECT_TRUE(client.is_closed());
}

TEST_F(TurnsOfClients, RequestsBehindACallThatWaitsRunWhenItIsAnswered) {
  ASSERT_TRUE(start());
  Caller& waiter = connect();
  EXPECT_EQ(waiter("BLPOP list 0\nLLEN list"), "");
  EXPECT_EQ(ask("RPUSH list a b"), ":2\r\n");
  EXPECT_EQ(waiter.take(), "*2\r\n$4\r\nlist\r\n$1\r\na\r\n:1\r\n");
}

TEST_F(TurnsOfClients, ACallThatWaitsSeesATransactionOnlyAsAWhole) {
  ASSERT_TRUE(start());
  Caller& waiter = connect();
  EXPECT_EQ(waiter("BLPOP list 0"), "");
  ask("MULTI\nRPUSH list a\nDEL list\nEXEC");
  EXPECT_EQ(waiter.take(), "");
}

TEST_F(TurnsOfClients, AClientThatHasGoneIsForgottenByTheChannels) {
  ASSERT_TRUE(start());
  Caller& listener = connect();
  listener("SUBSCRIBE news");
  EXPECT_EQ(ask("PUBLISH news a"), ":1\r\n");
  EXPECT_THAT(listener.take(), HasSubstr("message"));
  listener.hang_up();
  run_ready();
  EXPECT_EQ(ask("PUBLISH news a"), ":0\r\n");
}

TEST_F(TurnsOfClients, AWriteIsAnsweredWhenTheFileHasItAndOthersMeanwhile) {
  const SlowFile file;
  ASSERT_TRUE(start());
  node_->front.turns.guard_file(&file);
  Caller& writer = connect();
  EXPECT_EQ(writer("SET a 1"), "");
  EXPECT_EQ(ask("PING"), "+PONG\r\n");
  node_->front.turns.on_file_safe(ReplOffset{9});
  EXPECT_EQ(writer.take(), "");
  node_->front.turns.on_file_safe(ReplOffset{10});
  EXPECT_EQ(writer.take(), "+OK\r\n");
  node_->front.turns.guard_file(nullptr);
}

TEST_F(TurnsOfClients, ACallThatAChangeHasWokenWaitsForTheFileToo) {
  const SlowFile file;
  ASSERT_TRUE(start());
  Caller& waiter = connect();
  EXPECT_EQ(waiter("XREAD BLOCK 0 STREAMS s $"), "");
  node_->front.turns.guard_file(&file);
  ask("XADD s 1-1 a b");
  EXPECT_EQ(waiter.take(), "");
  node_->front.turns.on_file_safe(ReplOffset{10});
  EXPECT_THAT(waiter.take(), HasSubstr("1-1"));
  node_->front.turns.guard_file(nullptr);
}

TEST_F(TurnsOfClients, AWriterThatTheFileNeverServesIsClosedWithoutAReply) {
  const SlowFile file;
  ASSERT_TRUE(start());
  node_->front.turns.guard_file(&file);
  Caller& writer = connect();
  EXPECT_EQ(writer("SET a 1"), "");
  node_->front.turns.drop_waiting_for_file(read_boot_clock());
  EXPECT_EQ(writer.take(), "");
  EXPECT_TRUE(writer.is_closed());
  node_->front.turns.guard_file(nullptr);
}

}  // namespace
}  // namespace skein
