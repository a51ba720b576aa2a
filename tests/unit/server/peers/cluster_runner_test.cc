// The cluster member in a running node: its start, its file, its lease, and what it does with a neighbour.
#include <filesystem>
#include <fstream>
#include <string>

#include "peers/cluster_fixture.h"

namespace skein {
namespace {

using LoneMember = MemberTest;

TEST_F(LoneMember, ANewIdentityIsOnDiskAtTheStartAndOutlivesARestart) {
  boot_member();
  const std::string saved = read_file("nodes.conf");
  const std::string id = run("CLUSTER MYID");
  EXPECT_THAT(saved, StartsWith(id + " "));
  boot_member();
  EXPECT_EQ(run("CLUSTER MYID"), id);
}

TEST_F(LoneMember, ADamagedFileEndsTheStartAndStays) {
  std::ofstream("nodes.conf") << "this is no node\n";
  EXPECT_THAT(try_member(), HasSubstr("nodes.conf"));
  EXPECT_EQ(read_file("nodes.conf"), "this is no node\n");
}

TEST_F(LoneMember, ABusPortThatIsTakenEndsTheStart) {
  boot({{"cluster-enabled", "yes"},
        {"bind", "127.0.0.1"},
        {"port", ours_.port.text()},
        {"cluster-port", primary_port_.text()}});
  const auto added = node_->add_cluster_member();
  ASSERT_FALSE(added);
  EXPECT_THAT(added.error().message(), StartsWith("cluster bus"));
  EXPECT_FALSE(node_->role.is_in_cluster());
}

TEST_F(LoneMember, AnOperatorsChangeIsOnDiskBeforeItIsAnswered) {
  boot_member();
  const BusyThread busy(node_->jobs);
  ASSERT_EQ(run("CLUSTER SET-CONFIG-EPOCH 7"), "+OK");
  EXPECT_THAT(read_file("nodes.conf"), HasSubstr(" 7 connected"));
}

TEST_F(LoneMember, SlotsThatWereConfirmedOutliveAKillBeforeTheirSave) {
  boot_member();
  {
    const BusyThread busy(node_->jobs);
    ASSERT_EQ(run("CLUSTER ADDSLOTSRANGE 5 9"), "+OK");
    std::filesystem::create_directory("killed");
    for (const auto& file : std::filesystem::directory_iterator(".")) {
      if (file.is_regular_file()) std::filesystem::copy(file, "killed");
    }
  }
  stop();
  using Options = std::filesystem::copy_options;
  std::filesystem::copy("killed", ".", Options::recursive | Options::overwrite_existing);
  boot_member();
  EXPECT_THAT(run("CLUSTER NODES"), HasSubstr(" connected 5-9\n"));
}

TEST_F(LoneMember, RoutingFollowsAChangeOfSlotsAtOnce) {
  boot_with_all_slots();
  EXPECT_EQ(run("SET a 1"), "+OK");
  ASSERT_EQ(run("CLUSTER DELSLOTS 15495"), "+OK");
  EXPECT_EQ(run("GET a"), "-CLUSTERDOWN Hash slot not served");
  EXPECT_EQ(run("GET b"), "-CLUSTERDOWN The cluster is down");
  ASSERT_EQ(run("CONFIG SET cluster-require-full-coverage no"), "+OK");
  EXPECT_TRUE(wait_for([&] { return run("GET b") == "(nil)"; }));
}

TEST_F(LoneMember, AClientThatWaitsForAKeyIsToldWhenTheClusterGoesDown) {
  boot_with_all_slots();
  Wire& waiter = waiting_client("BLPOP b 0");
  ASSERT_EQ(run("CLUSTER DELSLOTS 0"), "+OK");
  EXPECT_EQ(code_of(waiter.next()), "-CLUSTERDOWN");
}

TEST_F(LoneMember, AnAnnouncedPortIsShownOnceItIsSet) {
  boot_with_all_slots();
  ASSERT_EQ(run("CONFIG SET cluster-announce-port " + theirs_.port.text()), "+OK");
  EXPECT_THAT(run("CLUSTER NODES"), HasSubstr(":" + theirs_.port.text() + "@" + ours_.bus.text()));
}

TEST_F(LoneMember, TheFileMovesWithTheDirectory) {
  boot_with_all_slots();
  std::filesystem::create_directory("other");
  ASSERT_EQ(run("CONFIG SET dir " + (folder_ / "other").string()), "+OK");
  EXPECT_THAT(read_file(folder_ / "other" / "nodes.conf"), StartsWith(ours_.id));
}

TEST_F(LoneMember, ALinkThatSendsNoPacketsIsClosed) {
  boot_member();
  Wire& link = wire(ours_.bus.dial());
  link.send("SET this-is-no-packet of-the-bus");
  EXPECT_TRUE(link.ends());
}

TEST_F(LoneMember, PsyncFailoverCannotUndoWhatTheClusterHasDecided) {
  write_one_shard();
  boot_member();
  EXPECT_EQ(ask_to_sync(place(replid(), 1) + " FAILOVER").line(),
            "-ERR PSYNC FAILOVER not allowed in cluster mode.");
  EXPECT_EQ(info("role"), "slave");
}

TEST_F(LoneMember, APrimaryThatStartsEmptyGivesItsReplicaNothingToCopy) {
  write_nodes("nodes.conf",
              ours_.line("myself,master", "-", 1, "0-16383") + theirs_.line("slave", ours_.id, 1, ""));
  boot_member();
  EXPECT_EQ(code_of(ask_to_sync().line()), "-LOADING");
}

using LeaseOfMember = MemberTest;

TEST_F(LeaseOfMember, TheOnlyPrimaryNeedsNone) {
  boot_with_all_slots();
  node_->lease.update_gate(read_boot_clock() + std::chrono::hours{1000});
  EXPECT_FALSE(shuts(gate::kLease));
  EXPECT_TRUE(node_->turn.may_acknowledge());
}

TEST_F(LeaseOfMember, WritersWaitUntilTheOtherPrimaryHasAnswered) {
  write_two_primaries();
  boot_member();
  skip_start_delay(*node_);
  ASSERT_EQ(run("GET b"), "(nil)");
  EXPECT_FALSE(node_->turn.may_acknowledge());
  Wire& writer = waiting_client("SET b 1");
  start_neighbour();
  EXPECT_EQ(writer.next(), "+OK");
  EXPECT_TRUE(node_->turn.may_acknowledge());
}

TEST_F(LeaseOfMember, TheGateShutsAtItsEndAndTheNextTurnJudgesByTheClock) {
  boot_two_primaries();
  const MonoTime end = node_->cluster->node().write_lease_end();
  node_->lease.update_gate(end - nanoseconds{1});
  EXPECT_FALSE(shuts(gate::kLease));
  node_->lease.update_gate(end);
  EXPECT_TRUE(shuts(gate::kLease));
  node_->turn.begin();
  EXPECT_FALSE(shuts(gate::kLease));
}

using TwoMembers = MemberTest;

TEST_F(TwoMembers, AMessageReachesTheSubscribersOfTheOther) {
  boot_two_primaries();
  Wire& subscriber = client_of(*neighbour_);
  subscriber.call("SUBSCRIBE news");
  EXPECT_EQ(run("PUBLISH news hello"), ":0");
  EXPECT_EQ(subscriber.next(), "message news hello");
}

TEST_F(TwoMembers, ASlotThatTheOtherTakesLosesItsKeysHereAndOnReplicas) {
  boot_two_primaries();
  ASSERT_EQ(run("SET b 1; SET f 1"), "+OK; +OK");
  Wire& replica = online_replica();
  Wire& waiter = waiting_client("BLPOP {b}list 0");
  ASSERT_EQ(run_there("CLUSTER SETSLOT 3300 IMPORTING " + ours_.id), "+OK");
  ASSERT_EQ(run_there("CLUSTER SETSLOT 3300 NODE " + theirs_.id), "+OK");
  EXPECT_EQ(waiter.next(), "-MOVED 3300 127.0.0.1:" + theirs_.port.text());
  EXPECT_EQ(replica.next(2), "SELECT 0; DEL b");
  EXPECT_EQ(run("KEYS *"), "f");
}

TEST_F(TwoMembers, AKeyMigratesIntoASlotThatTheOtherImports) {
  boot_two_primaries();
  ASSERT_EQ(run("SET b 1"), "+OK");
  ASSERT_EQ(run_there("CLUSTER SETSLOT 3300 IMPORTING " + ours_.id), "+OK");
  ASSERT_EQ(run("CLUSTER SETSLOT 3300 MIGRATING " + theirs_.id), "+OK");
  EXPECT_EQ(run("MIGRATE " + theirs_.port.words() + " b 0 100000"), "+OK");
  EXPECT_EQ(run("GET b"), "-ASK 3300 127.0.0.1:" + theirs_.port.text());
  EXPECT_EQ(run_there("ASKING; GET b"), "+OK; 1");
}

TEST_F(TwoMembers, AManualFailoverSwapsTheRolesWithoutAFullSyncOrALostWrite) {
  write_one_shard();
  boot_member();
  start_neighbour();
  // The first call came before the neighbour served.
  ASSERT_TRUE(wait_for([&] {
    if (serves(*neighbour_) && run("ROLE").ends_with(" connect :-1")) pass(seconds{1});
    return info("master_link_status") == "up";
  }));
  ASSERT_TRUE(node_->acceptor.listen());
  ASSERT_EQ(run_there("SET a 1"), "+OK");
  ASSERT_EQ(run("CLUSTER FAILOVER"), "+OK");
  ASSERT_TRUE(wait_for([&] { return neighbour_->replication.is_link_up(); }));
  EXPECT_EQ(run_there("SET a 2"), "-MOVED 15495 127.0.0.1:" + ours_.port.text());
  EXPECT_EQ(run("INCR a; WAIT 1 0"), ":2; :1");
  EXPECT_EQ(run_there("READONLY; GET a"), "+OK; 2");
  EXPECT_EQ(info("sync_full"), "0");
  EXPECT_FALSE(neighbour_->gates.holds_writers());
}

}  // namespace
}  // namespace skein
