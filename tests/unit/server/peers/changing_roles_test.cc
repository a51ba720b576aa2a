// Replicas of a replica, promotion, and both ends of FAILOVER.
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class InTheMiddle : public WiredTest {
 protected:
  void SetUp() override {
    boot();
    link_ = &be_primary();
  }

  // A replica that has all that the node has.
  Wire& chained_replica() {
    Wire& replica = ask_to_sync(place(kTheirId, offset() + 1));
    EXPECT_EQ(replica.line(), "+CONTINUE " + kTheirId);
    return replica;
  }

  const std::string other_id_ = std::string(40, 'b');
  Wire* link_ = nullptr;
};

using ChainedReplicas = InTheMiddle;

TEST_F(ChainedReplicas, GetAFullSyncInThePrimarysHistoryThatNamesTheSelectedDatabase) {
  feed(*link_, "SELECT 9");
  Wire& replica = ask_to_sync();
  EXPECT_EQ(replica.line(), "+FULLRESYNC " + place(kTheirId, kTheirOffset + size_of("SELECT 9")));
  EXPECT_THAT(read_snapshot(replica), HasSubstr("repl-stream-db\xc0\x09"));
}

TEST_F(ChainedReplicas, GetThePrimarysBytesAsTheyCame) {
  Wire& replica = chained_replica();
  const std::string commands = "set a 1; PING; DEL missing; MULTI; INCR n; EXEC";
  feed(*link_, commands);
  EXPECT_EQ(replica.bytes(Wire::encode(commands).size()), Wire::encode(commands));
}

TEST_F(ChainedReplicas, GetNeitherPingsNorWritesOfTheNodeInTheMiddle) {
  Wire& replica = chained_replica();
  ASSERT_EQ(run("CONFIG SET repl-ping-replica-period 1 replica-read-only no; SET local 1"), "+OK; +OK");
  pass(seconds{3});
  EXPECT_TRUE(replica.is_quiet());
}

TEST_F(ChainedReplicas, StayWhileTheLinkIsDownButNoNewOneIsTaken) {
  Wire& replica = chained_replica();
  cut(*link_);
  EXPECT_EQ(ask_to_sync().line(), "-NOMASTERLINK Can't SYNC while not connected with my master");
  Wire& link = greet_again();
  link.next();
  link.write("+CONTINUE " + kTheirId + "\r\n");
  feed(link, "SET a 1");
  EXPECT_EQ(replica.next(), "SET a 1");
}

TEST_F(ChainedReplicas, AreMadeToAskAgainWhenTheHistoryGetsANewName) {
  Wire& replica = chained_replica();
  cut(*link_);
  Wire& link = greet_again();
  link.next();
  link.write("+CONTINUE " + other_id_ + "\r\n");
  EXPECT_TRUE(replica.ends());
  EXPECT_EQ(ask_to_sync(place(kTheirId, kTheirOffset + 1)).line(), "+CONTINUE " + other_id_);
}

TEST_F(ChainedReplicas, StartOverWhenTheNodeTakesANewDataSet) {
  Wire& replica = chained_replica();
  cut(*link_);
  Wire& link = greet_again();
  link.next();
  link.write(full_sync_of(dump_of("new", "1"), other_id_));
  link.next();
  EXPECT_TRUE(replica.ends());
  EXPECT_EQ(ask_to_sync(place(kTheirId, kTheirOffset + 1)).line(),
            "+FULLRESYNC " + place(other_id_, kTheirOffset));
}

using BeingPromoted = InTheMiddle;

TEST_F(BeingPromoted, BeginsANewHistoryWhereTheOldOneStood) {
  feed(*link_, "SET a 1");
  const std::int64_t reached = offset();
  ASSERT_EQ(run("REPLICAOF NO ONE"), "+OK");
  EXPECT_TRUE(link_->ends());
  EXPECT_NE(info("master_replid"), kTheirId);
  EXPECT_EQ(info("master_replid2"), kTheirId);
  EXPECT_EQ(figure("second_repl_offset"), reached + 1);
  EXPECT_EQ(figure("master_repl_offset"), reached);
  EXPECT_EQ(run("INCR a"), ":2");
}

TEST_F(BeingPromoted, ASiblingThatIsBehindGetsTheRestOfTheOldStreamAndThenTheNew) {
  feed(*link_, "SELECT 4; SET old 1");
  ASSERT_EQ(run("REPLICAOF NO ONE; SET new 1"), "+OK; +OK");
  Wire& sibling = ask_to_sync(place(kTheirId, kTheirOffset + 1));
  EXPECT_EQ(sibling.line(), "+CONTINUE " + replid());
  EXPECT_EQ(sibling.next(4), "SELECT 4; SET old 1; SELECT 0; SET new 1");
}

TEST_F(BeingPromoted, ASiblingThatWasAheadStartsOver) {
  ASSERT_EQ(run("REPLICAOF NO ONE; SET new 1"), "+OK; +OK");
  EXPECT_EQ(code_of(ask_to_sync(place(kTheirId, kTheirOffset + 2)).line()), "+FULLRESYNC");
}

TEST_F(BeingPromoted, SiblingsHaveTheBacklogsWholeTimeToCome) {
  ASSERT_EQ(run("CONFIG SET repl-backlog-ttl 1000 repl-timeout 100000"), "+OK");
  pass(seconds{1});
  leap(seconds{5000});
  ASSERT_EQ(run("REPLICAOF NO ONE"), "+OK");
  leap(seconds{500});
  EXPECT_EQ(code_of(ask_to_sync(place(kTheirId, kTheirOffset + 1)).line()), "+CONTINUE");
}

TEST_F(BeingPromoted, OwnReplicasAreMadeToAskForTheNewName) {
  Wire& replica = chained_replica();
  ASSERT_EQ(run("REPLICAOF NO ONE"), "+OK");
  EXPECT_TRUE(replica.ends());
}

TEST_F(BeingPromoted, HalfATransactionOfThePrimaryIsDropped) {
  link_->send("MULTI; SET a 1");
  wait_for([&] { return figure("slave_read_repl_offset") > kTheirOffset; });
  EXPECT_EQ(run("REPLICAOF NO ONE; GET a"), "+OK; (nil)");
  EXPECT_EQ(figure("second_repl_offset"), kTheirOffset + 1);
}

TEST_F(BeingPromoted, ASecondTimeTheDatabaseIsSelectedAgain) {
  ASSERT_EQ(run("REPLICAOF NO ONE; SET a 1"), "+OK; +OK");
  Wire& link = be_asked_to_sync();
  link.write("+CONTINUE " + other_id_ + "\r\n");
  feed(link, "SELECT 4");
  const std::int64_t reached = offset();
  ASSERT_EQ(run("REPLICAOF NO ONE; SET b 1"), "+OK; +OK");
  Wire& sibling = ask_to_sync(place(other_id_, reached + 1));
  sibling.line();
  EXPECT_EQ(sibling.next(2), "SELECT 0; SET b 1");
}

TEST_F(BeingPromoted, ThePrimarysPsyncFailoverPromotesAndGoesOn) {
  Wire& former = ask_to_sync(place(kTheirId, kTheirOffset + 1) + " FAILOVER");
  const std::string answer = former.line();
  EXPECT_EQ(answer, "+CONTINUE " + replid());
  EXPECT_EQ(info("role"), "master");
  ASSERT_EQ(run("SET a 1"), "+OK");
  EXPECT_EQ(former.next(2), "SELECT 0; SET a 1");
}

TEST_F(BeingPromoted, PsyncFailoverIsRefusedForAnotherHistoryAndByAPrimary) {
  EXPECT_EQ(ask_to_sync(place(other_id_, 1) + " FAILOVER").line(),
            "-ERR PSYNC FAILOVER replid must match my replid.");
  EXPECT_EQ(info("role"), "slave");
  ASSERT_EQ(run("REPLICAOF NO ONE"), "+OK");
  EXPECT_EQ(ask_to_sync(place(replid(), 1) + " FAILOVER").line(),
            "-ERR PSYNC FAILOVER can't be sent to a master.");
}

// The replica listens on `primary_port_`, and lacks one write.
class HandingOver : public WiredTest {
 protected:
  void SetUp() override {
    boot();
    replica_ = &online_replica(primary_port_.text());
    ASSERT_EQ(run("SET a 1"), "+OK");
  }

  // The node's call to the replica, which has acknowledged everything; PSYNC has been read.
  Wire& catch_up() {
    acknowledge(*replica_, offset());
    Wire& link = greet(primary_port_);
    EXPECT_EQ(link.next(), "PSYNC " + place(replid(), offset() + 1) + " FAILOVER");
    return link;
  }

  Wire* replica_ = nullptr;
};

TEST_F(HandingOver, WritersWaitUntilTheReplicaHasTakenOverAndAreThenRefused) {
  ASSERT_EQ(run("FAILOVER"), "+OK");
  Wire& writer = waiting_client("SET b 2");
  EXPECT_EQ(replica_->next(3), "SELECT 0; SET a 1; REPLCONF GETACK *");
  acknowledge(*replica_, offset() - 1);
  EXPECT_EQ(info("master_failover_state"), "waiting-for-sync");
  Wire& link = catch_up();
  EXPECT_EQ(info("master_failover_state"), "failover-in-progress");
  EXPECT_TRUE(writer.is_quiet());
  link.write("+CONTINUE " + kTheirId + "\r\n");
  EXPECT_EQ(code_of(writer.next()), "-READONLY");
  EXPECT_EQ(info("master_failover_state"), "no-failover");
  EXPECT_EQ(info("master_link_status"), "up");
}

TEST_F(HandingOver, AReplicaThatRefusesLeavesTheNodeAPrimary) {
  ASSERT_EQ(run("FAILOVER"), "+OK");
  Wire& writer = waiting_client("SET b 2");
  Wire& link = catch_up();
  link.write("-ERR PSYNC FAILOVER replid must match my replid.\r\n");
  ASSERT_TRUE(link.ends());
  pass(seconds{1});
  EXPECT_EQ(writer.next(), "+OK");
  EXPECT_EQ(info("role"), "master");
}

TEST_F(HandingOver, AnAbortAfterTheDemotionMakesItAPrimaryAgain) {
  ASSERT_EQ(run("FAILOVER"), "+OK");
  Wire& link = catch_up();
  EXPECT_EQ(run("FAILOVER ABORT; SET b 2"), "+OK; +OK");
  EXPECT_TRUE(link.ends());
  EXPECT_EQ(run("FAILOVER ABORT"), "-ERR No failover in progress.");
}

TEST_F(HandingOver, IsCalledOffWhenNoReplicaCatchesUpInTime) {
  ASSERT_EQ(run("FAILOVER TIMEOUT 1000000"), "+OK");
  Wire& writer = waiting_client("SET b 2");
  leap(seconds{500});
  EXPECT_TRUE(writer.is_quiet());
  leap(seconds{501});
  EXPECT_EQ(writer.next(), "+OK");
  EXPECT_TRUE(has_logged("Failover aborted: Replica never caught up before timeout"));
}

TEST_F(HandingOver, ForceGoesToTheNamedReplicaThoughItLags) {
  ASSERT_EQ(run("FAILOVER TO " + primary_port_.words() + " TIMEOUT 500 FORCE"), "+OK");
  pass(seconds{1});
  EXPECT_EQ(greet(primary_port_).next(), "PSYNC " + place(replid(), offset() + 1) + " FAILOVER");
  EXPECT_TRUE(has_logged("Writes that it has not received are lost."));
}

TEST_F(HandingOver, IsRefusedWhereItCannotSucceed) {
  const OwnPort stranger;
  EXPECT_EQ(run("FAILOVER TO " + stranger.words()), "-ERR FAILOVER target HOST and PORT is not a replica.");
  copying_replica(stranger.text());
  EXPECT_EQ(run("FAILOVER TO " + stranger.words()), "-ERR FAILOVER target replica is not online.");
  EXPECT_EQ(run("FAILOVER; FAILOVER; FAILOVER ABORT"), "+OK; -ERR FAILOVER already in progress.; +OK");
  EXPECT_EQ(run("CLIENT KILL TYPE replica"), ":2");
  wait_for([&] { return info("connected_slaves") == "0"; });
  EXPECT_EQ(run("FAILOVER"), "-ERR FAILOVER requires connected replicas.");
}

}  // namespace
}  // namespace skein
