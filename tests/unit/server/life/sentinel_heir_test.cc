// A primary that ends asks the Sentinel that watches it for a failover first.
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class LeavingToAnHeir : public DrivenNode {
 protected:
  void SetUp() override {
    ASSERT_TRUE(start({{"shutdown-timeout", "1000"}, {"port", own_.port()}, {"save", "3600 1"}}));
    ASSERT_EQ(say("SET a 1"), kOk);
    link_ = &attach_replica(replica_);
    say("PUBLISH __sentinel__:hello 127.0.0.1," + sentinel_.port() + "," + std::string(40, 'a') +
        ",0,shard,127.0.0.1," + own_.port() + ",0");
    listener_ = &connect();
    (*listener_)("SUBSCRIBE __sentinel__:hello");
  }

  // The replica has the hello, too, which is a part of the stream.
  void catch_up() {
    acknowledge(*link_, offset());
    run_ready();
  }
  void begin_end() {
    catch_up();
    stopper_ = &connect();
    ASSERT_EQ((*stopper_)("SHUTDOWN"), "");
  }
  void answer(const std::string& question, const std::string& reply) {
    ASSERT_EQ(next_request(sentinel_), "SENTINEL " + question + " shard");
    sentinel_.send(reply);
  }
  void answer_up_to_failover(const std::string& reply) {
    answer("MASTER",
           as_arrays("ip 127.0.0.1 port " + own_.port() + " num-slaves 1 runid " + node_->process.run_id));
    answer("CKQUORUM", kOk);
    answer("SLAVES", "*1\r\n" + as_arrays("ip 127.0.0.1 port " + replica_.port()));
    answer("FAILOVER", reply);
  }
  void name_heir() { answer("GET-MASTER-ADDR-BY-NAME", as_arrays("127.0.0.1 " + replica_.port())); }
  [[nodiscard]] std::string message(const std::string& word) const {
    return as_arrays("message __sentinel__:hello skein-" + word + "," + node_->process.run_id);
  }
  [[nodiscard]] std::string write_fence() const { return ".resigned-" + own_.port(); }

  HeldPort own_;
  FarEnd sentinel_;
  Caller* link_ = nullptr;      // the replica's
  Caller* listener_ = nullptr;  // as Sentinels listen
  Caller* stopper_ = nullptr;
};

TEST_F(LeavingToAnHeir, ItEndsOnceTheSentinelNamesAnotherPrimaryAndTakesNoWriteMeanwhile) {
  begin_end();
  Caller& writer = connect();
  EXPECT_EQ(writer("SET b 2"), "");
  EXPECT_EQ(listener_->take(), message("goodbye"));
  answer_up_to_failover(kOk);
  ASSERT_FALSE(has_ended());
  name_heir();
  await_end();
  EXPECT_EQ(writer.take(), "");
  EXPECT_TRUE(has_logged("The Sentinel reports 127.0.0.1:" + replica_.port() + " as the new primary."));
  EXPECT_EQ(read_file(write_fence()), replica_.port() + " 127.0.0.1\n");
}

TEST_F(LeavingToAnHeir, ARefusalTakesTheGoodbyeBackAndTheNodeEndsAsAPrimary) {
  begin_end();
  answer_up_to_failover("-NOGOODSLAVE No suitable replica to promote\r\n");
  await_end();
  EXPECT_EQ(listener_->take(), message("goodbye") + message("stay"));
  EXPECT_TRUE(has_logged("without a handover to a replica: no Sentinel accepted the failover request"));
  EXPECT_FALSE(fs::exists(write_fence()));
}

TEST_F(LeavingToAnHeir, AnAbortBeforeTheFailoverIsAskedForTakesTheGoodbyeBack) {
  begin_end();
  ASSERT_EQ(say("SHUTDOWN ABORT"), kOk);
  EXPECT_EQ(listener_->take(), message("goodbye") + message("stay"));
  EXPECT_FALSE(node_->sentinels.is_under_way());
  EXPECT_EQ(say("SET b 2"), kOk);
}

TEST_F(LeavingToAnHeir, OnceAFailoverMayBeUnderWayItCannotBeAborted) {
  begin_end();
  answer_up_to_failover(kOk);
  EXPECT_EQ(say("SHUTDOWN ABORT"), "-ERR No shutdown in progress.\r\n");
  EXPECT_EQ(ask("SET b 2"), "");
}

TEST_F(LeavingToAnHeir, ASentinelThatIsLostDuringTheFailoverLeavesTheGoodbyeStanding) {
  begin_end();
  answer_up_to_failover(kOk);
  next_request(sentinel_);
  sentinel_.hang_up();
  await_end();
  EXPECT_EQ(listener_->take(), message("goodbye"));
  EXPECT_TRUE(fs::exists(write_fence()));
}

TEST_F(LeavingToAnHeir, TheSentinelIsAskedOnlyOnceTheReplicaHasEverything) {
  ASSERT_EQ(say("SET b 2"), kOk);
  ASSERT_FALSE(shut_down());
  EXPECT_EQ(listener_->take(), "");
  catch_up();
  EXPECT_EQ(next_request(sentinel_), "SENTINEL MASTER shard");
}

TEST_F(LeavingToAnHeir, ItCanBeSwitchedOff) {
  ASSERT_EQ(say("CONFIG SET sentinel-handover-on-shutdown no"), kOk);
  catch_up();
  EXPECT_TRUE(shut_down());
  EXPECT_FALSE(sentinel_.is_dialled());
}

TEST_F(LeavingToAnHeir, WithAnHeirASaveThatFailsDoesNotKeepItFromEnding) {
  obstruct_saves();
  begin_end();
  answer_up_to_failover(kOk);
  name_heir();
  await_end();
  EXPECT_TRUE(has_logged("Error trying to save the DB. Exit anyway."));
}

TEST_F(LeavingToAnHeir, WhereTheEndFailsAfterAllItFollowsItsHeir) {
  obstruct_saves();
  catch_up();
  Caller& stopper = connect();
  Caller& writer = connect();
  ASSERT_EQ(stopper("SHUTDOWN SAVE"), "");
  ASSERT_EQ(writer("SET b 2"), "");
  answer_up_to_failover(kOk);
  name_heir();
  EXPECT_TRUE(holds(stopper.await(), "The final RDB snapshot could not be saved"));
  EXPECT_EQ(writer.await(), "");
  EXPECT_TRUE(writer.is_closed()) << "clients are disconnected before the save";
  EXPECT_TRUE(holds(say("SET b 2"), "-READONLY"));
  EXPECT_EQ(next_request(replica_), "PING");
  EXPECT_FALSE(fs::exists(write_fence()));
}

TEST_F(LeavingToAnHeir, WhereItFailsWithTheFailoverInDoubtWritesAreRefused) {
  obstruct_saves();
  begin_end();
  answer_up_to_failover(kOk);
  next_request(sentinel_);
  sentinel_.hang_up();
  EXPECT_TRUE(holds(stopper_->await(), "The final RDB snapshot could not be saved"));
  EXPECT_EQ(info("role"), "master");
  EXPECT_TRUE(holds(say("SET b 2"), "-READONLY"));
}

}  // namespace
}  // namespace skein::test_files
