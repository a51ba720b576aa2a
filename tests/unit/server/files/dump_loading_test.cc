// Loading a dump: at the start, and by DEBUG RELOAD.
#include <optional>
#include <string>

#include "life/driven_node.h"

#include <skein/persist/rdb_loader.h>

namespace skein::test_files {
namespace {

class LoadingADump : public DrivenNode {
 protected:
  // Begins to load a file into the node that runs.
  void begin_load(const std::string& path) {
    node_->loading.load_file(path, {.now = read_wall_clock()}, [this](const Loading::Loaded& loaded) {
      outcome_ = failure_of(loaded.outcome);
    });
  }
  std::string await_load() {
    run_until([&] { return outcome_.has_value(); });
    return outcome_.value_or("it has not ended");
  }
  // The key `old` has expired, and nobody has asked for it since. `new` has no expiry.
  std::string dump_with_an_expired_key() {
    put("appendonly.aof", as_arrays("SET old 1 PXAT 1000\nSET new 2"));
    EXPECT_TRUE(start({{"appendonly", "yes"}, {"dbfilename", "made.rdb"}}));
    EXPECT_EQ(say("SAVE"), kOk);
    return read_file("made.rdb");
  }

  std::optional<std::string> outcome_;
};

TEST_F(LoadingADump, ClientsAreToldToWaitAndInfoShowsHowFarItIs) {
  std::string writes = "MSET";
  for (int i = 0; i < 100; ++i) writes += " key" + std::to_string(i) + " 1";
  put("slow.rdb", dump_of(writes));
  ASSERT_TRUE(start({{"key-load-delay", "100000000"}}));
  begin_load("slow.rdb");
  EXPECT_EQ(ask("GET a"), "-LOADING Redis is loading the dataset in memory\r\n");
  EXPECT_EQ(info("loading"), "1");
  EXPECT_EQ(info("loading_total_bytes"), std::to_string(fs::file_size("slow.rdb")));
  EXPECT_EQ(info("loading_loaded_bytes"), info("loading_total_bytes"));
}

TEST_F(LoadingADump, OneThatIsAbandonedEndsWithAnErrorAndClientsAreServedAgain) {
  put("other.rdb", dump_of("SET a 1"));
  ASSERT_TRUE(start());
  begin_load("other.rdb");
  node_->loading.abandon();
  EXPECT_EQ(await_load(), "other.rdb: abandoned");
  EXPECT_EQ(values("a"), "-");
}

TEST_F(LoadingADump, AFileThatCannotBeOpenedIsNamedWithTheReason) {
  fs::create_directory("dump.rdb");
  EXPECT_EQ(failure_of(start()), "Fatal error loading the DB: " + (folder_ / "dump.rdb").string() +
                                     ": open: Is a directory. Exiting.");
}

TEST_F(LoadingADump, AFileOfManyPiecesIsLoadedToItsEnd) {
  ASSERT_TRUE(start({{"rdbcompression", "no"}}));
  ASSERT_EQ(say("SETRANGE a 600000 x\nSETRANGE b 600000 y\nSAVE"), ":600001\r\n:600001\r\n+OK\r\n");
  ASSERT_TRUE(start({{"loading-process-events-interval-bytes", "1024"}}));
  EXPECT_EQ(say("GETRANGE a -1 -1\nGETRANGE b -1 -1"), "$1\r\nx\r\n$1\r\ny\r\n");
}

TEST_F(LoadingADump, APrimaryDropsKeysThatHaveExpired) {
  put("dump.rdb", dump_with_an_expired_key());
  ASSERT_TRUE(start());
  EXPECT_EQ(say("DBSIZE"), ":1\r\n");
  EXPECT_EQ(info("rdb_last_load_keys_loaded") + " " + info("rdb_last_load_keys_expired"), "1 1");
}

// The primary may have given the key more time while the replica was down.
TEST_F(LoadingADump, AConfiguredReplicaLeavesKeysThatHaveExpiredToItsPrimary) {
  const std::string dump = dump_with_an_expired_key();
  const std::string primary = "127.0.0.1 " + primary_.port();
  ASSERT_TRUE(start({{"replicaof", primary}}));
  copy_from_primary(dump);
  ASSERT_EQ(say("DBSIZE"), ":2\r\n");
  ASSERT_TRUE(shut_down("SAVE"));
  primary_.hang_up();

  ASSERT_TRUE(start({{"replicaof", primary}}));
  ASSERT_EQ(await_psync(), std::string("PSYNC ") + kPrimarysId + " 101");
  primary_.send("+CONTINUE\r\n" + as_arrays("PERSIST old"));
  run_until([&] { return offset() > 100; });
  EXPECT_EQ(values("old new"), "1 2");
}

TEST_F(LoadingADump, AChangedByteEndsTheStartUnlessChecksumsAreSwitchedOff) {
  put("dump.rdb", replaced(dump_of("SET a good"), "good", "gold"));
  EXPECT_FALSE(start());
  ASSERT_TRUE(start({{"rdbchecksum", "no"}}));
  EXPECT_EQ(values("a"), "gold");
}

TEST_F(LoadingADump, BytesBehindItsEndArePassedOverAndStayOutOfTheFirstBase) {
  put("dump.rdb", dump_of("SET a 1") + "scraps");
  ASSERT_TRUE(start_appending());
  EXPECT_TRUE(has_logged("dump.rdb has 6 bytes after the end of the RDB data. They were ignored"));
  EXPECT_FALSE(holds(read_file(kFirstBase), "scraps"));
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a"), "1");
}

TEST_F(LoadingADump, TheWholeCopyStandsInForADumpThatWasCutWhileItWasWrittenOver) {
  const std::string dump = dump_of("SET a 1");
  put("dump.rdb.whole", dump);
  put("dump.rdb", dump.substr(0, 20));
  ASSERT_TRUE(start());
  EXPECT_EQ(values("a"), "1");
}

TEST_F(LoadingADump, ASoundDumpComesBeforeAWholeCopy) {
  put("dump.rdb.whole", dump_of("SET a old"));
  put("dump.rdb", dump_of("SET a new"));
  ASSERT_TRUE(start());
  EXPECT_EQ(values("a"), "new");
}

TEST_F(LoadingADump, ReloadWithoutASaveGoesBackToTheDump) {
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a 1\nSAVE\nMSET a 2 b 2"), "+OK\r\n+OK\r\n+OK\r\n");
  ASSERT_EQ(say("DEBUG RELOAD NOSAVE"), kOk);
  EXPECT_EQ(values("a b"), "1 -");
  EXPECT_EQ(info("rdb_changes_since_last_save"), "0");
}

TEST_F(LoadingADump, ReloadWithMergeOverwritesTheDumpsKeysAndKeepsTheOthers) {
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a 1\nSAVE\nMSET a 2 b 2"), "+OK\r\n+OK\r\n+OK\r\n");
  ASSERT_EQ(say("DEBUG RELOAD NOSAVE NOFLUSH MERGE"), kOk);
  EXPECT_EQ(say("DBSIZE"), ":2\r\n");
  EXPECT_EQ(values("a b"), "1 2");
}

TEST_F(LoadingADump, ReloadOfADamagedDumpCostsNoKey) {
  put("backup", replaced(dump_of("SET a good"), "good", "gold"));
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET b 2"), kOk);
  fs::rename("backup", "dump.rdb");
  EXPECT_EQ(say("DEBUG RELOAD NOSAVE"), "-ERR Error trying to load the RDB dump, check server logs.\r\n");
  EXPECT_EQ(values("a b"), "- 2");
}

TEST_F(LoadingADump, ReloadEndsAChildThatWouldPutOlderDataOverItsSave) {
  ASSERT_TRUE(start());
  stall_snapshots();
  say("SET a 1\nBGSAVE\nSET a 2\nCONFIG SET rdb-key-save-delay 0");
  ASSERT_TRUE(node_->snapshots.is_running());
  ASSERT_EQ(say("DEBUG RELOAD"), kOk);
  EXPECT_FALSE(node_->snapshots.is_running());
  EXPECT_EQ(values("a"), "2");
}

}  // namespace
}  // namespace skein::test_files
