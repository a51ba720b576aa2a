// The gates of a whole node, and what else follows from its role and from held writers.
#include "components_fixture.h"

#include <bit>

namespace skein {
namespace {

using Gatekeeping = ComponentsTest;

// Nobody listens on port 0: the link is tried, and never comes up.
void follow_nobody(Components& node) { ASSERT_TRUE(node.replication.follow("127.0.0.1", 0)); }

TEST_F(Gatekeeping, APlainPrimaryShutsNoGate) {
  ASSERT_TRUE(start());
  EXPECT_EQ(node_->facts.gates, 0U);
  EXPECT_FALSE(node_->role.is_replica());
  EXPECT_EQ(node_->role.letter(), 'M');
  EXPECT_TRUE(node_->keyspace.context().rules.delete_expired);
}

TEST_F(Gatekeeping, AReplicaRefusesWritesAndLeavesExpiryToItsPrimary) {
  ASSERT_TRUE(start());
  follow_nobody(*node_);
  EXPECT_TRUE(node_->role.is_replica());
  EXPECT_FALSE(node_->role.is_being_promoted());
  EXPECT_EQ(node_->role.letter(), 'S');
  EXPECT_THAT(ask("SET a 1"), StartsWith("-READONLY"));
  EXPECT_FALSE(node_->keyspace.context().rules.delete_expired);
  EXPECT_EQ(ask("CONFIG SET replica-read-only no\nSET a 1"), "+OK\r\n+OK\r\n");
  EXPECT_EQ(ask("REPLICAOF NO ONE"), "+OK\r\n");
  EXPECT_TRUE(node_->keyspace.context().rules.delete_expired);
}

TEST_F(Gatekeeping, AReplicaWithoutItsPrimaryMayRefuseReads) {
  ASSERT_TRUE(start({{"replica-serve-stale-data", "no"}}));
  EXPECT_EQ(ask("GET a"), "$-1\r\n");
  follow_nobody(*node_);
  EXPECT_THAT(ask("GET a"), StartsWith("-MASTERDOWN"));
}

TEST_F(Gatekeeping, TooFewReplicasStopAPrimaryAndNoReplica) {
  ASSERT_TRUE(start({{"min-replicas-to-write", "1"}}));
  EXPECT_THAT(ask("SET a 1"), StartsWith("-NOREPLICAS"));
  follow_nobody(*node_);
  EXPECT_FALSE(shuts(gate::kFewReplicas));
}

TEST_F(Gatekeeping, DebugIsForLocalClientsWhereTheConfigurationSaysSo) {
  ASSERT_TRUE(start({{"enable-debug-command", "local"}}));
  EXPECT_EQ(connect(true)("DEBUG SET-ACTIVE-EXPIRE 1"), "+OK\r\n");
  EXPECT_THAT(connect(false)("DEBUG SET-ACTIVE-EXPIRE 1"), StartsWith("-ERR DEBUG command not allowed"));
}

TEST_F(Gatekeeping, WritersWaitUntilTheLastHolderLetsGo) {
  ASSERT_TRUE(start());
  Caller& writer = connect();
  node_->gatekeeper.pause_writes(GateCause::kFailover, true);
  node_->gatekeeper.pause_writes(GateCause::kShutdown, true);
  EXPECT_EQ(writer("SET a 1"), "");
  EXPECT_EQ(ask("GET a"), "$-1\r\n");
  EXPECT_FALSE(node_->keyspace.context().rules.delete_expired);
  node_->gatekeeper.pause_writes(GateCause::kFailover, false);
  EXPECT_EQ(writer.take(), "");
  node_->gatekeeper.pause_writes(GateCause::kShutdown, false);
  EXPECT_EQ(writer.take(), "+OK\r\n");
}

TEST_F(Gatekeeping, TheEndOfAPauseDoesNotFreeHeldWriters) {
  ASSERT_TRUE(start());
  Caller& writer = connect();
  EXPECT_EQ(ask("CLIENT PAUSE 100000 WRITE"), "+OK\r\n");
  node_->gatekeeper.pause_writes(GateCause::kFailover, true);
  EXPECT_EQ(writer("SET a 1"), "");
  EXPECT_EQ(ask("CLIENT UNPAUSE"), "+OK\r\n");
  EXPECT_EQ(writer.take(), "");
  node_->gatekeeper.pause_writes(GateCause::kFailover, false);
  EXPECT_EQ(writer.take(), "+OK\r\n");
}

TEST_F(Gatekeeping, AHoldForATakeoverEndsByItsTime) {
  ASSERT_TRUE(start());
  node_->gatekeeper.pause_for_manual_failover(read_boot_clock() + milliseconds{20});
  EXPECT_TRUE(node_->gates.holds_writers());
  Caller& writer = connect();
  writer.send("SET a 1");
  EXPECT_EQ(writer.await(), "+OK\r\n");
  EXPECT_FALSE(node_->gates.holds_writers());
}

TEST_F(Gatekeeping, AResignedPrimaryRefusesWritesUntilItIsToldItsRole) {
  ASSERT_TRUE(start());
  node_->sentinels.write_fence().arm({}, {});
  ASSERT_TRUE(start());
  EXPECT_THAT(ask("SET a 1"), StartsWith("-READONLY"));
  EXPECT_TRUE(node_->actions->condition().resigned_for.has_value());
  EXPECT_EQ(ask("REPLICAOF NO ONE\nSET a 1"), "+OK\r\n+OK\r\n");
  EXPECT_THAT(logged(), HasSubstr("This server remains a primary and accepts writes again."));
}

TEST(GateMask, AGateStaysShutWhileOneOfItsCausesHolds) {
  NodeFacts facts;
  GateMask gates(facts);
  gates.set(GateCause::kSnapshotsFail, true);
  gates.set(GateCause::kFileFails, true);
  gates.set(GateCause::kLeaseLapsed, true);
  EXPECT_EQ(facts.gates, gate::kDisk | gate::kLease);
  gates.set(GateCause::kSnapshotsFail, false);
  EXPECT_EQ(facts.gates, gate::kDisk | gate::kLease);
  gates.set(GateCause::kFileFails, false);
  gates.set(GateCause::kFileFails, false);
  EXPECT_EQ(facts.gates, gate::kLease);
}

TEST(GateMask, EachCauseShutsOneGateOfTheNode) {
  for (int cause = 0; cause <= static_cast<int>(GateCause::kKeysInFlight); ++cause) {
    NodeFacts facts;
    GateMask(facts).set(static_cast<GateCause>(cause), true);
    if (static_cast<GateCause>(cause) == GateCause::kFewSyncReplicas) {
      // This cause refuses both writes and reads of uncommitted keys.
      EXPECT_EQ(facts.gates, gate::kFewReplicas | gate::kUnwritten);
    } else {
      EXPECT_EQ(std::popcount(facts.gates), 1) << cause;
    }
    EXPECT_GE(facts.gates, gate::kCluster) << cause;
  }
}

}  // namespace
}  // namespace skein
