// A primary's full syncs, as a replica sees them.
#include <filesystem>
#include <fstream>
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class ServingFullSync : public WiredTest {
 protected:
  void boot_from(const std::string& snapshot) {
    stop();
    std::ofstream("received.rdb", std::ios::binary) << snapshot;
    boot({{"dbfilename", "received.rdb"}});
  }
};

TEST_F(ServingFullSync, AStreamedSnapshotHasEveryDatabaseAndLeavesNoFile) {
  boot();
  ASSERT_EQ(run("SET a 1; SELECT 5; RPUSH list x y"), "+OK; +OK; :2");
  Wire& replica = ask_to_sync();
  EXPECT_EQ(replica.line(), "+FULLRESYNC " + place(replid(), 0));
  const std::string head = replica.line();
  ASSERT_THAT(head, StartsWith("$EOF:"));
  ASSERT_EQ(head.size(), 45U);
  const std::string snapshot = replica.until(head.substr(5));
  EXPECT_FALSE(std::filesystem::exists("dump.rdb"));
  boot_from(snapshot);
  EXPECT_EQ(run("GET a; SELECT 5; LRANGE list 0 -1"), "1; +OK; x y");
}

TEST_F(ServingFullSync, AReplicaThatKnowsNoEndMarkIsSentTheDumpWithItsLength) {
  boot();
  ASSERT_EQ(run("SET a 1"), "+OK");
  Wire& replica = client();
  EXPECT_EQ(replica.call("PSYNC ? -1"), "+FULLRESYNC " + place(replid(), 0));
  const std::string head = replica.line();
  const std::string dump = read_file("dump.rdb");
  EXPECT_EQ(head, "$" + std::to_string(dump.size()));
  EXPECT_EQ(replica.bytes(dump.size()), dump);
}

TEST_F(ServingFullSync, ASnapshotLargerThanTheSocketHoldsArrivesWholeEitherWay) {
  for (const char* diskless : {"yes", "no"}) {
    boot({{"repl-diskless-sync", diskless}, {"rdbcompression", "no"}});
    ASSERT_EQ(run("DEBUG POPULATE 60 key 10000"), "+OK");
    const std::string digest = run("DEBUG DIGEST");
    Wire& replica = ask_to_sync();
    replica.line();
    boot_from(read_snapshot(replica));
    EXPECT_EQ(run("DEBUG DIGEST"), digest) << diskless;
  }
}

TEST_F(ServingFullSync, TheOldSyncIsAnsweredWithTheSnapshotAloneAndThenTheStream) {
  boot();
  Wire& replica = client();
  replica.send("SYNC");
  EXPECT_THAT(read_snapshot(replica), StartsWith("REDIS"));
  ASSERT_EQ(run("SET a 1"), "+OK");
  EXPECT_EQ(replica.next(2), "SELECT 0; SET a 1");
}

// The replica finds the snapshot's end only where the mark is the last that it has read.
TEST_F(ServingFullSync, NothingFollowsAStreamedSnapshotBeforeTheReplicaAcknowledges) {
  boot();
  Wire& replica = copying_replica();
  ASSERT_EQ(run("SET a 1"), "+OK");
  EXPECT_TRUE(replica.is_quiet());
  acknowledge(replica, 0);
  EXPECT_EQ(replica.next(2), "SELECT 0; SET a 1");
}

TEST_F(ServingFullSync, AWriteBehindTheForkIsInTheStreamAndNotInTheSnapshot) {
  boot({{"repl-diskless-sync", "no"}});
  ASSERT_EQ(run("INCR n"), ":1");
  Wire& replica = ask_to_sync();
  ASSERT_EQ(code_of(replica.line()), "+FULLRESYNC");
  ASSERT_EQ(run("INCR n"), ":2");
  const std::string snapshot = read_snapshot(replica);
  EXPECT_EQ(replica.next(2), "SELECT 0; INCR n");
  boot_from(snapshot);
  EXPECT_EQ(run("GET n"), "1");
}

TEST_F(ServingFullSync, ALaterReplicaIsToldItsOffsetAndTheDatabaseAnew) {
  boot();
  online_replica("7001");
  ASSERT_EQ(run("SELECT 2; SET a 1"), "+OK; +OK");
  Wire& later = ask_to_sync("? -1", "7002");
  EXPECT_EQ(later.line(), "+FULLRESYNC " + place(replid(), size_of("SELECT 2; SET a 1")));
  read_snapshot(later);
  acknowledge(later, offset());
  ASSERT_EQ(run("SET b 2"), "+OK");
  EXPECT_EQ(later.next(2), "SELECT 2; SET b 2");
}

TEST_F(ServingFullSync, TheDelayEndsWhenEnoughReplicasWaitAndTheyShareOneSnapshot) {
  boot({{"repl-diskless-sync-max-replicas", "2"}});
  ASSERT_EQ(run("CONFIG SET repl-diskless-sync-delay 1000"), "+OK");
  Wire& first = ask_to_sync("? -1", "7001");
  EXPECT_TRUE(first.is_quiet());
  EXPECT_EQ(info("slave0"), "ip=127.0.0.1,port=7001,state=wait_bgsave,offset=0,lag=0");
  Wire& second = ask_to_sync("? -1", "7002");
  EXPECT_EQ(code_of(first.line()), "+FULLRESYNC");
  EXPECT_EQ(code_of(second.line()), "+FULLRESYNC");
  EXPECT_EQ(read_snapshot(first), read_snapshot(second));
  EXPECT_EQ(info("total_forks"), "1");
  EXPECT_EQ(info("sync_full"), "2");
}

TEST_F(ServingFullSync, AReplicaThatWaitsGetsALineEndEachSecondAndIsNotTimedOut) {
  boot({{"repl-timeout", "1"}});
  ASSERT_EQ(run("CONFIG SET repl-diskless-sync-delay 1000"), "+OK");
  Wire& replica = ask_to_sync();
  ASSERT_TRUE(replica.is_quiet());
  pass(seconds{6});
  EXPECT_EQ(replica.bytes(6), "\n\n\n\n\n\n");
  EXPECT_TRUE(replica.is_quiet());
}

TEST_F(ServingFullSync, AToolThatWantsTheSnapshotOnlyGetsNoStreamAndIsNoReplica) {
  boot();
  Wire& tool = introduce_replica();
  ASSERT_EQ(tool.call("REPLCONF rdb-only 1"), "+OK");
  ASSERT_EQ(code_of(tool.call("PSYNC ? -1")), "+FULLRESYNC");
  read_snapshot(tool);
  acknowledge(tool, 0);
  ASSERT_EQ(run("SET a 1"), "+OK");
  EXPECT_TRUE(tool.is_quiet());
  EXPECT_EQ(info("connected_slaves"), "0");
}

TEST_F(ServingFullSync, ASnapshotOfFunctionsAloneHasNoKeysAndIsOnlyStreamed) {
  boot();
  ASSERT_EQ(run("SET a 1"), "+OK");
  Wire& tool = client();
  ASSERT_EQ(tool.call("REPLCONF rdb-only 1 rdb-filter-only functions"), "+OK");
  EXPECT_EQ(tool.call("SYNC"), "-ERR Filtered replica requires EOF capability");
  ASSERT_EQ(tool.call("REPLCONF capa eof"), "+OK");
  tool.send("SYNC");
  boot_from(read_snapshot(tool));
  EXPECT_EQ(run("DBSIZE"), ":0");
}

TEST_F(ServingFullSync, IsRefusedToAClientThatIsStillOwedReplies) {
  boot();
  EXPECT_EQ(client().call("PING; PSYNC ? -1"), "+PONG; -ERR SYNC and PSYNC are invalid with pending output");
  EXPECT_EQ(info("connected_slaves"), "0");
}

TEST_F(ServingFullSync, TheFileGoesAfterwardsWhereNobodyWantsOne) {
  boot({{"repl-diskless-sync", "no"}, {"rdb-del-sync-files", "yes"}});
  copying_replica();
  for (const auto& file : std::filesystem::directory_iterator(folder_))
    EXPECT_NE(file.path().extension(), ".rdb") << file.path();
}

TEST_F(ServingFullSync, AReplicaIsLetGoWhenItsSnapshotCannotBeWritten) {
  boot({{"repl-diskless-sync", "no"}});
  std::filesystem::create_directories(folder_ / "dump.rdb" / "in the way");
  EXPECT_TRUE(ask_to_sync().ends());
  EXPECT_EQ(info("connected_slaves"), "0");
}

TEST_F(ServingFullSync, TheChildIsEndedWhenItsLastReplicaHasGone) {
  boot({{"rdb-key-save-delay", "100000000"}});
  ASSERT_EQ(run("DEBUG POPULATE 10"), "+OK");
  Wire& replica = ask_to_sync();
  ASSERT_EQ(code_of(replica.line()), "+FULLRESYNC");
  EXPECT_TRUE(node_->snapshots.is_running());
  replica.hang_up();
  EXPECT_TRUE(wait_for([&] { return !node_->snapshots.is_running(); }));
}

TEST_F(ServingFullSync, AReplicaJoinsTheFileThatIsBeingWrittenForAnother) {
  boot({{"repl-diskless-sync", "no"}, {"rdb-key-save-delay", "100000000"}});
  ASSERT_EQ(run("DEBUG POPULATE 10"), "+OK");
  const std::string answer = ask_to_sync("? -1", "7001").line();
  ASSERT_EQ(run("SET a 1"), "+OK");
  EXPECT_EQ(ask_to_sync("? -1", "7002").line(), answer);
  EXPECT_EQ(info("total_forks"), "1");
}

TEST_F(ServingFullSync, AReplicaThatNeverAcknowledgesItsSnapshotIsTimedOut) {
  boot({{"repl-timeout", "5"}});
  Wire& replica = copying_replica();
  pass(seconds{10});
  EXPECT_TRUE(replica.ends());
  EXPECT_TRUE(has_logged("Disconnecting timedout replica (full sync): 127.0.0.1:7001"));
}

}  // namespace
}  // namespace skein
