// What the doctor is told of a node in each state that keeps clients from being served.
#include <filesystem>
#include <string>

#include <skein/base/memory.h>
#include <skein/doctor/condition.h>

#include "peers/cluster_fixture.h"

namespace skein {
namespace {

class ConditionOfNode : public MemberTest {
 protected:
  NodeCondition condition() {
    node_->turn.begin();
    return node_->actions->condition();
  }
};

TEST_F(ConditionOfNode, ANodeThatIsWellHasNoFinding) {
  boot({{"port", ours_.port.text()}});
  const NodeCondition well = condition();
  EXPECT_EQ(well.port, ours_.port.number());
  EXPECT_TRUE(std::filesystem::equivalent(well.folder, folder_));
  EXPECT_FALSE(well.is_replica);
  EXPECT_FALSE(well.in_cluster);
  EXPECT_TRUE(examine(well).empty()) << format_report(well);
}

TEST_F(ConditionOfNode, AShortageOfMemoryComesWithLimitAndPolicy) {
  count_this_thread();
  boot({{"maxmemory-policy", "volatile-ttl"}});
  ASSERT_EQ(run("CONFIG SET maxmemory 1000"), "+OK");
  const auto shortage = condition().memory_shortage;
  ASSERT_TRUE(shortage);
  EXPECT_EQ(shortage->limit, 1000U);
  EXPECT_GT(shortage->used, 1000U);
  EXPECT_EQ(shortage->policy, "volatile-ttl");
  ASSERT_EQ(run("CONFIG SET maxmemory 0"), "+OK");
  EXPECT_FALSE(condition().memory_shortage);
}

TEST_F(ConditionOfNode, AFailedSnapshotIsToldApartFromTheRefusalItCauses) {
  boot({{"save", "3600 1"}});
  std::filesystem::create_directories(folder_ / "dump.rdb" / "in the way");
  ASSERT_EQ(run("BGSAVE"), "+Background saving started");
  ASSERT_TRUE(wait_for([&] { return condition().last_snapshot_failed; }));
  EXPECT_TRUE(condition().refuses_for_snapshots);
  ASSERT_EQ(run("CONFIG SET stop-writes-on-bgsave-error no"), "+OK");
  EXPECT_TRUE(condition().last_snapshot_failed);
  EXPECT_FALSE(condition().refuses_for_snapshots);
}

TEST_F(ConditionOfNode, APauseOfAllComesWithItsTimeLeft) {
  boot();
  ASSERT_EQ(run("CLIENT PAUSE 1000000 ALL"), "+OK");
  const auto pause = condition().pause;
  ASSERT_TRUE(pause);
  EXPECT_TRUE(pause->of_all);
  EXPECT_GT(pause->left, seconds{500});
  EXPECT_LE(pause->left, seconds{1000});
}

TEST_F(ConditionOfNode, MaxclientsIsNamedOnlyWhileEveryPlaceIsTaken) {
  boot({{"maxclients", "2"}});
  client();
  EXPECT_EQ(condition().max_clients, 0U);
  Wire& last = client();
  EXPECT_EQ(condition().max_clients, 2U);
  last.hang_up();
  EXPECT_TRUE(wait_for([&] { return condition().max_clients == 0; }));
}

TEST_F(ConditionOfNode, ALoadIsToldInPercent) {
  boot({{"repl-diskless-load", "on-empty-db"}});
  Wire& link = be_asked_to_sync();
  EXPECT_FALSE(condition().loading_percent);
  const std::string dump = dump_of("k", std::string(25, 'v'));
  ASSERT_EQ(dump.size(), 49U);
  const std::string sync = full_sync_of(dump);
  link.write(sync.substr(0, sync.size() - 9));
  ASSERT_TRUE(wait_for([&] { return condition().loading_percent > 0; }));
  EXPECT_EQ(condition().loading_percent, 100 * 40 / 49);
  link.write(sync.substr(sync.size() - 9));
  link.next();
  EXPECT_FALSE(condition().loading_percent);
}

TEST_F(ConditionOfNode, ReplicasThatCopyAreNotInSync) {
  boot({{"min-replicas-to-write", "2"}, {"min-replicas-max-lag", "1000"}});
  online_replica("7001");
  Wire& second = copying_replica("7002");
  const NodeCondition copying = condition();
  EXPECT_EQ(copying.replicas, 2U);
  EXPECT_EQ(copying.replicas_in_sync, 1U);
  EXPECT_EQ(copying.replicas_syncing, 1U);
  EXPECT_EQ(copying.replicas_wanted, 2U);
  acknowledge(second, 0);
  const NodeCondition done = condition();
  EXPECT_EQ(done.replicas_in_sync, 2U);
  EXPECT_EQ(done.replicas_syncing, 0U);
  EXPECT_EQ(done.replicas_wanted, 0U);
}

TEST_F(ConditionOfNode, WithoutALimitOfLagEveryReplicaCountsAsInSync) {
  boot({{"min-replicas-max-lag", "0"}});
  copying_replica();
  EXPECT_EQ(condition().replicas_in_sync, 1U);
}

TEST_F(ConditionOfNode, APrimaryThatNeverAnsweredIsNamed) {
  boot({{"replica-serve-stale-data", "no"}});
  ASSERT_EQ(run("REPLICAOF " + primary_port_.words()), "+OK");
  EXPECT_TRUE(condition().is_replica);
  const auto lost = condition().lost_primary;
  ASSERT_TRUE(lost);
  EXPECT_EQ(lost->address, "127.0.0.1:" + primary_port_.text());
  EXPECT_EQ(lost->down_seconds, -1);
  EXPECT_FALSE(lost->is_copying);
  EXPECT_TRUE(lost->refuses_reads);
}

TEST_F(ConditionOfNode, APrimaryIsLostOnlyWhileItsLinkIsDown) {
  boot();
  Wire& link = be_primary();
  EXPECT_FALSE(condition().lost_primary);
  cut(link);
  const auto lost = condition().lost_primary;
  ASSERT_TRUE(lost);
  EXPECT_GE(lost->down_seconds, 0);
  EXPECT_FALSE(lost->refuses_reads);
}

TEST_F(ConditionOfNode, AFullSyncInVainIsToldWithItsReason) {
  boot();
  Wire& link = be_asked_to_sync();
  EXPECT_TRUE(condition().lost_primary.value().is_copying);
  link.write(full_sync_of("this is no dump at all"));
  ASSERT_TRUE(link.ends());
  EXPECT_THAT(condition().lost_primary.value().trouble, StartsWith("the data set is damaged"));
}

TEST_F(ConditionOfNode, AFailoverAndAShutdownThatWaitAreTold) {
  boot({{"shutdown-timeout", "1000"}});
  online_replica(primary_port_.text());
  ASSERT_EQ(run("SET a 1; FAILOVER"), "+OK; +OK");
  EXPECT_TRUE(condition().is_failing_over);
  ASSERT_EQ(run("FAILOVER ABORT"), "+OK");
  EXPECT_FALSE(condition().is_failing_over);
  EXPECT_FALSE(condition().shutdown_in);
  waiting_client("SHUTDOWN");
  EXPECT_GT(condition().shutdown_in.value(), seconds{500});
}

TEST_F(ConditionOfNode, ARefusedShutdownIsNewsForAnHour) {
  boot();
  node_->stopping.refused_at = read_boot_clock() - std::chrono::minutes{50};
  EXPECT_GE(condition().shutdown_refused_ago.value(), std::chrono::minutes{50});
  node_->stopping.refused_at = read_boot_clock() - std::chrono::minutes{61};
  EXPECT_FALSE(condition().shutdown_refused_ago);
}

}  // namespace
}  // namespace skein
