// Whether a node is a primary, in a cluster and outside, and who is told.
#include <memory>
#include <string>

#include "peers/cluster_fixture.h"
#include "roles/role.h"

namespace skein {
namespace {

class RoleOfNode : public MemberTest {
 protected:
  // The letter behind the process id.
  char letter_in_log() {
    node_->log.warning("a line");
    const std::string log = logged();
    return log[log.find(':', log.rfind('\n', log.size() - 2) + 1) + 1];
  }
};

TEST_F(RoleOfNode, APrimaryTellsItsOffsetAndItsReplicas) {
  boot();
  EXPECT_EQ(run("ROLE"), "master :0 ");
  Wire& replica = online_replica("7001");
  ASSERT_EQ(run("SET a 1"), "+OK");
  acknowledge(replica, 23);
  EXPECT_EQ(run("ROLE"), "master :50 127.0.0.1 7001 23");
  EXPECT_EQ(info("role"), "master");
}

TEST_F(RoleOfNode, AReplicaTellsHowFarItsLinkHasCome) {
  boot();
  const std::string whom = "slave 127.0.0.1 :" + primary_port_.text();
  Wire& link = be_asked_to_sync();
  EXPECT_EQ(run("ROLE"), whom + " handshake :-1");
  const std::string sync = full_sync_of(dump_of("a", "1"));
  link.write(sync.substr(0, sync.size() - 1));
  wait_for([&] { return info("master_sync_in_progress") == "1"; });
  EXPECT_EQ(run("ROLE"), whom + " sync :-1");
  link.write(sync.substr(sync.size() - 1));
  link.next();
  EXPECT_EQ(run("ROLE"), whom + " connected :1000");
}

TEST_F(RoleOfNode, TheLogShowsEachChange) {
  boot();
  EXPECT_EQ(letter_in_log(), 'M');
  be_primary();
  EXPECT_EQ(letter_in_log(), 'S');
  ASSERT_EQ(run("REPLICAOF NO ONE"), "+OK");
  EXPECT_EQ(letter_in_log(), 'M');
}

TEST_F(RoleOfNode, ASentinelHasALetterOfItsOwn) {
  boot();
  const Role role(node_->replication, true);
  EXPECT_EQ(role.letter(), 'X');
  EXPECT_FALSE(role.is_replica());
  EXPECT_FALSE(role.is_in_cluster());
}

TEST_F(RoleOfNode, ThePrimaryOfTheConfigurationIsFollowedFromTheStart) {
  boot({{"replicaof", primary_port_.words()}});
  EXPECT_TRUE(node_->role.is_replica());
  EXPECT_EQ(accept(primary_port_).next(), "PING");
}

// CONFIG REWRITE keeps the role by it.
TEST_F(RoleOfNode, TheConfigurationFollowsReplicaof) {
  boot();
  be_primary();
  EXPECT_EQ(run("CONFIG GET replicaof"), "replicaof " + primary_port_.words());
  ASSERT_EQ(run("REPLICAOF NO ONE"), "+OK");
  EXPECT_EQ(run("CONFIG GET replicaof"), "replicaof ");
}

TEST_F(RoleOfNode, InAClusterNodesConfSaysItBeforeAnyPrimaryIsFollowed) {
  write_one_shard();
  boot({{"cluster-enabled", "yes"},
        {"bind", "127.0.0.1"},
        {"port", ours_.port.text()},
        {"cluster-port", ours_.bus.text()}},
       [&] {
         EXPECT_FALSE(node_->role.is_in_cluster());
         ASSERT_TRUE(node_->add_cluster_member());
         EXPECT_FALSE(node_->replication.follows_primary());
         EXPECT_TRUE(node_->role.is_replica());
         EXPECT_FALSE(node_->keyspace.context().rules.delete_expired);
       });
  EXPECT_EQ(info("master_port"), theirs_.port.text());
  EXPECT_EQ(run("CONFIG GET replicaof"), "replicaof ");
}

TEST_F(RoleOfNode, AMemberThatStillHearsItsFormerPrimaryLetsWritersWait) {
  boot_with_all_slots();
  ASSERT_TRUE(node_->replication.follow("127.0.0.1", primary_port_.number()));
  EXPECT_FALSE(node_->role.is_replica());
  EXPECT_TRUE(node_->role.is_being_promoted());
  Wire& writer = waiting_client("SET a 1");
  node_->role_changes.follow_cluster();
  EXPECT_FALSE(node_->role.is_being_promoted());
  EXPECT_EQ(writer.next(), "+OK");
}

TEST_F(RoleOfNode, ATakeoverMakesAMemberAPrimaryThatLeavesItsStream) {
  write_one_shard();
  boot_member();
  ASSERT_EQ(info("role"), "slave");
  ASSERT_EQ(run("CLUSTER FAILOVER TAKEOVER"), "+OK");
  EXPECT_EQ(info("role"), "master");
  EXPECT_FALSE(node_->replication.follows_primary());
  EXPECT_EQ(letter_in_log(), 'M');
  EXPECT_THAT(read_file("nodes.conf"), HasSubstr("myself,master"));
}

}  // namespace
}  // namespace skein
