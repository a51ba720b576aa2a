// The role that a node outside a cluster takes at its start, and a resignation that it finds there.
#include <chrono>
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class TakingARole : public DrivenNode {
 protected:
  static constexpr const char* kFenceFile = ".resigned-6379";

  [[nodiscard]] std::string primary() const { return "127.0.0.1 " + primary_.port(); }
  void start_resigned() {
    put(kFenceFile, replica_.port() + " 127.0.0.1\n");
    ASSERT_TRUE(start());
    ASSERT_FALSE(takes_writes());
  }
  bool takes_writes() { return say("SET probe 1") == kOk; }
  void update_write_fence(seconds later) {
    node_->turn.begin();
    node_->facts.now.mono += later;
    node_->role_changes.update_write_fence();
  }
};

TEST_F(TakingARole, TheConfiguredPrimaryIsFollowedOnlyOnceTheDataAreLoaded) {
  put("dump.rdb", dump_of("SET a 1"));
  ASSERT_TRUE(start({{"replicaof", primary()}}, [&] { EXPECT_FALSE(node_->replication.follows_primary()); }));
  EXPECT_EQ(next_request(primary_), "PING");
  EXPECT_EQ(info("role"), "slave");
  EXPECT_EQ(values("a"), "1");
}

TEST_F(TakingARole, AReplicaThatEndedInOrderAsksToGoOnWhereItsDumpStands) {
  const std::string dump = dump_of("SET a 1");
  ASSERT_TRUE(start({{"replicaof", primary()}}));
  copy_from_primary(dump);
  const std::string stream = as_arrays("SELECT 3\nSET b 2");
  primary_.send(stream);
  const auto end = static_cast<std::int64_t>(100 + stream.size());
  run_until([&] { return offset() == end; });
  ASSERT_TRUE(shut_down("SAVE"));
  primary_.hang_up();

  ASSERT_TRUE(start({{"replicaof", primary()}}));
  EXPECT_EQ(await_psync(), std::string("PSYNC ") + kPrimarysId + " " + std::to_string(end + 1));
  primary_.send("+CONTINUE\r\n" + as_arrays("SET c 3"));
  run_until([&] { return offset() > end; });
  EXPECT_EQ(say("SELECT 3\nEXISTS b c"), "+OK\r\n:2\r\n") << "the stream goes on in its database";
}

TEST_F(TakingARole, APrimaryThatStartsAgainLetsItsReplicasGoOnUnderANewId) {
  ASSERT_TRUE(start());
  Caller& replica = attach_replica(replica_);
  ASSERT_EQ(say("SET a 1"), kOk);
  const std::string id = info("master_replid");
  const std::int64_t end = offset();
  acknowledge(replica, end);
  run_ready();
  ASSERT_TRUE(shut_down("SAVE"));
  ASSERT_TRUE(start());
  EXPECT_NE(info("master_replid"), id);
  EXPECT_EQ(ask("PSYNC " + id + " " + std::to_string(end + 1)), "+CONTINUE\r\n");
}

TEST_F(TakingARole, AResignationRefusesWritesForThirtySecondsAndNoReads) {
  start_resigned();
  EXPECT_EQ(values("probe"), "-");
  const MonoTime until = node_->sentinels.write_fence().refuses_until().value();
  EXPECT_LE(until, read_boot_clock() + seconds{30});
  node_->facts.now.mono = until - milliseconds{1};
  node_->role_changes.update_write_fence();
  EXPECT_FALSE(takes_writes());
  node_->facts.now.mono = until;
  node_->role_changes.update_write_fence();
  EXPECT_TRUE(takes_writes());
  EXPECT_FALSE(fs::exists(kFenceFile));
}

TEST_F(TakingARole, AResignationEndsWhenTheHeirIsAReplicaAgainAndNotForAnyOther) {
  start_resigned();
  const HeldPort other;
  attach_replica(other);
  update_write_fence(seconds{0});
  EXPECT_FALSE(takes_writes());
  attach_replica(replica_);
  update_write_fence(seconds{0});
  EXPECT_TRUE(takes_writes());
}

TEST_F(TakingARole, AResignationEndsWhenTheNodeIsMadeAReplica) {
  start_resigned();
  follow_primary();
  update_write_fence(seconds{0});
  EXPECT_FALSE(fs::exists(kFenceFile));
  EXPECT_FALSE(has_logged("accepts writes again"));
}

TEST_F(TakingARole, AResignationDoesNotRunOutWhileTheNodeIsEnding) {
  put("dump.rdb", dump_of("SET a 1"));
  start_resigned();
  ASSERT_EQ(say("CONFIG SET shutdown-timeout 1000"), kOk);
  Caller& replica = connect();
  ASSERT_EQ(replica("REPLCONF capa eof"), kOk);
  replica("PSYNC ? -1");
  ASSERT_FALSE(shut_down());
  update_write_fence(seconds{31});
  EXPECT_TRUE(fs::exists(kFenceFile));
}

TEST_F(TakingARole, ANodeThatStartsAsAReplicaDropsItsResignation) {
  put(kFenceFile, "0 \n");
  ASSERT_TRUE(start({{"replicaof", primary()}}));
  EXPECT_FALSE(fs::exists(kFenceFile));
  EXPECT_FALSE(has_logged("It refuses writes"));
}

TEST_F(TakingARole, AResignationOfMinutesAgoCountsNoMore) {
  put(kFenceFile, "0 \n");
  fs::last_write_time(kFenceFile, fs::file_time_type::clock::now() - std::chrono::minutes{2});
  ASSERT_TRUE(start());
  EXPECT_TRUE(takes_writes());
  EXPECT_FALSE(fs::exists(kFenceFile));
}

TEST_F(TakingARole, TheResignationOfAnotherServerInTheFolderIsLeftAlone) {
  put(kFenceFile, "0 \n");
  ASSERT_TRUE(start({{"port", "0"}}));
  EXPECT_TRUE(takes_writes());
  EXPECT_TRUE(fs::exists(kFenceFile));
}

TEST_F(TakingARole, TheEndRenewsAResignationForTheNextStart) {
  start_resigned();
  fs::last_write_time(kFenceFile, fs::file_time_type::clock::now() - std::chrono::minutes{2});
  ASSERT_TRUE(shut_down());
  ASSERT_TRUE(start());
  EXPECT_FALSE(takes_writes());
}

}  // namespace
}  // namespace skein::test_files
