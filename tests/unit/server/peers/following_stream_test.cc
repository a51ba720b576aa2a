// How a replica executes its primary's stream and counts it.
#include <string>

#include <fmt/format.h>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class FollowingAStream : public WiredTest {
 protected:
  void SetUp() override {
    boot();
    link_ = &be_primary();
  }

  // Returns when the node has read them, whether or not they can be executed yet.
  void deliver(const std::string& bytes) {
    const std::int64_t end = figure("slave_read_repl_offset") + std::ssize(bytes);
    link_->write(bytes);
    wait_for([&] { return figure("slave_read_repl_offset") == end; });
  }
  // What the node has asked for by its next call.
  std::string go_on() {
    link_ = &greet_again();
    std::string request = link_->next();
    link_->write("+CONTINUE\r\n");
    link_->next();
    return request;
  }

  Wire* link_ = nullptr;
};

TEST_F(FollowingAStream, CommandsAreExecutedCountedAndNotAnswered) {
  const std::string commands = "SET a 1; PING; SELECT 2; RPUSH list x";
  feed(*link_, commands);
  EXPECT_EQ(run("GET a; SELECT 2; LLEN list"), "1; +OK; :1");
  EXPECT_EQ(figure("slave_repl_offset"), kTheirOffset + size_of(commands));
  EXPECT_EQ(figure("master_repl_offset"), kTheirOffset + size_of(commands));
  EXPECT_TRUE(link_->is_quiet());
}

TEST_F(FollowingAStream, GetackIsAnsweredWithTheOffsetInFrontOfIt) {
  feed(*link_, "SET a 1; REPLCONF GETACK *; SET b 2");
  EXPECT_EQ(link_->next(), fmt::format("REPLCONF ACK {}", kTheirOffset + size_of("SET a 1")));
}

TEST_F(FollowingAStream, TheOffsetIsAcknowledgedEachSecondUnasked) {
  feed(*link_, "SET a 1");
  pass(seconds{2});
  EXPECT_EQ(link_->next(2), fmt::format("REPLCONF ACK {0}; REPLCONF ACK {0}", offset()));
  EXPECT_TRUE(link_->is_quiet());
}

TEST_F(FollowingAStream, HalfACommandIsReadAndNotCounted) {
  const std::string bytes = Wire::encode("SET a 1");
  deliver(bytes.substr(0, 20));
  EXPECT_EQ(offset(), kTheirOffset);
  deliver(bytes.substr(20));
  EXPECT_EQ(offset(), kTheirOffset + size_of("SET a 1"));
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(FollowingAStream, ATransactionIsNeitherSeenNorCountedBeforeItsExec) {
  deliver(Wire::encode("MULTI; SET a 1; SET b 2"));
  EXPECT_EQ(run("MGET a b"), "(nil) (nil)");
  EXPECT_EQ(offset(), kTheirOffset);
  feed(*link_, "EXEC");
  EXPECT_EQ(run("MGET a b"), "1 2");
  EXPECT_EQ(offset(), kTheirOffset + size_of("MULTI; SET a 1; SET b 2; EXEC"));
}

TEST_F(FollowingAStream, ATransactionThatWasCutIsAskedForAgainAndRunsOnce) {
  deliver(Wire::encode("INCR n; MULTI; INCR n"));
  cut(*link_);
  EXPECT_EQ(go_on(), "PSYNC " + place(kTheirId, kTheirOffset + size_of("INCR n") + 1));
  feed(*link_, "MULTI; INCR n; INCR n; EXEC");
  EXPECT_EQ(run("GET n"), "3");
}

TEST_F(FollowingAStream, TheDatabaseStaysSelectedOverANewLink) {
  feed(*link_, "SELECT 7");
  cut(*link_);
  go_on();
  feed(*link_, "SET a 1");
  EXPECT_EQ(run("GET a; SELECT 7; GET a"), "(nil); +OK; 1");
}

TEST_F(FollowingAStream, AFullSyncBeginsInDatabaseZeroAgain) {
  feed(*link_, "SELECT 7");
  cut(*link_);
  Wire& link = greet_again();
  link.next();
  link.write(full_sync_of(dump_of("new", "1"), std::string(40, 'b')));
  link.next();
  feed(link, "INCR new");
  EXPECT_EQ(run("GET new"), "2");
}

TEST_F(FollowingAStream, ThousandsOfCommandsAtOnceAllRun) {
  std::string commands = "INCR n";
  for (int i = 1; i < 5000; ++i) commands += "; INCR n";
  feed(*link_, commands);
  EXPECT_EQ(run("GET n"), "5000");
}

TEST_F(FollowingAStream, AValueLargerThanOwnClientsMaySendIsTaken) {
  ASSERT_EQ(run("CONFIG SET proto-max-bulk-len 1mb client-query-buffer-limit 1mb"), "+OK");
  feed(*link_, "SET large " + std::string(1'100'000, 'v') + "; SET behind 1");
  EXPECT_EQ(run("STRLEN large; GET behind"), ":1100000; 1");
}

TEST_F(FollowingAStream, APasswordOfTheReplicaDoesNotStopIt) {
  ASSERT_EQ(run("CONFIG SET requirepass secret"), "+OK");
  cut(*link_);
  go_on();
  feed(*link_, "SET a 1");
  EXPECT_EQ(client().call("AUTH secret; GET a"), "+OK; 1");
}

TEST_F(FollowingAStream, AWriteThatFailsAsksForAFullSyncAndSaysWhy) {
  link_->send("SET before 1; LPUSH theirs x; SET behind 1");
  EXPECT_TRUE(link_->ends());
  EXPECT_EQ(run("MGET before behind"), "1 (nil)");
  EXPECT_EQ(offset(), kTheirOffset + size_of("SET before 1")) << "replicas and the file do not get it";
  EXPECT_TRUE(has_logged("This replica is sending an error to its master: 'WRONGTYPE"));
  const std::string why = "'lpush' fails here: WRONGTYPE";
  EXPECT_TRUE(has_logged("A command from the primary cannot be applied (" + why));
  EXPECT_NE(info("master_sync_last_failure").find(why), std::string::npos);
  EXPECT_NE(run("CLUSTER DOCTOR").find(why), std::string::npos);
  EXPECT_EQ(greet_again().next(), "PSYNC ? -1");
}

TEST_F(FollowingAStream, AnUnknownOptionInATransactionAsksForAFullSync) {
  link_->send("MULTI; SET a 1; SET b 2 IFSOON 1; SET c 3; EXEC; SET behind 1");
  EXPECT_TRUE(link_->ends());
  EXPECT_EQ(run("GET behind"), "(nil)");
  EXPECT_TRUE(has_logged("'set' fails here: ERR syntax error"));
  EXPECT_EQ(greet_again().next(), "PSYNC ? -1");
}

TEST_F(FollowingAStream, WritesForADatabaseThatIsNotHereGoToNoOther) {
  link_->send("SELECT 99; SET a 1");
  EXPECT_TRUE(link_->ends());
  EXPECT_EQ(run("GET a"), "(nil)");
}

TEST_F(FollowingAStream, AWritableReplicaMayDifferButHasToUnderstand) {
  ASSERT_EQ(run("CONFIG SET replica-read-only no; SET local 1"), "+OK; +OK");
  feed(*link_, "LPUSH local x; SET a 1");
  EXPECT_EQ(run("MGET a local"), "1 1");
  EXPECT_TRUE(has_logged("This replica is sending an error to its master: 'WRONGTYPE"));
  EXPECT_TRUE(link_->is_quiet());
  link_->send("XADD s SOON 1-1 f v");
  EXPECT_TRUE(link_->ends());
}

TEST_F(FollowingAStream, AScriptThatEndsWithAnErrorHasDoneSoAtThePrimary) {
  feed(*link_, "EVAL redis.call('set','a',1)redis.call('set','a',2,'x') 0; SET b 2");
  EXPECT_EQ(run("MGET a b"), "1 2");
  EXPECT_TRUE(link_->is_quiet());
}

TEST_F(FollowingAStream, WordsOfNewerPrimariesAreFollowedAndNoCommandsForClients) {
  feed(*link_,
       "XADD s IDMP p 1 1-1 f v; XADD s IDMP p 1 * f v; XADD s 2-1 f v; MULTI; XDELEX s IDS 1 2-1; EXEC");
  EXPECT_EQ(run("XRANGE s - +"), "1-1 f v");
  EXPECT_TRUE(has_logged("drops their idempotency IDs"));
  EXPECT_TRUE(link_->is_quiet());
  EXPECT_TRUE(run("XCFGSET s IDMP-MAXSIZE 5").starts_with("-ERR unknown command"));
}

TEST_F(FollowingAStream, BytesThatAreNoCommandEndTheLinkAndTheHistory) {
  link_->write(Wire::encode("SET before 1") + "SET behind 1\r\n");
  EXPECT_TRUE(link_->ends());
  EXPECT_EQ(run("MGET before behind"), "1 (nil)");
  EXPECT_EQ(greet_again().next(), "PSYNC ? -1");
}

// Passed over, it would leave the replica with other data and the same offset.
TEST_F(FollowingAStream, AnUnknownCommandAsksForAFullSync) {
  link_->send("NOSUCHCOMMAND a; SET behind 1");
  EXPECT_TRUE(link_->ends());
  EXPECT_EQ(run("GET behind"), "(nil)");
  EXPECT_EQ(greet_again().next(), "PSYNC ? -1");
}

TEST_F(FollowingAStream, AnExpiredKeyIsHiddenFromClientsAndThereForThePrimary) {
  feed(*link_, "SET n 5; PEXPIREAT n 1");
  EXPECT_EQ(run("GET n"), "(nil)");
  feed(*link_, "INCR n; PERSIST n");
  EXPECT_EQ(run("GET n"), "6");
}

TEST_F(FollowingAStream, SubscribersOfTheReplicaHearThePrimarysMessages) {
  Wire& subscriber = client();
  subscriber.call("SUBSCRIBE news");
  feed(*link_, "PUBLISH news hello");
  EXPECT_EQ(subscriber.next(), "message news hello");
}

TEST_F(FollowingAStream, AClientThatWaitsForAStreamKeyIsWokenByThePrimarysWrite) {
  Wire& reader = waiting_client("XREAD BLOCK 0 STREAMS events 0");
  feed(*link_, "XADD events 1-1 field value");
  EXPECT_EQ(reader.next(), "events 1-1 field value");
}

TEST_F(FollowingAStream, WritesOfAWritableReplicasClientsAreNotInItsOffset) {
  ASSERT_EQ(run("CONFIG SET replica-read-only no; SET local 1"), "+OK; +OK");
  EXPECT_EQ(offset(), kTheirOffset);
}

TEST_F(FollowingAStream, ReadsAreRefusedJustWhileTheLinkIsDownWhereStaleDataAreNotServed) {
  ASSERT_EQ(run("CONFIG SET replica-serve-stale-data no; GET theirs"), "+OK; 1");
  cut(*link_);
  EXPECT_EQ(code_of(run("GET theirs")), "-MASTERDOWN");
  go_on();
  EXPECT_EQ(run("GET theirs"), "1");
}

}  // namespace
}  // namespace skein
