// What is put on the disk before the node ends, and when it ends though that fails.
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class LastSaving : public DrivenNode {
 protected:
  Result<void> start_saving() { return start({{"save", "3600 1"}}); }
  // The client gets no reply.
  void write_to_full_disk() {
    fill_disk();
    connect().send("SET b 2");
    run_until([&] { return !node_->append_only.write_error().empty(); });
  }
};

TEST_F(LastSaving, WithoutSavePointsOnlyTheWordSaveLeavesADump) {
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET a 1"), kOk);
  ASSERT_TRUE(shut_down());
  EXPECT_EQ(names_in("."), "log");
  ASSERT_TRUE(start());
  ASSERT_EQ(say("SET b 2"), kOk);
  ASSERT_TRUE(shut_down("SAVE"));
  ASSERT_TRUE(start());
  EXPECT_EQ(values("a b"), "- 2");
}

TEST_F(LastSaving, AChildThatSavesOlderDataIsEndedFirst) {
  ASSERT_TRUE(start_saving());
  stall_snapshots();
  ASSERT_EQ(say("SET a old\nBGSAVE\nSET a new"), "+OK\r\n+Background saving started\r\n+OK\r\n");
  ASSERT_EQ(say("CONFIG SET rdb-key-save-delay 0"), kOk);
  ASSERT_TRUE(shut_down());
  EXPECT_FALSE(node_->snapshots.is_running());
  EXPECT_EQ(names_in("."), "dump.rdb log");
  ASSERT_TRUE(start());
  EXPECT_EQ(values("a"), "new");
}

TEST_F(LastSaving, DataThatAreStillBeingLoadedDoNotReplaceTheirDump) {
  const std::string dump = dump_of("SET a 1");
  put("dump.rdb", dump);
  ASSERT_TRUE(
      start({{"save", "3600 1"}}, [&] { EXPECT_TRUE(node_->final_save.save({.save = true}, false)); }));
  EXPECT_EQ(read_file("dump.rdb"), dump);
  EXPECT_EQ(values("a"), "1");
}

TEST_F(LastSaving, ANodeThatHasChangedNothingEndsThoughItCannotSave) {
  put("dump.rdb", dump_of("SET a 1"));
  ASSERT_TRUE(start_saving());
  obstruct_saves();
  EXPECT_FALSE(shut_down("SAVE")) << "the caller has asked for a new dump";
  EXPECT_TRUE(shut_down());
  EXPECT_TRUE(has_logged("Error trying to save the DB. Exit anyway."));
}

TEST_F(LastSaving, OneChangeSinceTheDumpKeepsItFromEnding) {
  put("dump.rdb", dump_of("SET a 1"));
  ASSERT_TRUE(start_saving());
  obstruct_saves();
  ASSERT_EQ(say("SET b 2"), kOk);
  EXPECT_TRUE(holds(say("SHUTDOWN"), "SHUTDOWN NOSAVE exits and discards the unsaved data.\r\n"));
  EXPECT_EQ(values("a b"), "1 2");
  EXPECT_TRUE(shut_down("NOSAVE"));
}

TEST_F(LastSaving, UnchangedDataWhoseDumpHasBeenRemovedKeepItFromEnding) {
  put("dump.rdb", dump_of("SET a 1"));
  ASSERT_TRUE(start_saving());
  obstruct_saves();
  fs::remove("dump.rdb");
  EXPECT_FALSE(shut_down());
}

TEST_F(LastSaving, AReplicaEndsUnsavedWhileItsPrimaryHasTheData) {
  const std::string dump = dump_of("SET a 1");
  ASSERT_TRUE(start_saving());
  follow_primary();
  copy_from_primary(dump);
  primary_.send(as_arrays("SET b 2"));
  run_until([&] { return offset() > 100; });
  obstruct_saves();
  EXPECT_TRUE(shut_down());
}

TEST_F(LastSaving, AReplicaWithoutItsPrimaryMayHaveTheOnlyCopyAndDoesNot) {
  ASSERT_TRUE(start_saving());
  ASSERT_EQ(say("SET a 1"), kOk);
  follow_primary();
  obstruct_saves();
  EXPECT_FALSE(shut_down());
}

// tests/integration/persistence/full_disk_test.py covers acknowledged writes that the AOF lacks.
TEST_F(LastSaving, AnUnacknowledgedWriteThatNoFileTakesDoesNotPreventTheExit) {
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"rdbcompression", "no"}}));
  write_to_full_disk();
  ASSERT_TRUE(shut_down());
  size_limit_.reset();
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(say("STRLEN ballast\nEXISTS b"), ":60000\r\n:0\r\n");
}

TEST_F(LastSaving, WhatTheIncrementDoesNotTakeGoesIntoALastBase) {
  ASSERT_TRUE(start_appending());
  write_to_full_disk();
  ASSERT_TRUE(shut_down());
  size_limit_.reset();
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(say("STRLEN ballast\nGET b"), ":60000\r\n$1\r\n2\r\n");
}

TEST_F(LastSaving, AFirstBaseThatIsNotFinishedIsWrittenAtTheEnd) {
  ASSERT_TRUE(start());
  stall_snapshots();
  ASSERT_EQ(say("SET a 1\nCONFIG SET appendonly yes\nSET b 2"), "+OK\r\n+OK\r\n+OK\r\n");
  ASSERT_EQ(say("CONFIG SET rdb-key-save-delay 0"), kOk);
  ASSERT_TRUE(shut_down());
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "1 2");
}

TEST_F(LastSaving, TheDataOfAnIncrementThatWasRemovedGoIntoALastBase) {
  ASSERT_TRUE(start_appending());
  ASSERT_EQ(say("SET a 1"), kOk);
  fs::remove(kFirstIncrement);
  ASSERT_TRUE(shut_down());
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a"), "1");
}

}  // namespace
}  // namespace skein::test_files
