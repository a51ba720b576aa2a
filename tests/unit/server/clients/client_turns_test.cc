// Turns of clients on a whole node: batches, calls that wait, and replies that may not leave yet.
#include "components_fixture.h"

namespace skein {
namespace {

using TurnsOfClients = ComponentsTest;

// Simulates an AOF that commits nothing until the test calls `commit`.
class SlowFile final : public CommitSource {
 public:
  static constexpr ReplOffset kEnd{1000};

  explicit SlowFile(ClientTurns& turns) : turns_(turns) {
    turns_.gate().set_source(Commit::kDurable, this);
    turns_.gate().keys(Commit::kDurable).set_tracking(true, KeyEvents::kAll & ~kEventsByTime);
  }
  ~SlowFile() override { turns_.gate().set_source(Commit::kDurable, nullptr); }
  [[nodiscard]] CommitProgress progress() const override { return {.committed = committed_, .end = kEnd}; }
  void commit(ReplOffset offset) {
    committed_ = offset;
    turns_.on_committed(Commit::kDurable, offset);
  }

 private:
  ClientTurns& turns_;
  ReplOffset committed_;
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
  ASSERT_TRUE(start());
  SlowFile file(node_->turns);
  Caller& writer = connect();
  EXPECT_EQ(writer("SET a 1"), "");
  EXPECT_EQ(ask("PING"), "+PONG\r\n");
  file.commit({SlowFile::kEnd.value - 1});
  EXPECT_EQ(writer.take(), "");
  file.commit(SlowFile::kEnd);
  EXPECT_EQ(writer.take(), "+OK\r\n");
}

TEST_F(TurnsOfClients, ACallThatAChangeHasWokenWaitsForTheFileToo) {
  ASSERT_TRUE(start());
  Caller& waiter = connect();
  EXPECT_EQ(waiter("XREAD BLOCK 0 STREAMS s $"), "");
  SlowFile file(node_->turns);
  ask("XADD s 1-1 a b");
  EXPECT_EQ(waiter.take(), "");
  file.commit(SlowFile::kEnd);
  EXPECT_THAT(waiter.take(), HasSubstr("1-1"));
}

TEST_F(TurnsOfClients, AWriterThatTheFileNeverServesIsClosedWithoutAReply) {
  ASSERT_TRUE(start());
  SlowFile file(node_->turns);
  Caller& writer = connect();
  EXPECT_EQ(writer("SET a 1"), "");
  node_->turns.drop_uncommitted(read_boot_clock());
  EXPECT_EQ(writer.take(), "");
  EXPECT_TRUE(writer.is_closed());
}

}  // namespace
}  // namespace skein
