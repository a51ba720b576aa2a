// The cron, running by its own timer, and handlers' requests of the process.
#include <filesystem>
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class RunningCron : public WiredTest {
 protected:
  // The first round comes after a tenth of a second, whatever `hz` is.
  void start_cron() {
    ASSERT_EQ(run("CONFIG SET hz 500"), "+OK");
    node_->cron.start();
  }
  // Each round begins a turn, and nothing else does while no client speaks.
  void await_rounds(int count) {
    for (int i = 0; i < count; ++i) {
      const MonoTime last = node_->facts.now.mono;
      wait_for([&] { return node_->facts.now.mono != last; });
    }
  }
};

TEST_F(RunningCron, TakesOnANewHzWithItsNextRound) {
  boot();
  EXPECT_EQ(info("hz"), "10");
  start_cron();
  EXPECT_TRUE(wait_for([&] { return info("hz") == "500"; }));
}

TEST_F(RunningCron, RemovesAnExpiredKeyAndTellsReplicasWithoutAnyClient) {
  boot();
  ASSERT_EQ(run("SET a 1 PX 1"), "+OK");
  Wire& replica = online_replica();
  start_cron();
  EXPECT_EQ(replica.next(2), "SELECT 0; DEL a");
  EXPECT_EQ(node_->keyspace.total_keys(), 0U);
}

TEST_F(RunningCron, DoesNothingWhileDebugPausesIt) {
  boot();
  ASSERT_EQ(run("DEBUG PAUSE-CRON 1; SET a 1 PX 1"), "+OK; +OK");
  start_cron();
  await_rounds(2);
  EXPECT_EQ(node_->keyspace.total_keys(), 1U);
  ASSERT_EQ(run("DEBUG PAUSE-CRON 0"), "+OK");
  EXPECT_TRUE(wait_for([&] { return node_->keyspace.total_keys() == 0; }));
}

TEST_F(RunningCron, ClosesAClientThatHasBeenIdleForTooLong) {
  boot({{"timeout", "1000"}});
  Wire& idle = client();
  ASSERT_EQ(idle.call("PING"), "+PONG");
  for (Session* session : node_->sessions.all()) session->last_active -= seconds{2000};
  start_cron();
  EXPECT_TRUE(idle.ends());
  EXPECT_EQ(run("PING"), "+PONG");
}

TEST_F(RunningCron, StartsTheSnapshotThatAReplicaWaitsFor) {
  boot();
  ASSERT_EQ(run("CONFIG SET repl-diskless-sync-delay 1000"), "+OK");
  Wire& replica = ask_to_sync();
  ASSERT_TRUE(replica.is_quiet());
  ASSERT_EQ(run("CONFIG SET repl-diskless-sync-delay 0"), "+OK");
  start_cron();
  EXPECT_EQ(code_of(replica.line()), "+FULLRESYNC");
}

TEST_F(RunningCron, EndsAResignationWhoseTimeIsOver) {
  boot();
  node_->sentinels.write_fence().arm({}, {});
  boot();
  ASSERT_EQ(code_of(run("SET a 1")), "-READONLY");
  node_->sentinels.write_fence().take_effect(read_boot_clock() - WriteFence::kRefusesFor);
  start_cron();
  EXPECT_TRUE(wait_for([&] { return run("SET a 1") == "+OK"; }));
  boot();
  EXPECT_EQ(run("SET a 1"), "+OK");
}

TEST_F(RunningCron, StartsTheSaveThatATransactionHasScheduled) {
  boot();
  ASSERT_EQ(run("MULTI; BGSAVE; EXEC"), "+OK; +QUEUED; +Background saving scheduled");
  start_cron();
  EXPECT_TRUE(wait_for([&] { return std::filesystem::exists("dump.rdb"); }));
}

TEST_F(RunningCron, StartsASaveThatWasScheduledBehindARewrite) {
  boot();
  ASSERT_THAT(run("BGREWRITEAOF; BGSAVE SCHEDULE"), HasSubstr("; +Background saving scheduled"));
  start_cron();
  EXPECT_TRUE(wait_for([&] { return std::filesystem::exists("dump.rdb"); }));
}

TEST_F(RunningCron, EndsAShutdownWhoseLastReplicaHasGone) {
  boot({{"shutdown-timeout", "1000"}});
  Wire& replica = online_replica();
  ASSERT_EQ(run("SET a 1"), "+OK");
  start_cron();
  waiting_client("SHUTDOWN");
  replica.hang_up();
  EXPECT_TRUE(wait_for([&] { return has_ended(); }));
}

using AskingTheProcess = WiredTest;

TEST_F(AskingTheProcess, DebugSleepReturnsNoSoonerThanItWasTold) {
  boot();
  const MonoTime before = read_boot_clock();
  EXPECT_EQ(run("DEBUG SLEEP 0.02"), "+OK");
  EXPECT_GE(read_boot_clock() - before, milliseconds{20});
}

TEST_F(AskingTheProcess, HandlersLogAtTheLevelTheyName) {
  boot({{"loglevel", "warning"}});
  node_->actions->log_notice("a notice");
  node_->actions->log_warning("a warning");
  node_->actions->log_outsider("a cause", "of an outsider");
  EXPECT_FALSE(has_logged("a notice"));
  EXPECT_TRUE(has_logged("# a warning"));
  EXPECT_TRUE(has_logged("# of an outsider"));
}

TEST_F(AskingTheProcess, AHelloThatASentinelPublishesMakesItKnown) {
  boot();
  const std::string sentinel = "127.0.0.1," + primary_port_.text() + "," + std::string(40, 'c');
  ASSERT_EQ(run("PUBLISH __sentinel__:hello " + sentinel + ",0,shard,127.0.0.1,7001,0"), ":0");
  const auto known = node_->sentinels.watchers().recent(node_->facts.now.mono);
  ASSERT_EQ(known.size(), 1U);
  EXPECT_EQ(known[0].port, primary_port_.number());
  EXPECT_EQ(known[0].shard, "shard");
}

}  // namespace
}  // namespace skein
