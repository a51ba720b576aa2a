// SHUTDOWN of a primary outside a cluster: whom it waits for, and what its clients see meanwhile.
#include <string>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class ShuttingDown : public DrivenNode {
 protected:
  void SetUp() override { ASSERT_TRUE(start({{"shutdown-timeout", "1000"}, {"save", "3600 1"}})); }

  // A replica that has not acknowledged the write of `a`.
  Caller& attach_lagging_replica() {
    Caller& replica = attach_replica(replica_);
    EXPECT_EQ(say("SET a 1"), kOk);
    replica.take();
    return replica;
  }
  void catch_up(Caller& replica) {
    acknowledge(replica, offset());
    run_ready();
  }
};

TEST_F(ShuttingDown, AReplicaThatHasEverythingIsNotWaitedFor) {
  catch_up(attach_lagging_replica());
  EXPECT_TRUE(shut_down());
  EXPECT_FALSE(has_logged("Waiting for replicas"));
  EXPECT_TRUE(has_logged("1 of 1 replicas are in sync when shutting down."));
}

TEST_F(ShuttingDown, ALaggingReplicaIsAskedHowFarItIsAndWaitedForToTheLastByte) {
  Caller& replica = attach_lagging_replica();
  const std::int64_t last = offset();
  ASSERT_FALSE(shut_down());
  EXPECT_EQ(replica.take(), as_arrays("REPLCONF GETACK *"));
  acknowledge(replica, last - 1);
  run_ready();
  EXPECT_FALSE(has_ended());
  acknowledge(replica, last);
  run_ready();
  EXPECT_TRUE(has_ended());
  EXPECT_TRUE(has_logged("1 of 1 replicas are in sync"));
}

TEST_F(ShuttingDown, EveryReplicaIsWaitedForAndNotOnlyTheFirst) {
  const HeldPort elsewhere;
  Caller& first = attach_replica(elsewhere);
  Caller& second = attach_lagging_replica();
  ASSERT_FALSE(shut_down());
  catch_up(first);
  EXPECT_FALSE(has_ended());
  catch_up(second);
  EXPECT_TRUE(has_ended());
  EXPECT_TRUE(has_logged("2 of 2 replicas are in sync"));
}

TEST_F(ShuttingDown, AReplicaThatHangsUpIsWaitedForNoLonger) {
  Caller& replica = attach_lagging_replica();
  ASSERT_FALSE(shut_down());
  node_->cron.start();
  replica.hang_up();
  await_end();
  EXPECT_FALSE(has_logged("replicas are in sync"));
}

TEST_F(ShuttingDown, TheTimeoutEndsTheWaitAndTheLogSaysHowMuchTheReplicaLacks) {
  attach_replica(replica_);
  const std::int64_t acknowledged = offset();
  ASSERT_EQ(say("CONFIG SET shutdown-timeout 2\nSET a 1"), "+OK\r\n+OK\r\n");
  const std::string lacks = std::to_string(offset() - acknowledged);
  ASSERT_TRUE(node_->shutdown.begin({}, read_boot_clock() - seconds{3}));
  run_ready();
  ASSERT_FALSE(has_ended());
  node_->shutdown.update();
  run_ready();
  EXPECT_TRUE(has_ended());
  EXPECT_TRUE(
      has_logged("Lagging replica 127.0.0.1:" + replica_.port() + " reported offset " + lacks + " behind"));
  EXPECT_TRUE(has_logged("0 of 1 replicas are in sync"));
}

TEST_F(ShuttingDown, WithATimeoutOfZeroNobodyIsWaitedFor) {
  attach_lagging_replica();
  ASSERT_EQ(say("CONFIG SET shutdown-timeout 0"), kOk);
  EXPECT_TRUE(shut_down());
}

TEST_F(ShuttingDown, AFullSyncThatWasPutOffBeginsAtOnce) {
  ASSERT_EQ(say("CONFIG SET repl-diskless-sync-delay 1000\nSET a 1"), "+OK\r\n+OK\r\n");
  Caller& replica = connect();
  ASSERT_EQ(replica("REPLCONF capa eof"), kOk);
  ASSERT_EQ(replica("PSYNC ? -1"), "");
  ASSERT_FALSE(shut_down());
  EXPECT_TRUE(holds(replica.take(), "+FULLRESYNC "));
  EXPECT_TRUE(has_logged("1 replicas have not completed a full sync"));
}

TEST_F(ShuttingDown, AfterAnAbortFullSyncsArePutOffAgain) {
  ASSERT_EQ(say("CONFIG SET repl-diskless-sync-delay 1000\nSET a 1"), "+OK\r\n+OK\r\n");
  Caller& replica = connect();
  ASSERT_EQ(replica("REPLCONF capa eof"), kOk);
  ASSERT_EQ(replica("PSYNC ? -1"), "");
  ASSERT_TRUE(node_->shutdown.begin({}));
  ASSERT_TRUE(node_->shutdown.abort());
  EXPECT_EQ(replica.take(), "");
}

TEST_F(ShuttingDown, ReadersAreServedDuringTheWaitAndAWriteIsNeitherAnsweredNorSaved) {
  Caller& replica = attach_lagging_replica();
  ASSERT_FALSE(shut_down());
  Caller& writer = connect();
  EXPECT_EQ(writer("SET b 2"), "");
  EXPECT_EQ(values("a b"), "1 -");
  catch_up(replica);
  EXPECT_EQ(writer.take(), "");
  EXPECT_TRUE(writer.is_closed());
  ASSERT_TRUE(start());
  EXPECT_EQ(values("a b"), "1 -");
}

TEST_F(ShuttingDown, AWriteBehindItInThePipelineIsNotAcknowledged) {
  EXPECT_EQ(ask("SET a 1\nSHUTDOWN\nSET b 2"), kOk);
  ASSERT_TRUE(start());
  EXPECT_EQ(values("a b"), "1 -");
}

TEST_F(ShuttingDown, NoWriteIsLetInBetweenTheLastSaveAndTheEnd) {
  ASSERT_TRUE(node_->shutdown.begin({}));
  ASSERT_EQ(names_in(".", "dump"), "dump.rdb");
  EXPECT_TRUE(shuts(gate::kPauseWrite));
}

TEST_F(ShuttingDown, TheWordsOfTheFirstRequestHoldWhenTheWaitIsOver) {
  Caller& replica = attach_lagging_replica();
  ASSERT_FALSE(shut_down("NOSAVE"));
  ASSERT_FALSE(shut_down("SAVE"));
  catch_up(replica);
  EXPECT_TRUE(has_ended());
  EXPECT_EQ(names_in(".", "dump"), "");
}

TEST_F(ShuttingDown, ARequestWithNowBringsItsOwnWords) {
  attach_lagging_replica();
  ASSERT_FALSE(shut_down("NOSAVE"));
  EXPECT_TRUE(shut_down("SAVE NOW"));
  EXPECT_EQ(names_in(".", "dump"), "dump.rdb");
}

TEST_F(ShuttingDown, EveryClientThatAskedHearsOfTheAbort) {
  attach_lagging_replica();
  Caller& first = connect();
  Caller& second = connect();
  ASSERT_EQ(first("SHUTDOWN") + second("SHUTDOWN"), "");
  ASSERT_EQ(say("SHUTDOWN ABORT"), kOk);
  EXPECT_EQ(first.take(), "-ERR Errors trying to SHUTDOWN. Check logs.\r\n");
  EXPECT_EQ(second.take(), "-ERR Errors trying to SHUTDOWN. Check logs.\r\n");
  EXPECT_EQ(info("shutdown_in_milliseconds"), "(no such field)");
}

TEST_F(ShuttingDown, AfterAnAbortAReplicaThatCatchesUpEndsNothingAndTheNextRequestStartsAfresh) {
  Caller& replica = attach_lagging_replica();
  ASSERT_FALSE(shut_down("NOSAVE"));
  ASSERT_EQ(say("SHUTDOWN ABORT"), kOk);
  catch_up(replica);
  ASSERT_FALSE(has_ended());
  EXPECT_TRUE(shut_down());
  EXPECT_EQ(names_in(".", "dump"), "dump.rdb");
}

TEST_F(ShuttingDown, AnAbortThatComesRightBehindTheLastAcknowledgementStillHolds) {
  Caller& replica = attach_lagging_replica();
  ASSERT_FALSE(shut_down());
  acknowledge(replica, offset());
  Caller& aborter = connect();
  ASSERT_EQ(aborter("SHUTDOWN ABORT"), kOk);
  EXPECT_FALSE(has_ended());
}

TEST_F(ShuttingDown, OnceTheDataAreSavedItIsTooLateToAbort) {
  attach_lagging_replica();
  ASSERT_FALSE(shut_down());
  ASSERT_TRUE(node_->shutdown.begin({.now = true}));
  EXPECT_FALSE(node_->shutdown.abort());
  run_ready();
  EXPECT_TRUE(has_ended());
}

TEST_F(ShuttingDown, ASaveThatFailsBehindTheWaitIsToldToTheCallerAndHeldWritesGoOn) {
  Caller& replica = attach_lagging_replica();
  obstruct_saves();
  Caller& stopper = connect();
  Caller& writer = connect();
  ASSERT_EQ(stopper("SHUTDOWN"), "");
  ASSERT_EQ(writer("SET b 2"), "");
  catch_up(replica);
  EXPECT_TRUE(
      holds(stopper.take(), "-ERR Errors trying to SHUTDOWN. Check logs. The final RDB snapshot could not"));
  EXPECT_EQ(writer.take(), kOk);
  EXPECT_TRUE(holds(replica.take(), as_arrays("SET b 2")));
}

TEST_F(ShuttingDown, ClientsAndReplicasAreLetGoAndTheSocketFileIsRemoved) {
  ASSERT_TRUE(start({{"port", "0"}, {"unixsocket", "node.sock"}}));
  ASSERT_TRUE(node_->acceptor.listen());
  ASSERT_EQ(names_in(".", "node.sock"), "node.sock");
  Caller& replica = attach_replica(replica_);
  Caller& blocked = connect();
  ASSERT_EQ(blocked("BLPOP list 0"), "");
  ASSERT_TRUE(shut_down());
  EXPECT_EQ(blocked.take() + replica.take(), "");
  EXPECT_TRUE(blocked.is_closed());
  EXPECT_TRUE(replica.is_closed());
  EXPECT_EQ(names_in(".", "node.sock"), "");
  EXPECT_TRUE(logged().ends_with("Skein is now ready to exit, bye bye...\n"));
}

}  // namespace
}  // namespace skein::test_files
