// MIGRATE, with the test as its target.
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class MigratingKeys : public WiredTest {
 protected:
  void SetUp() override {
    boot();
    ASSERT_EQ(run("MSET a 1 b 2 c 3"), "+OK");
    mover_ = &client();
  }

  std::string migrate(const std::string& rest) { return "MIGRATE " + port_.words() + " " + rest; }
  // The target's end, where SELECT and so many RESTOREs have been read and not answered.
  Wire& launch(const std::string& rest, int keys = 1) {
    mover_->send(migrate(rest));
    Wire& target = accept(port_);
    target.next(1 + keys);
    return target;
  }
  // The target's end of the connection that is kept after "a" has moved.
  Wire& move_first_key() {
    Wire& target = launch("a 0 100000");
    target.write("+OK\r\n+OK\r\n");
    EXPECT_EQ(mover_->next(), "+OK");
    return target;
  }
  std::string restore(const std::string& key) { return "RESTORE " + key + " 0 " + run("DUMP " + key); }

  OwnPort port_;
  Wire* mover_ = nullptr;
};

TEST_F(MigratingKeys, AKeyGoesOnlyOnceTheTargetHasIt) {
  const std::string request = restore("a");
  mover_->send(migrate("a 3 100000"));
  Wire& target = accept(port_);
  EXPECT_EQ(target.next(2), "SELECT 3; " + request);
  target.write("+OK\r\n+O");
  EXPECT_TRUE(mover_->is_quiet());
  EXPECT_EQ(run("DBSIZE"), ":3");
  target.write("K\r\n");
  EXPECT_EQ(mover_->next(), "+OK");
  EXPECT_EQ(run("MGET a b"), "(nil) 2");
}

TEST_F(MigratingKeys, CredentialsAndReplaceAreSentAndCopyKeepsTheKey) {
  const std::string request = restore("a");
  mover_->send(migrate("a 0 100000 COPY REPLACE AUTH2 mover secret"));
  Wire& target = accept(port_);
  EXPECT_EQ(target.next(3), "AUTH mover secret; SELECT 0; " + request + " REPLACE");
  target.write("+OK\r\n+OK\r\n+OK\r\n");
  EXPECT_EQ(mover_->next(), "+OK");
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(MigratingKeys, TheSlowLogHasTheCallWithoutItsPassword) {
  ASSERT_EQ(run("CONFIG SET slowlog-log-slower-than 0"), "+OK");
  launch("a 0 100000 AUTH secret", 2).write("+OK\r\n+OK\r\n+OK\r\n");
  ASSERT_EQ(mover_->next(), "+OK");
  EXPECT_THAT(run("SLOWLOG GET"), HasSubstr(migrate("a 0 100000 AUTH (redacted)")));
}

TEST_F(MigratingKeys, KeysThatTheTargetRefusesStayAndTheFirstRefusalIsTold) {
  launch("\"\" 0 100000 KEYS a missing b c", 3).write("+OK\r\n-BUSYKEY first\r\n+OK\r\n-ERR second\r\n");
  EXPECT_EQ(mover_->next(), "-ERR Target instance replied with error: BUSYKEY first");
  EXPECT_EQ(run("MGET a b c"), "1 (nil) 3");
}

TEST_F(MigratingKeys, BehindARefusedSelectNoKeyCountsAsArrived) {
  launch("a 99 100000").write("-ERR DB index is out of range\r\n+OK\r\n");
  EXPECT_EQ(mover_->next(), "-ERR Target instance replied with error: ERR DB index is out of range");
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(MigratingKeys, AnAnswerThatIsNeitherOkNorAnErrorEndsTheConnection) {
  Wire& target = launch("a 0 100000");
  target.write("+OK\r\n:1\r\n");
  EXPECT_EQ(mover_->next(), "-IOERR error or timeout reading to target instance");
  EXPECT_TRUE(target.ends());
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(MigratingKeys, ReplicasAreSentOneRemovalOfWhatHasArrived) {
  Wire& replica = online_replica();
  launch("\"\" 0 100000 KEYS a b c", 3).write("+OK\r\n+OK\r\n-ERR no\r\n+OK\r\n");
  EXPECT_EQ(replica.next(2), "SELECT 0; DEL a c");
  EXPECT_TRUE(replica.is_quiet());
}

TEST_F(MigratingKeys, AWriteToAKeyInFlightWaitsAndOthersDoNot) {
  Wire& target = launch("a 0 100000");
  Wire& writer = waiting_client("INCR a");
  EXPECT_EQ(run("INCR b"), ":3");
  target.write("+OK\r\n+OK\r\n");
  EXPECT_EQ(writer.next(), ":1");
  EXPECT_FALSE(shuts(gate::kFlight));
}

TEST_F(MigratingKeys, TheConnectionIsKeptAndSelectsOnlyAnotherDatabase) {
  Wire& target = move_first_key();
  EXPECT_EQ(info("migrate_cached_sockets"), "1");
  const std::string request = restore("b");
  mover_->send(migrate("b 0 100000"));
  EXPECT_EQ(target.next(), request);
  target.write("+OK\r\n");
  EXPECT_EQ(mover_->next(), "+OK");
  mover_->send(migrate("c 1 100000"));
  EXPECT_EQ(target.next(), "SELECT 1");
}

TEST_F(MigratingKeys, AfterARefusalTheDatabaseIsSelectedAgain) {
  Wire& target = launch("a 5 100000");
  target.write("-NOAUTH\r\n-NOAUTH\r\n");
  mover_->next();
  mover_->send(migrate("a 5 100000"));
  EXPECT_EQ(target.next(), "SELECT 5");
}

TEST_F(MigratingKeys, AKeptConnectionThatHasEndedIsReplacedUnnoticed) {
  move_first_key().hang_up();
  launch("b 0 100000").write("+OK\r\n+OK\r\n");
  EXPECT_EQ(mover_->next(), "+OK");
  EXPECT_EQ(run("GET b"), "(nil)");
}

TEST_F(MigratingKeys, ATargetThatHangsUpIsTriedTwiceAndNoMore) {
  launch("a 0 100000").hang_up();
  Wire& again = accept(port_);
  again.next(2);
  again.hang_up();
  EXPECT_EQ(mover_->next(), "-IOERR error or timeout reading to target instance");
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(MigratingKeys, WhatWasAnsweredBeforeTheTargetHungUpHasMovedAndIsNotSentAgain) {
  Wire& target = launch("\"\" 0 100000 KEYS a b", 2);
  target.write("+OK\r\n+OK\r\n");
  target.hang_up();
  EXPECT_EQ(mover_->next(), "-IOERR error or timeout reading to target instance");
  EXPECT_EQ(run("MGET a b"), "(nil) 2");
  EXPECT_LT(port_.take_call(), 0);
}

TEST_F(MigratingKeys, ASilentTargetIsGivenUpAfterTheTimeout) {
  Wire& target = move_first_key();
  EXPECT_EQ(mover_->call(migrate("b 0 10")), "-IOERR error or timeout reading to target instance");
  EXPECT_TRUE(target.ends());
  EXPECT_EQ(run("INCR b"), ":3");
  EXPECT_EQ(info("migrate_cached_sockets"), "0");
}

TEST_F(MigratingKeys, APortWhereNobodyListensIsToldInRedissWords) {
  const OwnPort deserted(OwnPort::kReserved);
  EXPECT_EQ(run("MIGRATE " + deserted.words() + " a 0 100000"),
            "-IOERR error or timeout writing to target instance");
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(MigratingKeys, AFlightGoesOnWhenItsClientHasGone) {
  Wire& target = launch("a 0 100000");
  EXPECT_EQ(run("CLIENT KILL TYPE normal"), ":1");
  ASSERT_TRUE(mover_->ends());
  target.write("+OK\r\n+OK\r\n");
  EXPECT_EQ(run("GET a"), "(nil)");
}

TEST_F(MigratingKeys, NoKeyIsRemovedWhileWritersArePaused) {
  Wire& target = launch("a 0 100000");
  ASSERT_EQ(run("CLIENT PAUSE 1000000 WRITE"), "+OK");
  target.write("+OK\r\n+OK\r\n");
  EXPECT_TRUE(mover_->is_quiet());
  EXPECT_EQ(run("DBSIZE; CLIENT UNPAUSE"), ":3; +OK");
  EXPECT_EQ(mover_->next(), "+OK");
  EXPECT_EQ(run("DBSIZE"), ":2");
}

TEST_F(MigratingKeys, AFlushGivesTheFlightUp) {
  Wire& target = launch("a 0 100000");
  Wire& writer = waiting_client("INCR a");
  ASSERT_EQ(run("FLUSHALL"), "+OK");
  EXPECT_EQ(mover_->next(), "-IOERR MIGRATE was aborted: the keys were deleted during the transfer");
  EXPECT_EQ(writer.next(), ":1");
  EXPECT_TRUE(target.ends());
}

TEST_F(MigratingKeys, BecomingAReplicaGivesTheFlightUpAndKeepsTheKey) {
  launch("a 0 100000");
  ASSERT_EQ(run("REPLICAOF " + primary_port_.words()), "+OK");
  EXPECT_EQ(mover_->next(), "-IOERR MIGRATE was aborted: this node is a replica now");
  EXPECT_EQ(run("GET a"), "1");
}

// The node's thread blocks in a transaction, so the answer is there beforehand.
TEST_F(MigratingKeys, InATransactionTheKeyHasGoneBeforeTheNextCall) {
  Wire& target = move_first_key();
  const std::string request = restore("b");
  target.write("+OK\r\n");
  EXPECT_EQ(run("MULTI; " + migrate("b 0 100000") + "; EXISTS b; EXEC"), "+OK; +QUEUED; +QUEUED; +OK :0");
  EXPECT_EQ(target.next(), request);
}

TEST_F(MigratingKeys, InATransactionASilentTargetCostsTheTimeoutAndNoKey) {
  move_first_key();
  EXPECT_EQ(run("MULTI; " + migrate("b 0 10") + "; EXISTS b; EXEC"),
            "+OK; +QUEUED; +QUEUED; -IOERR error or timeout reading to target instance :1");
}

}  // namespace
}  // namespace skein
