// A primary's answers to replicas that come back: who may go on, and from where.
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class ServingBacklog : public WiredTest {
 protected:
  // The backlog stays when its first replica has gone.
  void boot_with_backlog(Directives directives = {}) {
    boot(directives);
    lose(online_replica());
  }
  // The replica has all before `at`.
  Wire& come_back(std::int64_t at) { return ask_to_sync(place(replid(), at + 1)); }
  void write_kilobytes(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(run("SET a " + std::string(1000, 'v')), "+OK");
  }
};

TEST_F(ServingBacklog, WithoutAReplicaNothingIsKeptOrCounted) {
  boot();
  ASSERT_EQ(run("SET a 1"), "+OK");
  EXPECT_EQ(info("repl_backlog_active"), "0");
  EXPECT_EQ(info("master_repl_offset"), "0");
  EXPECT_EQ(code_of(come_back(0).line()), "+FULLRESYNC");
  EXPECT_EQ(info("repl_backlog_active"), "1");
}

TEST_F(ServingBacklog, AReplicaThatComesBackGetsWhatItMissedAndNothingTwice) {
  boot_with_backlog();
  ASSERT_EQ(run("SET seen 1"), "+OK");
  const std::int64_t seen = offset();
  ASSERT_EQ(run("SET missed 2"), "+OK");
  Wire& replica = come_back(seen);
  EXPECT_EQ(replica.line(), "+CONTINUE " + replid());
  EXPECT_EQ(replica.next(), "SET missed 2");
  EXPECT_TRUE(replica.is_quiet());
  ASSERT_EQ(run("SET new 3"), "+OK");
  EXPECT_EQ(replica.next(), "SET new 3");
  EXPECT_EQ(info("sync_partial_ok"), "1");
  EXPECT_EQ(info("sync_full"), "1");
}

TEST_F(ServingBacklog, AReplicaThatGoesOnIsOnlineAtTheOffsetItNamed) {
  boot_with_backlog();
  ASSERT_EQ(run("SET a 1"), "+OK");
  come_back(23).line();
  EXPECT_THAT(info("slave0"), StartsWith("ip=127.0.0.1,port=7001,state=online,offset=23,"));
}

TEST_F(ServingBacklog, AReplicaFromBeforePsync2IsToldNoId) {
  boot_with_backlog();
  EXPECT_EQ(client().call("PSYNC " + place(replid(), 1)), "+CONTINUE");
}

TEST_F(ServingBacklog, AnotherHistoryMeansAFullSyncAndCountsAsARefusal) {
  boot_with_backlog();
  EXPECT_EQ(info("sync_partial_err"), "0");
  EXPECT_EQ(code_of(ask_to_sync(place(kTheirId, 1)).line()), "+FULLRESYNC");
  EXPECT_EQ(info("sync_partial_err"), "1");
  EXPECT_TRUE(has_logged("Replication ID mismatch (Replica asked for '" + kTheirId));
}

TEST_F(ServingBacklog, AnOffsetThatWasNeverWrittenMeansAFullSyncAndAWarning) {
  boot_with_backlog();
  EXPECT_EQ(code_of(come_back(offset() + 1).line()), "+FULLRESYNC");
  EXPECT_TRUE(has_logged("tried to PSYNC with an offset that is greater than the master replication offset"));
}

TEST_F(ServingBacklog, ReachesBackToTheFirstByteThatInfoNamesAndNoFurther) {
  boot_with_backlog({{"repl-backlog-size", "16kb"}});
  write_kilobytes(80);
  const std::int64_t first = figure("repl_backlog_first_byte_offset");
  const std::int64_t length = figure("repl_backlog_histlen");
  EXPECT_GT(first, 1);
  EXPECT_GE(length, 16 * 1024);
  EXPECT_EQ(first + length - 1, offset());
  EXPECT_EQ(code_of(come_back(first - 1).line()), "+CONTINUE");
  EXPECT_EQ(code_of(come_back(0).line()), "+FULLRESYNC");
}

TEST_F(ServingBacklog, ShrinksAtOnceWithItsSetting) {
  boot_with_backlog();
  write_kilobytes(80);
  EXPECT_EQ(figure("repl_backlog_histlen"), offset());
  ASSERT_EQ(run("CONFIG SET repl-backlog-size 16kb"), "+OK");
  EXPECT_LT(figure("repl_backlog_histlen"), 50'000);
}

// Writes are not counted from then on: under the old id a replica would go on and lack them.
TEST_F(ServingBacklog, EndsWithItsHistoryAfterItsTimeWithoutReplicas) {
  boot_with_backlog({{"repl-backlog-ttl", "1000"}});
  const std::string id = replid();
  leap(seconds{500});
  EXPECT_EQ(info("repl_backlog_active"), "1");
  leap(seconds{501});
  EXPECT_EQ(info("repl_backlog_active"), "0");
  EXPECT_NE(replid(), id);
  EXPECT_EQ(code_of(ask_to_sync(place(id, 1)).line()), "+FULLRESYNC");
}

TEST_F(ServingBacklog, StaysForEverWithATimeOfZero) {
  boot_with_backlog({{"repl-backlog-ttl", "0"}});
  leap(seconds{1'000'000});
  EXPECT_EQ(code_of(come_back(0).line()), "+CONTINUE");
}

TEST_F(ServingBacklog, AfterARestartAReplicaGoesOnFromWhereTheDumpStood) {
  boot_with_backlog();
  ASSERT_EQ(run("SET a 1; SAVE"), "+OK; +OK");
  const std::string id = replid();
  const std::int64_t saved = offset();
  boot();
  EXPECT_NE(replid(), id);
  EXPECT_EQ(ask_to_sync(place(id, saved + 1)).line(), "+CONTINUE " + replid());
}

TEST_F(ServingBacklog, AfterARestartAReplicaThatSawMoreThanTheDumpStartsOver) {
  boot_with_backlog();
  ASSERT_EQ(run("SET a 1; SAVE; SET lost 1"), "+OK; +OK; +OK");
  const std::string seen = place(replid(), offset() + 1);
  boot();
  write_kilobytes(1);
  EXPECT_EQ(code_of(ask_to_sync(seen).line()), "+FULLRESYNC");
  EXPECT_TRUE(has_logged("Requested offset for second ID was"));
}

}  // namespace
}  // namespace skein
