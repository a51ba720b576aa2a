// How a replica takes its primary's data set, and what is left of its own when that fails.
#include <filesystem>
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class TakingADataSet : public WiredTest {
 protected:
  // A node with the key "ours" that has asked for a synchronization.
  Wire& begin_with(Directives directives = {}) {
    boot(directives);
    EXPECT_EQ(run("SET ours 1"), "+OK");
    return be_asked_to_sync();
  }
  // Sends all but the last byte, which is a zero of the checksum.
  void send_nearly_all(Wire& link, const std::string& id = kTheirId) {
    const std::string sync = full_sync_of(dump_, id);
    link.write(sync.substr(0, sync.size() - 1));
    wait_for([&] { return info("master_sync_left_bytes") == "1"; });
  }
  static void send_the_rest(Wire& link) {
    link.write(std::string(1, '\0'));
    EXPECT_EQ(link.next(), "REPLCONF ACK 1000");
  }
  std::string dumps() {
    std::string names;
    for (const auto& file : std::filesystem::directory_iterator(folder_)) {
      if (file.path().extension() == ".rdb") names += file.path().filename();
    }
    return names;
  }

  const std::string dump_ = dump_of("theirs", "1");
};

TEST_F(TakingADataSet, ReplacesTheDataTheHistoryAndTheDump) {
  Wire& link = begin_with();
  link.write(full_sync_of(dump_));
  EXPECT_EQ(link.next(), "REPLCONF ACK 1000");
  EXPECT_EQ(run("MGET ours theirs"), "(nil) 1");
  EXPECT_EQ(info("master_link_status"), "up");
  EXPECT_EQ(info("master_replid"), kTheirId);
  EXPECT_EQ(info("master_replid2"), std::string(40, '0'));
  EXPECT_EQ(info("slave_repl_offset"), "1000");
  EXPECT_EQ(read_file("dump.rdb"), dump_);
}

TEST_F(TakingADataSet, AStreamedOneEndsAtItsMarkWhereverThatIsTorn) {
  Wire& link = begin_with();
  const std::string mark(40, 'e');
  link.write("+FULLRESYNC " + place(kTheirId, 1000) + "\r\n\n\n$EOF:" + mark + "\r\n" + dump_ +
             mark.substr(0, 17));
  EXPECT_TRUE(link.is_quiet());
  link.write(mark.substr(17));
  EXPECT_EQ(link.next(), "REPLCONF ACK 1000");
  EXPECT_EQ(read_file("dump.rdb"), dump_);
}

TEST_F(TakingADataSet, CommandsThatComeWithItsLastBytesRunOnTheNewData) {
  Wire& link = begin_with();
  link.write(full_sync_of(dump_) + Wire::encode("INCR theirs"));
  wait_for([&] { return offset() == kTheirOffset + size_of("INCR theirs"); });
  EXPECT_EQ(run("GET theirs"), "2");
}

TEST_F(TakingADataSet, TheOldDataAreServedAndInfoShowsHowFarItIs) {
  send_nearly_all(begin_with());
  EXPECT_EQ(run("MGET ours theirs"), "1 (nil)");
  EXPECT_EQ(info("master_link_status"), "down");
  EXPECT_EQ(info("master_sync_in_progress"), "1");
  EXPECT_EQ(figure("master_sync_total_bytes"), std::ssize(dump_));
  EXPECT_EQ(figure("master_sync_read_bytes"), std::ssize(dump_) - 1);
}

TEST_F(TakingADataSet, OneThatBreaksOffLeavesTheOldDataAndNoFile) {
  Wire& link = begin_with();
  const std::string own = replid();
  send_nearly_all(link);
  EXPECT_THAT(dumps(), StartsWith("temp-"));
  link.hang_up();
  wait_for([&] { return info("master_sync_in_progress") == "0"; });
  EXPECT_EQ(run("MGET ours theirs"), "1 (nil)");
  EXPECT_EQ(dumps(), "");
  EXPECT_EQ(greet_again().next(), "PSYNC " + place(own, 1));
}

TEST_F(TakingADataSet, AWrongChecksumIsSeenBeforeAnyOldKeyIsTouched) {
  for (const char* load : {"disabled", "swapdb", "on-empty-db"}) {
    SCOPED_TRACE(load);
    Wire& link = begin_with({{"repl-diskless-load", load}});
    send_nearly_all(link);
    link.write("x");
    EXPECT_TRUE(link.ends());
    EXPECT_EQ(run("MGET ours theirs"), "1 (nil)");
    EXPECT_EQ(info("master_sync_failures"), "1");
    EXPECT_THAT(info("master_sync_last_failure"), StartsWith("the data set is damaged"));
    EXPECT_EQ(dumps(), "");
    stop();
    // A link that has lived for a second was made again at once.
    for (int call = 0; (call = primary_port_.take_call()) >= 0;) ::close(call);
  }
}

TEST_F(TakingADataSet, ReplicaofNoOneInTheMiddleKeepsTheOldData) {
  Wire& link = begin_with();
  send_nearly_all(link);
  EXPECT_EQ(run("REPLICAOF NO ONE; MGET ours theirs; SET a 1"), "+OK; 1 (nil); +OK");
  EXPECT_TRUE(link.ends());
  EXPECT_EQ(dumps(), "");
}

TEST_F(TakingADataSet, SwapdbLoadsWithoutAFileAndServesNobodyDataOfAnotherHistory) {
  Wire& link = begin_with({{"repl-diskless-load", "swapdb"}});
  send_nearly_all(link);
  EXPECT_EQ(code_of(run("GET ours")), "-LOADING");
  send_the_rest(link);
  EXPECT_EQ(run("MGET ours theirs"), "(nil) 1");
  EXPECT_EQ(dumps(), "");
}

TEST_F(TakingADataSet, SwapdbServesTheOldDataMeanwhileWhereTheHistoryIsTheSame) {
  Wire& link = begin_with({{"repl-diskless-load", "swapdb"}});
  send_nearly_all(link, replid());
  EXPECT_EQ(run("MGET ours theirs"), "1 (nil)");
  EXPECT_EQ(info("async_loading"), "1");
  send_the_rest(link);
  EXPECT_EQ(run("MGET ours theirs"), "(nil) 1");
}

TEST_F(TakingADataSet, HalfOfOneThatWasLoadedIntoAnEmptyNodeIsDropped) {
  boot({{"repl-diskless-load", "on-empty-db"}});
  Wire& link = be_asked_to_sync();
  send_nearly_all(link);
  link.hang_up();
  wait_for([&] { return info("loading") == "0"; });
  EXPECT_EQ(run("DBSIZE"), ":0");
}

TEST_F(TakingADataSet, TheFileGoesAfterwardsWhereNobodyWantsOne) {
  Wire& link = begin_with({{"rdb-del-sync-files", "yes"}});
  send_nearly_all(link);
  send_the_rest(link);
  EXPECT_EQ(run("GET theirs"), "1");
  EXPECT_EQ(dumps(), "");
}

TEST_F(TakingADataSet, ATransactionThatWatchedAnOldKeyFails) {
  Wire& link = begin_with({{"repl-diskless-load", "swapdb"}});
  ASSERT_EQ(run("WATCH ours"), "+OK");
  send_nearly_all(link);
  send_the_rest(link);
  EXPECT_EQ(run("MULTI; GET ours; EXEC"), "+OK; +QUEUED; (nil)");
}

TEST_F(TakingADataSet, ClientsThatCacheAreToldToForgetEverything) {
  Wire& link = begin_with({{"repl-diskless-load", "swapdb"}});
  Wire& cache = client();
  const std::string id = cache.call("CLIENT ID").substr(1);
  cache.call("SUBSCRIBE __redis__:invalidate");
  ASSERT_EQ(run("CLIENT TRACKING ON REDIRECT " + id + "; GET ours"), "+OK; 1");
  link.write(full_sync_of(dump_));
  EXPECT_EQ(cache.next(), "message __redis__:invalidate (nil)");
}

TEST_F(TakingADataSet, AKeyThatHasExpiredIsKeptForThePrimaryToRemove) {
  using namespace std::string_literals;
  Wire& link = begin_with();
  std::string dump = dump_;
  dump.insert(11, "\xfc\x01\0\0\0\0\0\0\0"s);  // expired in 1970
  link.write(full_sync_of(dump));
  link.next();
  EXPECT_EQ(run("GET theirs; DBSIZE"), "(nil); :1");
}

TEST_F(TakingADataSet, TheAppendOnlyFileHasTheNewDataAfterARestart) {
  Wire& link = begin_with({{"appendonly", "yes"}});
  link.write(full_sync_of(dump_));
  link.next();
  feed(link, "SET later 2");
  node_->cron.start();
  wait_for([&] { return info("aof_rewrite_in_progress") == "0" && info("aof_rewrite_scheduled") == "0"; });
  ask("SHUTDOWN");
  ASSERT_TRUE(has_ended());
  boot({{"appendonly", "yes"}});
  EXPECT_EQ(run("MGET ours theirs later"), "(nil) 1 2");
}

}  // namespace
}  // namespace skein
