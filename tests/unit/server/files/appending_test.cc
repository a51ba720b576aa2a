// Writes on their way into the append-only file: by each policy, on a full disk, and beside a slow one.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <sstream>
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class Appending : public DrivenNode {
 protected:
  Result<void> start_syncing(const char* policy) {
    return start({{"appendonly", "yes"}, {"appendfsync", policy}});
  }
  // The first increment without the lines between its commands.
  static std::string commands() {
    std::istringstream lines(read_file(kFirstIncrement));
    std::string all;
    for (std::string line; std::getline(lines, line);) {
      if (!line.starts_with('#')) all += line + '\n';
    }
    return all;
  }
  static bool ends_with_record() {
    const std::string bytes = read_file(kFirstIncrement);
    return bytes.substr(bytes.rfind('\n', bytes.size() - 2) + 1).starts_with("#SKEIN:");
  }
  bool is_syncing() { return node_->append_only.aof_status().syncing; }
  void await_trouble(bool is_there) {
    run_until([&] { return node_->append_only.write_error().empty() != is_there; });
  }
};

TEST_F(Appending, UnderEachPolicyAnAcknowledgedWriteOutlivesAKill) {
  int writes = 0;
  for (const char* policy : {"no", "everysec", "always"}) {
    ASSERT_TRUE(start_syncing(policy));
    EXPECT_EQ(say("INCR n"), ":" + std::to_string(++writes) + "\r\n");
  }
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("n"), "3");
}

TEST_F(Appending, TheFileGetsChangesAndNeitherReadsNorFailuresNorMessages) {
  ASSERT_TRUE(start_appending());
  attach_replica(replica_);
  say("SET a x\nGET a\nINCR a\nDEL none\nPUBLISH news hello\nSELECT 1\nSET b 2");
  EXPECT_EQ(commands(), as_arrays("SELECT 0\nSET a x\nSELECT 1\nSET b 2"));
  EXPECT_EQ(info("aof_current_size"),
            std::to_string(fs::file_size(kFirstBase) + fs::file_size(kFirstIncrement)));
}

TEST_F(Appending, TimestampsStandInFrontOfWritesWhereTheyAreWanted) {
  ASSERT_TRUE(start_appending());
  ASSERT_EQ(say("SET a 1"), kOk);
  EXPECT_FALSE(holds(read_file(kFirstIncrement), "#TS:"));
  const std::uintmax_t size = fs::file_size(kFirstIncrement);
  const std::int64_t before = read_wall_clock().value / 1000;
  ASSERT_EQ(say("CONFIG SET aof-timestamp-enabled yes\nSET b 2"), "+OK\r\n+OK\r\n");
  const std::string added = read_file(kFirstIncrement).substr(size);
  ASSERT_EQ(added.substr(0, 4), "#TS:");
  EXPECT_GE(std::stoll(added.substr(4)), before);
  EXPECT_LE(std::stoll(added.substr(4)), read_wall_clock().value / 1000);
  EXPECT_EQ(added.substr(added.find('\n') + 1), as_arrays("SET b 2"));
}

TEST_F(Appending, EverysecSealsAndSyncsOnceASecondHasPassedAndThenRests) {
  ASSERT_TRUE(start_syncing("everysec"));
  ASSERT_EQ(say("SET a 1"), kOk);
  ASSERT_FALSE(ends_with_record());
  tick_files(seconds{1});
  EXPECT_TRUE(ends_with_record());
  EXPECT_TRUE(is_syncing());
  await_files();
  tick_files(seconds{2});
  EXPECT_FALSE(is_syncing());
}

TEST_F(Appending, NoSealsAndLeavesSyncingToTheSystem) {
  ASSERT_TRUE(start_syncing("no"));
  ASSERT_EQ(say("SET a 1"), kOk);
  tick_files(seconds{1});
  EXPECT_TRUE(ends_with_record());
  EXPECT_FALSE(is_syncing());
}

TEST_F(Appending, SyncsCanBeLeftOutWhileAChildWrites) {
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"no-appendfsync-on-rewrite", "yes"}}));
  stall_snapshots();
  ASSERT_EQ(say("SET a 1\nBGSAVE"), "+OK\r\n+Background saving started\r\n");
  tick_files(seconds{1});
  EXPECT_FALSE(is_syncing());
  node_->snapshots.cancel();
  tick_files(seconds{1});
  EXPECT_TRUE(is_syncing());
}

TEST_F(Appending, OnAFullDiskWritesAreRefusedAndReadsServedUntilThereIsRoom) {
  ASSERT_TRUE(start_appending());
  fill_disk();
  Caller& writer = connect();
  writer.send("SET a 1");
  await_trouble(true);
  EXPECT_EQ(say("SET b 2"), "-MISCONF Errors writing to the AOF file: File too large\r\n");
  EXPECT_EQ(values("a b"), "1 -");
  EXPECT_EQ(info("aof_last_write_status"), "err");
  EXPECT_EQ(info("aof_unwritten_acknowledged_bytes"), "0");
  tick_files(seconds{1});
  EXPECT_EQ(info("aof_last_write_status"), "err");
  EXPECT_EQ(writer.take(), "");

  size_limit_.reset();
  tick_files(seconds{3});
  EXPECT_EQ(writer.await(), kOk);
  EXPECT_EQ(say("SET c 3"), kOk);
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b c"), "1 - 3");
}

TEST_F(Appending, UnderAlwaysAWriteThatTheDiskRefusesIsShownToNobodyUntilItIsWritten) {
  ASSERT_TRUE(start_syncing("always"));
  ASSERT_EQ(say("SET old 1"), kOk);
  fill_disk();
  Caller& writer = connect();
  writer.send("SET new 2");
  await_trouble(true);
  EXPECT_EQ(writer.take(), "");
  EXPECT_TRUE(holds(ask("GET new"), "-MISCONF"));
  EXPECT_EQ(ask("GET old"), "$1\r\n1\r\n");
  size_limit_.reset();
  tick_files(seconds{1});
  EXPECT_EQ(writer.await(), kOk);
  EXPECT_EQ(values("new"), "2");
}

TEST_F(Appending, UnderAlwaysAWriterThatHasWaitedTooLongIsLetGoUnanswered) {
  ASSERT_TRUE(start_syncing("always"));
  fill_disk();
  Caller& writer = connect();
  writer.send("SET a 1");
  await_trouble(true);
  tick_files(seconds{600});
  EXPECT_EQ(writer.await(), "");
  EXPECT_TRUE(writer.is_closed());
}

TEST_F(Appending, AWeakerPolicyDoesNotAcknowledgeAFailedWrite) {
  ASSERT_TRUE(start_syncing("always"));
  fill_disk();
  Caller& writer = connect();
  writer.send("SET a 1");
  await_trouble(true);
  ASSERT_EQ(say("CONFIG SET appendfsync everysec"), kOk);
  EXPECT_EQ(writer.take(), "");
  size_limit_.reset();
  tick_files(seconds{3});
  EXPECT_EQ(writer.await(), kOk);
}

TEST_F(Appending, SwitchingTheFileOffEndsTheRefusalOfWrites) {
  ASSERT_TRUE(start_appending());
  fill_disk();
  connect().send("SET a 1");
  await_trouble(true);
  EXPECT_EQ(say("CONFIG SET appendonly no\nSET b 2"), "+OK\r\n+OK\r\n");
  EXPECT_EQ(info("aof_last_write_status"), "ok");
}

TEST_F(Appending, SwitchingTheFileOffAnswersWritersThatWaitForIt) {
  ASSERT_TRUE(start_syncing("always"));
  fill_disk();
  Caller& writer = connect();
  writer.send("SET a 1");
  await_trouble(true);
  ASSERT_EQ(say("CONFIG SET appendonly no"), kOk);
  EXPECT_EQ(writer.take(), kOk);
}

TEST_F(Appending, ARewriteLeadsOutOfAnIncrementThatTakesNoMore) {
  ASSERT_TRUE(start_appending());
  fill_disk();
  Caller& writer = connect();
  writer.send("INCR n");
  await_trouble(true);
  ASSERT_EQ(say("BGREWRITEAOF"), "+Background append only file rewriting started\r\n");
  await_files();
  EXPECT_EQ(writer.await(), ":1\r\n");
  EXPECT_EQ(say("INCR n"), ":2\r\n");
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(say("GET n\nSTRLEN ballast"), "$1\r\n2\r\n:60000\r\n");
}

TEST_F(Appending, AFolderThatIsRemovedIsNoticedAndWrittenAnewWithAllData) {
  ASSERT_TRUE(start_appending());
  ASSERT_EQ(say("SET a 1"), kOk);
  fs::remove_all("appendonlydir");
  tick_files();
  EXPECT_TRUE(has_logged("Error writing to the AOF file: the file has been removed."));
  await_files();
  EXPECT_EQ(say("SET b 2"), kOk);
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "1 2");
}

// A named pipe in the place of the next increment keeps the thread that opens it, and is no file after that.
class AppendingBesideAStuckDisk : public Appending {
 protected:
  ~AppendingBesideAStuckDisk() override {
    let_disk_answer();
    stop();
    if (reader_ >= 0) ::close(reader_);
  }

  void start_stuck(const char* policy) {
    ASSERT_TRUE(start_syncing(policy));
    ASSERT_EQ(say("SET old 1"), kOk);
    ASSERT_EQ(::mkfifo(kSecondIncrement, 0600), 0);
    ASSERT_EQ(say("BGREWRITEAOF"), "+Background append only file rewriting started\r\n");
  }
  void let_disk_answer() {
    if (reader_ < 0) reader_ = ::open(kSecondIncrement, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  }

  int reader_ = -1;
};

TEST_F(AppendingBesideAStuckDisk, UnderEverysecRepliesLeaveAndTheFileCatchesUpLater) {
  start_stuck("everysec");
  EXPECT_EQ(say("SET new 2"), kOk);
  EXPECT_EQ(info("aof_slow_syncs"), "1");
  EXPECT_EQ(info("aof_unwritten_acknowledged_bytes"), std::to_string(as_arrays("SET new 2").size()));
  EXPECT_EQ(commands(), as_arrays("SELECT 0\nSET old 1"));
  let_disk_answer();
  await_files();
  EXPECT_EQ(info("aof_unwritten_acknowledged_bytes"), "0");
  EXPECT_EQ(commands(), as_arrays("SELECT 0\nSET old 1\nSET new 2"));
}

TEST_F(AppendingBesideAStuckDisk, UnderAlwaysOnlyRepliesThatTellOfTheChangeWait) {
  start_stuck("always");
  Caller& writer = connect();
  Caller& reader = connect();
  EXPECT_EQ(writer("SET new 2"), "");
  EXPECT_EQ(reader("GET new"), "");
  EXPECT_EQ(ask("GET old"), "$1\r\n1\r\n");
  let_disk_answer();
  EXPECT_EQ(writer.await(), kOk);
  EXPECT_EQ(reader.await(), "$1\r\n2\r\n");
  EXPECT_EQ(commands(), as_arrays("SELECT 0\nSET old 1\nSET new 2"));
}

TEST_F(AppendingBesideAStuckDisk, ASwitchThatFailsBehindTheChildsEndLeavesNoBase) {
  start_stuck("everysec");
  run_until([&] { return !node_->snapshots.is_running(); });
  let_disk_answer();
  await_files();
  ASSERT_TRUE(has_logged("Can't write the AOF"));
  EXPECT_EQ(names_in("appendonlydir", "temp-"), "");
}

}  // namespace
}  // namespace skein::test_files
