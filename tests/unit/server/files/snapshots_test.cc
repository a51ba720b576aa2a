// SAVE, BGSAVE and save points of a whole node, and the place that its dumps go to.
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class SavingDumps : public DrivenNode {
 protected:
  static constexpr const char* kStarted = "+Background saving started\r\n";

  void save_in_background() {
    ASSERT_EQ(say("BGSAVE"), kStarted);
    await_files();
  }
  void fail_a_background_save() {
    obstruct("dump.rdb");
    ASSERT_EQ(say("SET a 1"), kOk);
    save_in_background();
    fs::remove_all("dump.rdb");
  }
  bool begins_save(seconds later) {
    tick_files(later);
    return node_->snapshots.is_running();
  }
  std::string values_after_kill(const std::string& keys, const std::string& dump = "dump.rdb") {
    const std::string failure = failure_of(start({{"dbfilename", dump}}));
    return failure.empty() ? values(keys) : failure;
  }
};

TEST_F(SavingDumps, ABackgroundSaveHasTheMomentOfItsStartAndLaterChangesStayUnsaved) {
  ASSERT_TRUE(start());
  ASSERT_EQ(say("MSET a 1 b 1\nBGSAVE\nSET a 2"), std::string(kOk) + kStarted + kOk);
  await_files();
  EXPECT_EQ(info("rdb_changes_since_last_save"), "1");
  EXPECT_EQ(info("rdb_saves"), "1");
  EXPECT_EQ(names_in("."), "dump.rdb log");
  EXPECT_EQ(values_after_kill("a b"), "1 1");
}

TEST_F(SavingDumps, WhileASnapshotRunsNoOtherSaveBegins) {
  ASSERT_TRUE(start({{"save", "1 1"}}));
  stall_snapshots();
  ASSERT_EQ(say("MSET a 1 b 2\nBGSAVE"), std::string(kOk) + kStarted);
  EXPECT_EQ(say("SAVE"), "-ERR Background save already in progress\r\n");
  tick_files(seconds{2});
  EXPECT_EQ(info("total_forks"), "1");
  EXPECT_EQ(info("rdb_bgsave_in_progress"), "1");
  EXPECT_EQ(info("current_save_keys_total"), "2");
}

TEST_F(SavingDumps, ASavePointNeedsBothItsChangesAndItsTime) {
  ASSERT_TRUE(start({{"save", "1000 2"}}));
  ASSERT_EQ(say("SET a 1"), kOk);
  EXPECT_FALSE(begins_save(seconds{1001}));
  ASSERT_EQ(say("SET b 2"), kOk);
  EXPECT_FALSE(begins_save(seconds{500}));
  EXPECT_TRUE(begins_save(seconds{1001}));
  await_files();
  EXPECT_TRUE(has_logged("2 changes in 1000 seconds. Saving..."));
  EXPECT_FALSE(begins_save(seconds{2002}));
}

TEST_F(SavingDumps, AnyOfSeveralSavePointsIsEnough) {
  ASSERT_TRUE(start({{"save", "10 100 1000 1"}}));
  ASSERT_EQ(say("SET a 1"), kOk);
  EXPECT_TRUE(begins_save(seconds{1001}));
}

TEST_F(SavingDumps, ASaveThatIsAskedForInATransactionHasAllOfItAndIsMadeOnce) {
  ASSERT_TRUE(start());
  EXPECT_TRUE(holds(say("MULTI\nBGSAVE\nSET a 1\nEXEC"), "+Background saving scheduled"));
  ASSERT_TRUE(begins_save(seconds{0}));
  await_files();
  EXPECT_FALSE(begins_save(seconds{0}));
  EXPECT_EQ(values_after_kill("a"), "1");
}

TEST_F(SavingDumps, AFailedBackgroundSaveStopsWritesUntilASaveSucceeds) {
  ASSERT_TRUE(start({{"save", "3600 1"}}));
  fail_a_background_save();
  EXPECT_EQ(info("rdb_last_bgsave_status"), "err");
  EXPECT_EQ(info("rdb_changes_since_last_save"), "1");
  EXPECT_EQ(names_in(".", "temp-"), "");
  EXPECT_TRUE(holds(say("SET b 2"), "-MISCONF"));
  EXPECT_EQ(values("a"), "1");
  EXPECT_EQ(say("SAVE\nSET b 2"), "+OK\r\n+OK\r\n");
}

TEST_F(SavingDumps, ItStopsNoWriteWithoutSavePointsOrWhereThatIsSwitchedOff) {
  ASSERT_TRUE(start());
  fail_a_background_save();
  EXPECT_EQ(say("SET b 2"), kOk);
  EXPECT_TRUE(holds(say("CONFIG SET save \"3600 1\"\nSET b 2"), "-MISCONF"));
  EXPECT_EQ(say("CONFIG SET stop-writes-on-bgsave-error no\nSET b 2"), "+OK\r\n+OK\r\n");
}

TEST_F(SavingDumps, AFailedSaveIsTriedAgainAfterFiveSecondsAndNoSooner) {
  ASSERT_TRUE(start({{"save", "1 1"}}));
  const MonoTime before = read_boot_clock();
  fail_a_background_save();
  node_->snapshots.on_cron(before + seconds{5});
  EXPECT_FALSE(node_->snapshots.is_running());
  EXPECT_TRUE(begins_save(seconds{6}));
  await_files();
  EXPECT_EQ(say("SET b 2"), kOk);
}

TEST_F(SavingDumps, ACancelledSaveLeavesTheOldDumpAndTheNextOneHasAllKeys) {
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a 1\nSAVE"), "+OK\r\n+OK\r\n");
  const std::string old_dump = read_file("dump.rdb");
  stall_snapshots();
  ASSERT_EQ(say("MSET a 2 b 2\nBGSAVE\nSET a 3"), std::string(kOk) + kStarted + kOk);
  run_until([&] { return !names_in(".", "temp-").empty(); });
  node_->snapshots.cancel();
  EXPECT_EQ(names_in("."), "dump.rdb log");
  EXPECT_EQ(read_file("dump.rdb"), old_dump);
  ASSERT_EQ(say("CONFIG SET rdb-key-save-delay 0"), kOk);
  save_in_background();
  EXPECT_EQ(values_after_kill("a b"), "3 2");
}

TEST_F(SavingDumps, AFailedCheckIsLoggedWithTheKeyAndLeavesTheOldDump) {
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a 1\nSAVE"), "+OK\r\n+OK\r\n");
  const std::string old_dump = read_file("dump.rdb");
  ASSERT_EQ(say("SET a 2"), kOk);
  ASSERT_TRUE(node_->snapshots.save_in_background());
  node_->keyspace.context().observer->on_missed_change("victim");
  await_files();
  EXPECT_TRUE(has_logged("victim"));
  EXPECT_EQ(info("rdb_last_bgsave_status"), "err");
  EXPECT_EQ(names_in("."), "dump.rdb log");
  EXPECT_EQ(read_file("dump.rdb"), old_dump);
  save_in_background();
  EXPECT_EQ(values_after_kill("a"), "2");
}

TEST_F(SavingDumps, FlushedAndSwappedDatabasesAreSavedAsTheyWere) {
  ASSERT_TRUE(start());
  say("MSET a 1 b 1\nSELECT 1\nSET c 1\nBGSAVE\nSWAPDB 0 1\nFLUSHDB\nSELECT 0\nSET a 2");
  await_files();
  EXPECT_EQ(values_after_kill("a b c"), "1 1 -");
}

TEST_F(SavingDumps, ABackgroundSaveThatFindsNoRoomLeavesNoPartOfItsFile) {
  ASSERT_TRUE(start({{"rdbcompression", "no"}}));
  ASSERT_EQ(say("SET a 1\nSAVE\nSET a 2"), "+OK\r\n+OK\r\n+OK\r\n");
  fill_disk();
  save_in_background();
  EXPECT_TRUE(has_logged("File too large"));
  EXPECT_EQ(names_in("."), "dump.rdb log");
  EXPECT_EQ(values_after_kill("a"), "1");
}

TEST_F(SavingDumps, ASaveThatFindsNoRoomLeavesTheOldDumpAndNoPartOfTheNewOne) {
  ASSERT_TRUE(start({{"rdbcompression", "no"}}));
  ASSERT_EQ(say("SET a 1\nSAVE\nSET a 2"), "+OK\r\n+OK\r\n+OK\r\n");
  fill_disk();
  EXPECT_EQ(say("SAVE"), "-ERR\r\n");
  EXPECT_TRUE(has_logged("File too large"));
  EXPECT_EQ(info("rdb_changes_since_last_save"), "2");
  EXPECT_EQ(names_in("."), "dump.rdb log");
  EXPECT_EQ(values_after_kill("a"), "1");
}

TEST_F(SavingDumps, FlushallEndsTheSaveAndWithSavePointsEmptiesTheDump) {
  ASSERT_TRUE(start({{"save", "3600 1"}}));
  ASSERT_EQ(say("SET a 1\nSAVE"), "+OK\r\n+OK\r\n");
  stall_snapshots();
  ASSERT_EQ(say("BGSAVE\nFLUSHALL"), std::string(kStarted) + kOk);
  EXPECT_FALSE(node_->snapshots.is_running());
  EXPECT_EQ(info("rdb_last_bgsave_status"), "ok");
  EXPECT_EQ(values_after_kill("a"), "-");
}

TEST_F(SavingDumps, WithoutSavePointsFlushallLeavesTheDump) {
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a 1\nSAVE\nFLUSHALL"), "+OK\r\n+OK\r\n+OK\r\n");
  EXPECT_EQ(values_after_kill("a"), "1");
}

TEST_F(SavingDumps, WithoutANameNothingIsSavedAndTheLogSaysWhy) {
  ASSERT_TRUE(start({{"dbfilename", ""}}));
  EXPECT_EQ(say("SAVE\nBGSAVE"), "-ERR\r\n-ERR\r\n");
  EXPECT_TRUE(has_logged("Can't save in background: dbfilename is empty"));
  EXPECT_EQ(names_in("."), "log");
}

TEST_F(SavingDumps, CompressionAndChecksumCanBeSwitchedOff) {
  const std::string value(100, 'x');
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a " + value + "\nSAVE"), "+OK\r\n+OK\r\n");
  EXPECT_FALSE(holds(read_file("dump.rdb"), value));
  EXPECT_FALSE(read_file("dump.rdb").ends_with(std::string(8, '\0')));
  ASSERT_TRUE(start({{"rdbcompression", "no"}, {"rdbchecksum", "no"}}));
  ASSERT_EQ(say("SAVE"), kOk);
  EXPECT_TRUE(holds(read_file("dump.rdb"), value));
  EXPECT_TRUE(read_file("dump.rdb").ends_with(std::string(8, '\0')));
}

TEST_F(SavingDumps, ABackupThatWasPutInTheDumpsPlaceIsKeptByEitherKindOfSave) {
  const std::string backup = dump_of("SET backup 1");
  for (const std::string save : {"SAVE", "BGSAVE"}) {
    ASSERT_TRUE(start());
    put("dump.rdb", backup);
    say("SET own 2\n" + save);
    await_files();
    const std::string copy = names_in(".", "dump.rdb.kept-");
    EXPECT_TRUE(has_logged("Start a server with 'dbfilename " + copy + "'")) << save;
    EXPECT_EQ(values_after_kill("own backup"), "2 -") << save;
    EXPECT_EQ(values_after_kill("own backup", copy), "- 1") << save;
    fs::remove(copy);
    fs::remove("dump.rdb");
    put("log", "");
  }
}

TEST_F(SavingDumps, DumpsAreWrittenThroughALinkThatLedToNoFile) {
  fs::create_directory("volume");
  fs::create_symlink("volume/data.rdb", "dump.rdb");
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a 1\nSAVE\nSET a 2"), "+OK\r\n+OK\r\n+OK\r\n");
  save_in_background();
  EXPECT_TRUE(fs::is_symlink("dump.rdb"));
  EXPECT_EQ(names_in("volume"), "data.rdb");
  EXPECT_EQ(values_after_kill("a"), "2");
}

TEST_F(SavingDumps, ALinkToABackupIsReplacedAndTheBackupStays) {
  const std::string backup = dump_of("SET a 1");
  put("backups/monday.rdb", backup);
  fs::create_symlink("backups/monday.rdb", "dump.rdb");
  ASSERT_TRUE(start());
  ASSERT_EQ(say("INCR a\nSAVE"), ":2\r\n+OK\r\n");
  EXPECT_FALSE(fs::is_symlink("dump.rdb"));
  EXPECT_EQ(read_file("backups/monday.rdb"), backup);
  EXPECT_TRUE(has_logged("dump.rdb is a symbolic link to a file that was not saved from this directory"));
}

TEST_F(SavingDumps, TheStartRemovesWhatAKilledSaveHasLeft) {
  const std::string name = "temp-" + std::to_string(::getpid()) + ".rdb";
  put(name, "REDIS0010");
  ASSERT_TRUE(start());
  node_->loader.prepare();
  EXPECT_EQ(names_in("."), "log");
  EXPECT_TRUE(has_logged("Removed " + name + ", 9 bytes"));
}

TEST_F(SavingDumps, TheLogWarnsOfAnotherServerWithTheSameDump) {
  ASSERT_TRUE(start());
  node_->snapshots.look_at_place();
  node_->snapshots.look_at_place();
  EXPECT_FALSE(has_logged("WARNING"));
  Snapshots other(node_->loop, node_->config, node_->keyspace, node_->loading, log_, *node_->snapshot_owner);
  other.look_at_place();
  EXPECT_TRUE(has_logged("WARNING: another server uses " + (folder_ / "dump.rdb").string() + ", too"));
}

}  // namespace
}  // namespace skein::test_files
