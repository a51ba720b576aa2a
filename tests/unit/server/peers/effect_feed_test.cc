// What a primary's replicas are sent for its clients' calls.
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class StreamToReplicas : public WiredTest {
 protected:
  void SetUp() override {
    boot();
    replica_ = &online_replica();
    ASSERT_EQ(run("SET first 1"), "+OK");
    ASSERT_EQ(replica_->next(2), "SELECT 0; SET first 1");
  }

  // All that the replica gets for these calls.
  std::string sent_for(std::string_view commands) {
    run(commands);
    return sent();
  }
  std::string sent() {
    std::string all;
    while (!HasFailure() && !replica_->is_quiet()) all += (all.empty() ? "" : "; ") + replica_->next();
    return all;
  }

  Wire* replica_ = nullptr;
};

TEST_F(StreamToReplicas, ReadsErrorsAndWritesThatChangeNothingAreLeftOut) {
  EXPECT_EQ(sent_for("GET first; LPUSH first x; DEL missing; SETNX first 2"), "");
}

TEST_F(StreamToReplicas, TheDatabaseIsSelectedWhereWritersDiffer) {
  ASSERT_EQ(client().call("SELECT 4; SET a 1; SET b 2"), "+OK; +OK; +OK");
  EXPECT_EQ(sent_for("SET c 3"), "SELECT 4; SET a 1; SET b 2; SELECT 0; SET c 3");
}

TEST_F(StreamToReplicas, ATransactionOfSeveralWritesStaysOneAndOfOneIsBare) {
  EXPECT_EQ(sent_for("MULTI; INCR a; GET a; INCR b; EXEC"), "MULTI; INCR a; INCR b; EXEC");
  EXPECT_EQ(sent_for("MULTI; INCR a; GET a; EXEC"), "INCR a");
  EXPECT_EQ(sent_for("MULTI; INCR a; DISCARD"), "");
}

TEST_F(StreamToReplicas, ATimeToLiveIsSentAsAPointInTime) {
  const std::string effect = sent_for("EXPIRE first 1000");
  EXPECT_EQ(effect, "PEXPIREAT first " + run("PEXPIRETIME first").substr(1));
}

TEST_F(StreamToReplicas, AKeyFoundExpiredIsRemovedBeforeTheWriteThatFoundIt) {
  sent_for("SET n 5 PX 1");
  const UnixMillis set_at = read_wall_clock();
  wait_for([&] { return read_wall_clock() - set_at > milliseconds{2}; });
  EXPECT_EQ(sent_for("INCR n"), "DEL n; INCR n");
}

TEST_F(StreamToReplicas, ACallThatWaitedIsSentAsWhatItDidBehindTheWriteThatWokeIt) {
  Wire& waiter = waiting_client("BLPOP list 0");
  EXPECT_EQ(sent_for("RPUSH list x"), "RPUSH list x; LPOP list");
  EXPECT_EQ(waiter.next(), "list x");
}

TEST_F(StreamToReplicas, AMessageIsSentThoughNobodyListensHere) {
  EXPECT_EQ(sent_for("PUBLISH news hello"), "PUBLISH news hello");
}

TEST_F(StreamToReplicas, AValueOfManyBlocksArrivesWholeAndIsCountedInTheOffset) {
  std::string value;
  for (int i = 0; value.size() < 300'000; ++i) value += std::to_string(i);
  const std::int64_t before = offset();
  ASSERT_EQ(run("SET large " + value), "+OK");
  EXPECT_TRUE(replica_->next() == "SET large " + value);
  EXPECT_EQ(figure("master_repl_offset"), before + size_of("SET large " + value));
}

TEST_F(StreamToReplicas, APingComesOnceAPeriodAndCountsInTheOffset) {
  ASSERT_EQ(run("CONFIG SET repl-ping-replica-period 1000 repl-timeout 100000"), "+OK");
  const std::int64_t before = offset();
  leap(seconds{500});
  EXPECT_EQ(sent(), "");
  leap(seconds{500});
  leap(seconds{500});
  EXPECT_EQ(sent(), "PING");
  EXPECT_EQ(offset(), before + size_of("PING"));
}

TEST_F(StreamToReplicas, TheOthersGoOnWhenOneReplicaIsLost) {
  lose(online_replica("7002"));
  EXPECT_TRUE(has_logged("Connection with replica 127.0.0.1:7002 lost."));
  EXPECT_EQ(sent_for("SET a 1"), "SELECT 0; SET a 1");
  EXPECT_EQ(info("connected_slaves"), "1");
}

TEST_F(StreamToReplicas, AReplicaThatAsksForAReplyIsCutBeforeItEntersTheStream) {
  replica_->send("PING");
  EXPECT_TRUE(replica_->ends());
  EXPECT_EQ(replica_->line(), "(closed)");
  EXPECT_TRUE(has_logged("Replica generated a reply to command 'ping'"));
}

TEST_F(StreamToReplicas, ASecondPsyncOfAReplicaIsPassedOver) {
  replica_->send("PSYNC ? -1");
  EXPECT_EQ(sent_for("SET a 1"), "SET a 1");
  EXPECT_EQ(info("sync_full"), "1");
}

TEST_F(StreamToReplicas, WritesOfTheTurnInWhichReplicationStopsStillLeave) {
  const std::string_view removal[] = {"DEL", "first"};
  node_->dispatcher.tell(0, removal, nullptr);
  node_->replication.stop();
  EXPECT_EQ(replica_->next(), "DEL first");
  EXPECT_TRUE(replica_->ends());
}

}  // namespace
}  // namespace skein
