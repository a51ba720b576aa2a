// BGREWRITEAOF, rewrites by growth, and switching the append-only file on and off.
#include <string>

#include "append_only/aof_directory.h"
#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class RewritingFiles : public DrivenNode {
 protected:
  static constexpr const char* kStarted = "+Background append only file rewriting started\r\n";
  static constexpr const char* kScheduled = "+Background append only file rewriting scheduled\r\n";
  static constexpr const char* kSecondBase = "appendonlydir/appendonly.aof.2.base.rdb";

  // The folder's files without the name that they all begin with.
  static std::string files() {
    std::string names = names_in("appendonlydir");
    while (holds(names, "appendonly.aof.")) names = replaced(names, "appendonly.aof.", "");
    return names;
  }
  void start_with_one_write(Directives directives = {{"appendonly", "yes"}}) {
    ASSERT_TRUE(start(directives));
    ASSERT_EQ(say("INCR n"), ":1\r\n");
  }
  void rewrite() {
    ASSERT_EQ(say("BGREWRITEAOF"), kStarted);
    await_files();
  }
  void switch_file(const std::string& on) {
    ASSERT_EQ(say("CONFIG SET appendonly " + on), kOk);
    await_files();
  }
  std::string values_after_kill(const std::string& keys = "n") {
    const std::string failure = failure_of(start_appending());
    return failure.empty() ? values(keys) : failure;
  }
};

TEST_F(RewritingFiles, ANewBaseAndIncrementTakeThePlaceOfTheOldOnes) {
  start_with_one_write();
  EXPECT_EQ(files(), "1.base.rdb 1.incr.aof manifest");
  rewrite();
  EXPECT_EQ(files(), "2.base.rdb 2.incr.aof manifest");
  EXPECT_FALSE(holds(read_file(kManifest), "type h"));
  EXPECT_EQ(info("aof_rewrites"), "1");
  EXPECT_EQ(info("aof_base_size"), std::to_string(fs::file_size(kSecondBase)));
  EXPECT_EQ(values_after_kill(), "1");
}

TEST_F(RewritingFiles, WritesOnBothSidesOfTheForkCountOnceAndInTheirDatabase) {
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(say("SELECT 5\nINCR n\nBGREWRITEAOF\nINCR n"),
            std::string("+OK\r\n:1\r\n") + kStarted + ":2\r\n");
  await_files();
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(say("DBSIZE\nSELECT 5\nGET n"), ":0\r\n+OK\r\n$1\r\n2\r\n");
}

TEST_F(RewritingFiles, AKillDuringTheRewriteLosesNothing) {
  start_with_one_write({{"appendonly", "yes"}, {"appendfsync", "always"}});
  stall_snapshots();
  ASSERT_EQ(say("BGREWRITEAOF"), kStarted);
  ASSERT_EQ(say("INCR n"), ":2\r\n");
  EXPECT_EQ(say("BGREWRITEAOF"), "-ERR Background append only file rewriting already in progress\r\n");
  EXPECT_EQ(values_after_kill(), "2");
  EXPECT_EQ(files(), "1.base.rdb 1.incr.aof 2.incr.aof manifest");
}

TEST_F(RewritingFiles, WithoutThePreambleTheBaseConsistsOfCommands) {
  start_with_one_write({{"appendonly", "yes"}, {"aof-use-rdb-preamble", "no"}});
  rewrite();
  EXPECT_TRUE(holds(read_file("appendonlydir/appendonly.aof.2.base.aof"), as_arrays("SET n 1")));
  EXPECT_EQ(values_after_kill(), "1");
}

TEST_F(RewritingFiles, OneThatIsAskedForInATransactionBeginsBehindIt) {
  start_with_one_write();
  EXPECT_TRUE(holds(say("MULTI\nBGREWRITEAOF\nINCR n\nEXEC"), kScheduled));
  EXPECT_EQ(info("aof_rewrite_scheduled"), "1");
  run_until([&] {
    tick_files();
    return node_->snapshots.is_running();
  });
  await_files();
  EXPECT_EQ(files(), "2.base.rdb 2.incr.aof manifest");
  EXPECT_EQ(values_after_kill(), "2");
}

TEST_F(RewritingFiles, GrowthBeginsOneOnlyAboveTheLeastSize) {
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"appendfsync", "no"}, {"auto-aof-rewrite-min-size", "2000"}}));
  ASSERT_EQ(say("SET a " + std::string(1000, 'x')), kOk);
  tick_files();
  EXPECT_EQ(info("aof_rewrites"), "0");
  ASSERT_EQ(say("SET a " + std::string(1000, 'y')), kOk);
  tick_files();
  await_files();
  tick_files();
  EXPECT_EQ(info("aof_rewrites"), "1");
}

TEST_F(RewritingFiles, OldFilesStayWhileTheyAreWantedAndGoWhenTheyAreNot) {
  start_with_one_write({{"appendonly", "yes"}, {"aof-disable-auto-gc", "yes"}});
  rewrite();
  EXPECT_EQ(files(), "1.base.rdb 1.incr.aof 2.base.rdb 2.incr.aof manifest");
  ASSERT_EQ(say("CONFIG SET aof-disable-auto-gc no"), kOk);
  await_files();
  EXPECT_EQ(files(), "2.base.rdb 2.incr.aof manifest");
}

TEST_F(RewritingFiles, AStartRemovesOldFilesAndTheBaseOfAKilledChild) {
  start_with_one_write({{"appendonly", "yes"}, {"aof-disable-auto-gc", "yes"}});
  rewrite();
  put("appendonlydir/temp-sync-" + std::to_string(::getpid()) + ".rdb", "REDIS");
  EXPECT_EQ(values_after_kill(), "1");
  EXPECT_EQ(files(), "2.base.rdb 2.incr.aof manifest");
}

TEST_F(RewritingFiles, WhereTheNextIncrementCannotBeMadeTheOldOneIsWrittenOn) {
  start_with_one_write();
  stall_snapshots();
  obstruct(kSecondIncrement);
  rewrite();
  EXPECT_TRUE(has_logged("Can't write the AOF: " + (folder_ / kSecondIncrement).string()));
  EXPECT_EQ(info("aof_rewrites_consecutive_failures"), "1");
  EXPECT_EQ(names_in("appendonlydir", "temp-"), "");
  EXPECT_EQ(say("INCR n"), ":2\r\n");
  EXPECT_EQ(values_after_kill(), "2");
}

TEST_F(RewritingFiles, WhereTheBaseCannotBePutInPlaceTheOldFilesStillCount) {
  start_with_one_write();
  obstruct(kSecondBase);
  rewrite();
  EXPECT_TRUE(has_logged("Can't rewrite the AOF"));
  EXPECT_EQ(info("aof_last_bgrewrite_status"), "err");
  EXPECT_EQ(say("INCR n"), ":2\r\n");
  EXPECT_EQ(values_after_kill(), "2");
}

TEST_F(RewritingFiles, ABaseThatCannotBeRenamedIsRemoved) {
  start_with_one_write();
  obstruct(kSecondBase);
  rewrite();
  ASSERT_TRUE(has_logged("Can't rewrite the AOF"));
  EXPECT_EQ(names_in("appendonlydir", "temp-"), "");
}

TEST_F(RewritingFiles, WithTheFileOffItLeavesABaseForALaterStartAndNoLock) {
  start_with_one_write({});
  rewrite();
  EXPECT_EQ(files(), "1.base.rdb manifest");
  EXPECT_TRUE(AofDirectory(node_->config.settings()).lock());
  ASSERT_EQ(say("INCR n"), ":2\r\n");
  EXPECT_EQ(values_after_kill(), "1");
}

TEST_F(RewritingFiles, AKillBeforeTheFirstBaseIsFinishedLeavesTheDumpInForce) {
  start_with_one_write({});
  stall_snapshots();
  ASSERT_EQ(say("SAVE\nCONFIG SET appendonly yes\nINCR n"), "+OK\r\n+OK\r\n:2\r\n");
  EXPECT_EQ(values_after_kill(), "1");
}

TEST_F(RewritingFiles, SwitchedOffTheFileKeepsWhatItHasAndGetsNoMore) {
  start_with_one_write();
  switch_file("no");
  EXPECT_TRUE(AofDirectory(node_->config.settings()).lock());
  ASSERT_EQ(say("INCR n"), ":2\r\n");
  EXPECT_EQ(values_after_kill(), "1");
}

TEST_F(RewritingFiles, SwitchedOnAgainItReplacesItsOwnFilesWithoutACopy) {
  start_with_one_write();
  switch_file("no");
  ASSERT_EQ(say("INCR n"), ":2\r\n");
  switch_file("yes");
  EXPECT_EQ(files(), "2.base.rdb 2.incr.aof manifest");
  EXPECT_EQ(values_after_kill(), "2");
}

TEST_F(RewritingFiles, SwitchedOnOverFilesThatWereNotLoadedItKeepsThem) {
  start_with_one_write();
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET other 2"), kOk);
  switch_file("yes");
  const auto kept = node_->append_only.aof_status().kept;
  ASSERT_EQ(kept.size(), 1U);
  const std::string name = fs::path(kept[0]).filename();
  EXPECT_TRUE(has_logged("Start a server with 'appendfilename " + name + "'"));
  EXPECT_EQ(values_after_kill("n other"), "- 2");
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"appendfilename", name}}));
  EXPECT_EQ(values("n other"), "1 -");
}

TEST_F(RewritingFiles, AFolderThatAnotherServerHasIsNeitherLoadedNorSwitchedOn) {
  ASSERT_TRUE(start());
  const auto others = AofDirectory(node_->config.settings()).lock();
  ASSERT_TRUE(others);
  EXPECT_TRUE(holds(say("CONFIG SET appendonly yes"), "-ERR CONFIG SET failed"));
  EXPECT_EQ(info("aof_enabled"), "0");
  EXPECT_TRUE(holds(failure_of(start_appending()), "another server has locked this AOF"));
  EXPECT_EQ(files(), "");
}

TEST_F(RewritingFiles, ANewDirectoryGetsAllDataAndTheOldOneNoLaterWrite) {
  start_with_one_write();
  const std::string elsewhere = folder_ / "elsewhere";
  fs::create_directory(elsewhere);
  ASSERT_EQ(say("CONFIG SET dir " + elsewhere), kOk);
  await_files();
  ASSERT_EQ(say("INCR n"), ":2\r\n");
  EXPECT_EQ(values_after_kill(), "1");
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"dir", elsewhere}}));
  EXPECT_EQ(values("n"), "2");
}

TEST_F(RewritingFiles, ADirectoryWithAnotherServersFilesIsRefused) {
  start_with_one_write();
  const fs::path elsewhere = folder_ / "elsewhere";
  fs::create_directory(elsewhere);
  fs::copy("appendonlydir", elsewhere / "appendonlydir");
  EXPECT_TRUE(holds(say("CONFIG SET dir " + elsewhere.string()), "-ERR CONFIG SET failed"));
  ASSERT_EQ(say("INCR n"), ":2\r\n");
  EXPECT_EQ(values_after_kill(), "2");
}

TEST_F(RewritingFiles, ABackupThatIsPutThereWhileTheNodeRunsIsKeptAtItsEnd) {
  start_with_one_write();
  fs::copy("appendonlydir", "backup");
  ASSERT_EQ(say("INCR n"), ":2\r\n");
  fs::remove_all("appendonlydir");
  fs::rename("backup", "appendonlydir");
  ASSERT_TRUE(shut_down());
  EXPECT_EQ(values_after_kill(), "2");
  const auto kept = node_->append_only.aof_status().kept;
  ASSERT_EQ(kept.size(), 1U);
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"appendfilename", fs::path(kept[0]).filename().string()}}));
  EXPECT_EQ(values("n"), "1");
}

TEST_F(RewritingFiles, ALaterSaveDoesNotChangeABaseThatWasTheDump) {
  put("dump.rdb", dump_of("SET n 1"));
  ASSERT_TRUE(start_appending());
  EXPECT_TRUE(fs::equivalent("dump.rdb", kFirstBase)) << "no room and no time for a copy";
  ASSERT_EQ(say("INCR n\nSAVE"), ":2\r\n+OK\r\n");
  EXPECT_EQ(values_after_kill(), "2");
}

}  // namespace
}  // namespace skein::test_files
