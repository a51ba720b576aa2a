// A replica's files when its primary's data set takes the place of what they hold, and what a start says of
// data that it does not load.
#include <optional>
#include <regex>
#include <string>
#include <vector>

#include <skein/server/append_only/unloaded_data.h>

#include "append_only/aof_lock.h"
#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class ReplacingData : public DrivenNode {
 protected:
  // The node has `own` and `more` in its files, and then gets a data set of these writes.
  void copy(const std::string& writes, const char* diskless = "disabled") {
    const std::string dump = dump_of(writes);
    ASSERT_TRUE(start({{"appendonly", "yes"}, {"repl-diskless-load", diskless}}));
    ASSERT_EQ(say("MSET own 1 more 2"), kOk);
    follow_primary();
    copy_from_primary(dump);
  }
  void write_first_base() {
    run_until([&] {
      tick_files();
      return node_->snapshots.is_running();
    });
    await_files();
  }
  std::vector<std::string> kept() { return node_->append_only.aof_status().kept; }
};

TEST_F(ReplacingData, TheNewDataGetFilesOfTheirOwnAndTheStreamGoesOnInThem) {
  copy("MSET a 1 b 2 c 3");
  write_first_base();
  primary_.send(as_arrays("SET d 4"));
  run_until([&] { return offset() > 100; });
  fs::remove("dump.rdb");
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("own a d"), "- 1 4");
  ASSERT_EQ(kept().size(), 1U);
  EXPECT_TRUE(kept().front().ends_with("-tail"));  // No other node has the writes `own` and `more`.
}

TEST_F(ReplacingData, AKillBeforeThatLoadsTheDumpThatCameAndNotTheOldFiles) {
  copy("MSET a 1 b 2 c 3");
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("own a"), "- 1");
  EXPECT_TRUE(has_logged("Loading the RDB file instead."));
  await_files();
  EXPECT_EQ(std::regex_replace(names_in("appendonlydir"), std::regex(R"(\S+-tail\S+ )"), ""),
            "appendonly.aof.2.base.rdb appendonly.aof.2.incr.aof appendonly.aof.manifest");
  ASSERT_EQ(say("SET d 4"), kOk);
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("own a d"), "- 1 4");
}

TEST_F(ReplacingData, WithoutThatDumpTheNodeStartsEmptyAndTheOldFilesAreKept) {
  copy("MSET a 1 b 2 c 3", "swapdb");
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(say("DBSIZE"), ":0\r\n");
  EXPECT_TRUE(has_logged("The server starts without data. As a replica, it will request another full sync."));
  EXPECT_EQ(kept().size(), 1U);
}

TEST_F(ReplacingData, ADumpThatWasSavedSinceHasTheNewData) {
  copy("MSET a 1 b 2 c 3", "swapdb");
  ASSERT_EQ(say("SAVE"), kOk);
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("own a"), "- 1");
}

TEST_F(ReplacingData, AnEndInOrderWritesTheirBase) {
  copy("MSET a 1 b 2 c 3", "swapdb");
  ASSERT_TRUE(shut_down());
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("own a"), "- 1");
}

TEST_F(ReplacingData, FilesThatHoldMoreThanWhatComesAreKeptUntilSomebodyDeletesThem) {
  copy("SET a 1");
  write_first_base();
  ASSERT_EQ(kept().size(), 1U);
  const std::string path = kept()[0];
  fs::rename(path + ".manifest", "aside");
  EXPECT_EQ(kept().size(), 0U);
  fs::rename("aside", path + ".manifest");
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"appendfilename", fs::path(path).filename().string()}}));
  EXPECT_EQ(values("own more a"), "1 2 -");
}

TEST_F(ReplacingData, ADumpThatWasPutBesideTheFilesIsNamedAndNotLoaded) {
  const std::string backup = dump_of("SET backup 1");
  ASSERT_TRUE(start_appending());
  ASSERT_EQ(say("SET own 1"), kOk);
  ASSERT_TRUE(shut_down("SAVE"));
  ASSERT_TRUE(start_appending());
  EXPECT_FALSE(has_logged("was not loaded")) << "the server has saved that one itself";
  stop();
  put("dump.rdb", backup);
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("own backup"), "1 -");
  EXPECT_TRUE(has_logged("dump.rdb was not loaded. It was copied here, or saved by another server"));
}

// The copy of a base and an increment has failed, as the increment was not there.
class OwingACopy : public DrivenNode {
 protected:
  void SetUp() override {
    ASSERT_TRUE(start());
    keeper_.emplace(node_->snapshots, log_);
    ASSERT_TRUE(keeper_->take(AofDirectory(node_->config.settings())));
    next_.replace_base(true, 0);
    next_.add_incr_file();
    put(kFirstBase, "base");
    keeper_->preserve_once(next_);
    ASSERT_TRUE(keeper_->preserve_failed());
    next_.replace_base(true, 0);
  }

  std::optional<AofLock> keeper_;
  append_only::Manifest next_{"appendonly.aof"};
};

TEST_F(OwingACopy, ItIsTriedOnceMoreBeforeTheFilesAreReplaced) {
  put(kFirstIncrement, "increment");
  keeper_->retry_preserve(next_);
  EXPECT_EQ(keeper_->kept().size(), 1U);
  EXPECT_FALSE(keeper_->preserve_failed());
  EXPECT_EQ(next_.history().size(), 2U) << "the old names may go";
}

TEST_F(OwingACopy, WhereThatFailsTooTheOldFilesAreNamedInTheLogAndNotRemoved) {
  keeper_->retry_preserve(next_);
  EXPECT_EQ(next_.history().size(), 0U);
  EXPECT_TRUE(has_logged("Delete them if not needed: appendonly.aof.1.incr.aof appendonly.aof.1.base.rdb"));
}

class UnloadedData : public DrivenNode {
 protected:
  UnloadedData() { settings_.dir = "."; }

  std::string found(const std::string& loaded = "") const {
    std::string all;
    for (const std::string& path : find_unloaded_data(settings_, loaded)) all += path + " ";
    return all;
  }

  Settings settings_ = Config().settings();
};

TEST_F(UnloadedData, DumpsWithKeysAreNamedButForTheOneThatWasLoaded) {
  const std::string dump = dump_of("SET a 1");
  put("empty.rdb", dump_of("PING"));
  for (const char* name : {"backup.rdb", "dump.rdb", "no-dump.txt", "dump.rdb.kept-20260101-120000.rdb"})
    put(name, dump);
  put("text.rdb", "no snapshot");
  EXPECT_EQ(found(), "./backup.rdb ./dump.rdb ");
  EXPECT_EQ(found("dump.rdb"), "./backup.rdb ");
}

TEST_F(UnloadedData, ADumpThatIsCutMayHaveHeldKeys) {
  put("cut.rdb", dump_of("PING").substr(0, 20));
  EXPECT_EQ(found(), "./cut.rdb ");
}

TEST_F(UnloadedData, AFileOfCommandsHasDataWithMoreThanSelect) {
  put("idle.aof", as_arrays("SELECT 0"));
  put("used.aof", as_arrays("SELECT 0\nSET a 1"));
  EXPECT_EQ(found(), "./used.aof ");
}

TEST_F(UnloadedData, AFolderIsNamedByItsManifestOnceItHasDataAndIsNotTheOneInUse) {
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(found(), "");
  ASSERT_EQ(say("SET a 1"), kOk);
  EXPECT_EQ(found(), "./appendonlydir/appendonly.aof.manifest ");
  settings_.appendonly = true;
  EXPECT_EQ(found(), "");
}

TEST_F(UnloadedData, FiveAreEnoughForTheLog) {
  for (int i = 0; i < 7; ++i) put(std::to_string(i) + ".aof", as_arrays("SET a 1"));
  EXPECT_EQ(find_unloaded_data(settings_, "").size(), 5U);
}

}  // namespace
}  // namespace skein::test_files
