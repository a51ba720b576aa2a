// A primary of a cluster that ends hands its slots to its replica first. Both are whole nodes, on loopback.
#include <functional>
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class ShardMember : public DrivenNode {
 public:
  using DrivenNode::has_logged;
  using DrivenNode::info;
  using DrivenNode::run_ready;
  using DrivenNode::say;
  using DrivenNode::values;

  [[nodiscard]] std::string address() const { return "127.0.0.1:" + own_.port(); }
  [[nodiscard]] std::string bus_address() const { return address() + "@" + bus_.port(); }
  [[nodiscard]] Components& rooms() { return *node_; }

  void start_member(const std::string& nodes, const std::string& may_not_stand = "no") {
    const std::string file = folder_ / "nodes.conf";
    put(file, nodes + "vars currentEpoch 1 lastVoteEpoch 0\n");
    ASSERT_TRUE(start({{"cluster-enabled", "yes"},
                       {"cluster-config-file", file},
                       {"cluster-replica-no-failover", may_not_stand},
                       {"bind", "127.0.0.1"},
                       {"port", own_.port()},
                       {"cluster-port", bus_.port()},
                       {"repl-diskless-sync-delay", "0"},
                       {"hz", "100"}},
                      [&] {
                        ASSERT_EQ(failure_of(node_->acceptor.listen()), "");
                        ASSERT_EQ(failure_of(node_->add_cluster_member()), "");
                      }));
    node_->cron.start();
  }

 private:
  void TestBody() override {}

  HeldPort own_;
  HeldPort bus_;
};

// The fixture is the primary, with the key "foo" of slot 12182.
class HandingOverSlots : public ShardMember {
 protected:
  void start_shard(const std::string& replica_may_not_stand = "no") {
    // The replica was made last, and has left the process in its folder.
    fs::current_path(folder_);
    put("dump.rdb", dump_of("SET foo 1"));
    const auto table = [&](const std::string& first, const std::string& second) {
      return std::string(40, 'a') + " " + bus_address() + " " + first + "master - 0 0 1 connected 0-16383\n" +
             heir_id_ + " " + heir_.bus_address() + " " + second + "slave " + std::string(40, 'a') +
             " 0 0 1 connected\n";
    };
    start_member(table("myself,", ""));
    heir_.start_member(table("", "myself,"), replica_may_not_stand);
    run_both_until([&] {
      const auto replicas = node_->replication.replication_facts().replicas;
      return !replicas.empty() && replicas[0].has_data_set && heir_.rooms().replication.is_link_up() &&
             node_->cluster->node().state() == ClusterState::kOk &&
             heir_.rooms().cluster->node().state() == ClusterState::kOk && node_->cluster->link_count() == 2;
    });
  }
  // Returns when the replica has been checked, but has not heard of the handover.
  void begin_handover() {
    ASSERT_FALSE(shut_down());
    run_until([&] {
      if (node_->cluster->node().is_yielding()) return true;
      heir_.run_ready();
      return false;
    });
  }
  void run_both_until(const std::function<bool()>& holds) {
    run_until([&] {
      heir_.run_ready();
      return holds();
    });
  }

  const std::string heir_id_ = std::string(40, 'b');
  ShardMember heir_;
};

TEST_F(HandingOverSlots, TheReplicaTakesOverWithEveryWriteAndHeldWritersAreSentThere) {
  start_shard();
  ASSERT_EQ(say("SET foo 2"), kOk);
  Caller& writer = connect();
  begin_handover();
  EXPECT_EQ(writer("SET foo 3"), "");
  run_both_until([&] { return has_ended(); });
  EXPECT_EQ(writer.take(), "-MOVED 12182 " + heir_.address() + "\r\n");
  EXPECT_EQ(heir_.info("role"), "master");
  EXPECT_EQ(heir_.values("foo"), "2");
  EXPECT_TRUE(holds(read_file("nodes.conf"), "myself,slave " + heir_id_)) << "so it comes back";
}

TEST_F(HandingOverSlots, WhereTheEndFailsBehindTheHandoverTheNodeFollowsItsHeir) {
  start_shard();
  obstruct_saves();
  Caller& stopper = connect();
  ASSERT_EQ(stopper("SHUTDOWN SAVE"), "");
  run_both_until([&] { return node_->stopping.refused_at.has_value(); });
  EXPECT_TRUE(holds(stopper.take(), "The final RDB snapshot could not be saved"));
  run_both_until([&] { return node_->replication.is_link_up(); });
  EXPECT_EQ(say("SET foo 2"), "-MOVED 12182 " + heir_.address() + "\r\n");
}

TEST_F(HandingOverSlots, AnAbortBeforeTheReplicaHasHeardOfItLetsWritersGoOn) {
  start_shard();
  Caller& writer = connect();
  begin_handover();
  ASSERT_EQ(writer("SET foo 2"), "");
  ASSERT_EQ(say("SHUTDOWN ABORT"), kOk);
  EXPECT_FALSE(node_->stopping.ending.is_under_way());
  std::string reply;
  run_both_until([&] { return !(reply = writer.take()).empty(); });
  EXPECT_EQ(reply, kOk);
}

TEST_F(HandingOverSlots, WithAReplicaThatMayNotStandItEndsAsThePrimary) {
  start_shard("yes");
  run_both_until([&] { return static_cast<bool>(holds(ask("CLUSTER NODES"), "nofailover")); });
  ask("SHUTDOWN");
  run_both_until([&] { return has_ended(); });
  EXPECT_TRUE(has_logged("without a handover to a replica: it has no replica that is eligible for failover"));
  EXPECT_EQ(heir_.info("role"), "slave");
}

TEST_F(HandingOverSlots, ItCanBeSwitchedOff) {
  start_shard();
  ASSERT_EQ(say("CONFIG SET cluster-handover-on-shutdown no"), kOk);
  ask("SHUTDOWN");
  run_both_until([&] { return has_ended(); });
  EXPECT_FALSE(has_logged("Handing over the primary role"));
  EXPECT_TRUE(holds(read_file("nodes.conf"), "myself,master"));
}

}  // namespace
}  // namespace skein::test_files
