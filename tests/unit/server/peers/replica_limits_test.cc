// When a primary gives a replica up: for its silence, or for what it has not read.
#include <string>

#include <fmt/format.h>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class LimitsOfReplicas : public WiredTest {
 protected:
  void boot_with_limit(const std::string& limit, std::string_view backlog = "16kb") {
    boot({{"client-output-buffer-limit", "replica " + limit}, {"repl-backlog-size", backlog}});
  }
  // Of 50 KB.
  static std::string write_number(int i) { return fmt::format("SET key{} {}", i, std::string(50'000, 'v')); }
  void write(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(run(write_number(i)), "+OK");
  }
  static void expect_writes(Wire& replica, int count) {
    ASSERT_EQ(replica.next(), "SELECT 0");
    for (int i = 0; i < count; ++i) ASSERT_TRUE(replica.next() == write_number(i)) << i;
  }
};

TEST_F(LimitsOfReplicas, ASilentReplicaIsCutAfterReplTimeout) {
  boot({{"repl-timeout", "200"}});
  Wire& replica = online_replica();
  pass(seconds{100});
  EXPECT_TRUE(replica.is_quiet());
  pass(seconds{105});
  EXPECT_TRUE(replica.ends());
  EXPECT_TRUE(has_logged("Disconnecting timedout replica (streaming sync): 127.0.0.1:7001"));
}

TEST_F(LimitsOfReplicas, APrimaryThatStoodStillListensForAMomentBeforeItJudges) {
  boot();
  Wire& replica = online_replica();
  leap(seconds{1000});
  pass(seconds{1});
  EXPECT_TRUE(replica.is_quiet());
  pass(seconds{1});
  EXPECT_TRUE(replica.ends());
}

// The old protocol has no acknowledgements.
TEST_F(LimitsOfReplicas, AReplicaThatCameBySyncMayBeSilent) {
  boot({{"repl-timeout", "1"}});
  Wire& replica = client();
  replica.send("SYNC");
  read_snapshot(replica);
  pass(seconds{10});
  EXPECT_TRUE(replica.is_quiet());
}

TEST_F(LimitsOfReplicas, ASlowReplicaWithinItsLimitGetsEverythingInOrder) {
  boot_with_limit("2mb 0 0");
  Wire& replica = online_replica();
  write(12);
  EXPECT_GT(figure("mem_clients_slaves"), 300'000);
  expect_writes(replica, 12);
  EXPECT_TRUE(replica.is_quiet());
}

TEST_F(LimitsOfReplicas, TheHardLimitCutsTheReplicaThatDoesNotReadAndNoOther) {
  boot_with_limit("200kb 0 0");
  Wire& deaf = online_replica("7001");
  Wire& reading = online_replica("7002");
  for (int i = 0; i < 12; ++i) {
    ASSERT_EQ(run(write_number(i)), "+OK");
    reading.next(i == 0 ? 2 : 1);
  }
  EXPECT_TRUE(deaf.ends());
  EXPECT_EQ(info("connected_slaves"), "1");
  EXPECT_THAT(info("slave0"), HasSubstr("port=7002"));
  EXPECT_EQ(node_->actions->info_facts().client_output_buffer_limit_disconnections, 1U);
}

TEST_F(LimitsOfReplicas, AReplicaIsNotCutForWhatTheBacklogHoldsAnyway) {
  boot_with_limit("100kb 0 0", "2mb");
  Wire& replica = online_replica();
  write(12);
  expect_writes(replica, 12);
}

TEST_F(LimitsOfReplicas, TheSoftLimitCutsOnlyWhenItsTimeIsOver) {
  boot_with_limit("0 100kb 1000");
  Wire& replica = online_replica();
  write(12);
  EXPECT_EQ(info("connected_slaves"), "1");
  for (Session* session : node_->sessions.all()) {
    if (session->is_replica()) session->above_soft_limit -= seconds{1001};
  }
  pass(seconds{1});
  EXPECT_EQ(info("connected_slaves"), "0");
  EXPECT_TRUE(replica.ends());
}

// Cut, it would only come back for another full sync.
TEST_F(LimitsOfReplicas, WritesBeyondTheLimitDuringAFullSyncWaitInAFile) {
  boot_with_limit("100kb 0 0");
  Wire& replica = copying_replica();
  write(12);
  EXPECT_LT(figure("mem_total_replication_buffers"), 200'000);
  EXPECT_TRUE(has_logged("buffering its stream on disk"));
  acknowledge(replica, 0);
  expect_writes(replica, 12);
  ASSERT_EQ(run("SET last 1"), "+OK");
  EXPECT_EQ(replica.next(), "SET last 1");
}

TEST_F(LimitsOfReplicas, SixteenTimesTheLimitEndsAFullSyncAndTheNextOneHasToWait) {
  boot_with_limit("32kb 0 0");
  Wire& replica = copying_replica();
  write(10);
  EXPECT_EQ(info("connected_slaves"), "1");
  write(1);
  EXPECT_TRUE(replica.ends());
  ask_to_sync();
  run_ready();
  EXPECT_TRUE(has_logged("seconds for its full sync, because it could not keep up with writes"));
  EXPECT_EQ(code_of(ask_to_sync("? -1", "7002").line()), "+FULLRESYNC");
}

}  // namespace
}  // namespace skein
