// A member of a cluster at its start and when its role changes: whom it follows, and the slots of its keys.
#include <functional>
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

// The other member never answers on the bus. "bar" is in slot 5061, "foo" in 12182.
class StartingAsMember : public DrivenNode {
 protected:
  void put_nodes(const std::string& own_role, const std::string& own_slots, const std::string& other_role,
                 const std::string& other_slots) const {
    put("nodes.conf", own_id_ + " 127.0.0.1:" + own_.port() + "@" + bus_.port() + " myself," + own_role +
                          " 0 0 1 connected" + own_slots + "\n" + other_id_ +
                          " 127.0.0.1:" + primary_.port() + "@" + other_bus_.port() + " " + other_role +
                          " 0 0 2 connected" + other_slots + "\nvars currentEpoch 2 lastVoteEpoch 0\n");
  }
  Result<void> start_member(const std::function<void()>& while_loading = [] {}) {
    return start({{"cluster-enabled", "yes"},
                  {"bind", "127.0.0.1"},
                  {"port", own_.port()},
                  {"cluster-port", bus_.port()}},
                 [&] {
                   ASSERT_EQ(failure_of(node_->add_cluster_member()), "");
                   while_loading();
                 });
  }
  // What a table of nodes has behind "connected" in this node's line.
  static std::string own_slots_in(const std::string& table) {
    const std::size_t begin = table.find("connected", table.find("myself")) + 9;
    return table.substr(begin, table.find('\n', begin) - begin);
  }
  std::string own_slots() { return own_slots_in(say("CLUSTER NODES")); }

  const std::string own_id_ = std::string(40, 'a');
  const std::string other_id_ = std::string(40, 'b');
  HeldPort own_;
  HeldPort bus_;
  FarEnd other_bus_;
};

TEST_F(StartingAsMember, SlotsOfItsKeysThatNobodyOwnsBecomeItsOwnAndAreSaved) {
  put("dump.rdb", dump_of("MSET foo 1 bar 2"));
  ASSERT_TRUE(start_member());
  EXPECT_EQ(own_slots_in(read_file("nodes.conf")), " 5061 12182");
  EXPECT_EQ(own_slots(), " 5061 12182");
  EXPECT_TRUE(has_logged("I have keys for unassigned slot 5061. Taking responsibility for it."));
}

TEST_F(StartingAsMember, ASlotOfItsKeysThatAnotherOwnsIsOpenedForImport) {
  put("dump.rdb", dump_of("MSET foo 1 bar 2"));
  put_nodes("master -", " 0-8191", "master -", " 8192-16383");
  ASSERT_TRUE(start_member());
  EXPECT_EQ(own_slots(), " 0-8191 [12182-<-" + other_id_ + "]");
  EXPECT_FALSE(has_logged("slot 5061"));
}

TEST_F(StartingAsMember, AnImportThatWasUnderWayGoesOnWithoutAWarning) {
  put("dump.rdb", dump_of("SET foo 1"));
  const std::string slots = " 0-8191 [12182-<-" + other_id_ + "]";
  put_nodes("master -", slots, "master -", " 8192-16383");
  ASSERT_TRUE(start_member());
  EXPECT_EQ(own_slots(), slots);
  EXPECT_FALSE(has_logged("I have keys"));
}

TEST_F(StartingAsMember, KeysOutsideDatabaseZeroEndTheStart) {
  put("dump.rdb", dump_of("SELECT 1\nSET foo 1"));
  EXPECT_TRUE(holds(failure_of(start_member()), "cluster mode has only database 0"));
}

TEST_F(StartingAsMember, AReplicaClaimsNoSlotAndDialsThePrimaryThatTheTableNames) {
  put("dump.rdb", dump_of("SET foo 1"));
  put_nodes("slave " + other_id_, "", "master -", " 0-8191");
  ASSERT_TRUE(start_member([&] { EXPECT_FALSE(node_->replication.follows_primary()); }));
  EXPECT_EQ(own_slots(), "");
  EXPECT_FALSE(has_logged("I have keys"));
  EXPECT_EQ(next_request(primary_), "PING");
}

TEST_F(StartingAsMember, APromotedReplicaLeavesItsPrimaryAndClaimsTheSlotsOfStrayKeys) {
  const std::string dump = dump_of("SET foo 1");
  put_nodes("slave " + other_id_, "", "master -", " 0-8191");
  ASSERT_TRUE(start_member());
  copy_from_primary(dump);
  node_->cluster->tell_data();
  ASSERT_EQ(say("CLUSTER FAILOVER TAKEOVER"), kOk);
  await_log("I have keys for unassigned slot 12182");
  EXPECT_FALSE(node_->replication.follows_primary());
  EXPECT_EQ(own_slots(), " 0-8191 12182");
}

TEST_F(StartingAsMember, APrimaryThatIsNamedDuringALoadIsFollowedAfterIt) {
  put_nodes("master -", "", "master -", " 0-16383");
  ASSERT_TRUE(start_member());
  node_->loading.begin_foreign(true, 0);
  ASSERT_EQ(say("CLUSTER REPLICATE " + other_id_), kOk);
  EXPECT_FALSE(node_->replication.follows_primary());
  node_->loading.end_foreign(0, 0);
  EXPECT_EQ(next_request(primary_), "PING");
}

TEST_F(StartingAsMember, APrimaryThatHasLostItsDataLetsNoReplicaCopyThat) {
  put_nodes("master -", " 0-16383", "slave " + own_id_, "");
  ASSERT_TRUE(start_member());
  EXPECT_TRUE(holds(ask("PSYNC ? -1"), "-LOADING"));
}

TEST_F(StartingAsMember, APrimaryWithDataServesItsReplica) {
  put("dump.rdb", dump_of("SET foo 1"));
  put_nodes("master -", " 0-16383", "slave " + own_id_, "");
  ASSERT_TRUE(start_member());
  // The file has no offset, so the replica may have newer data.
  await_log("without having compared its data");
  run_until([&] { return !node_->cluster->node().recovery.refuses_replicas(); });
  EXPECT_TRUE(holds(ask("PSYNC ? -1"), "+FULLRESYNC"));
}

}  // namespace
}  // namespace skein::test_files
