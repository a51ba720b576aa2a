// What a node does beside its clients' calls: the sweep, freeing elsewhere, holding writers, a turn's two
// ends.
#include <string>

#include <fmt/format.h>

#include <skein/resp/request_text.h>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class Sweeping : public WiredTest {
 protected:
  // A round of the sweep an hour from now.
  bool sweep_later(int hz = 1) {
    node_->keyspace.context().now = read_wall_clock() + std::chrono::hours{1};
    const bool has_swept = node_->expiry.sweep(hz);
    while (node_->expiry.run_slice()) {
    }
    node_->turn.end();
    return has_swept;
  }
  void add_expired_keys() {
    Database& db = node_->keyspace.db(0);
    for (int i = 0; i < 50'000; ++i) {
      const std::string key = std::to_string(i);
      db.adopt(db.ref(key), OwnedEntry(Entry::create_integer(key, i, UnixMillis{1})), KeyEvent::kSet);
    }
  }
};

TEST_F(Sweeping, ReachesEveryDatabaseAndLeavesKeysWithTimeLeft) {
  boot();
  ASSERT_EQ(run("SET a 1 EX 1000; SET stays 1 EX 100000; SELECT 15; SET b 1 EX 1000"), "+OK; +OK; +OK; +OK");
  EXPECT_TRUE(sweep_later());
  EXPECT_EQ(node_->keyspace.total_keys(), 1U);
  EXPECT_EQ(run("SELECT 0; GET stays"), "+OK; 1");
  EXPECT_EQ(info("expired_keys"), "2");
}

TEST_F(Sweeping, ReplicasAndSubscribersHearOfASweptKey) {
  boot({{"notify-keyspace-events", "Ex"}});
  ASSERT_EQ(run("SELECT 3; SET a 1 EX 1000"), "+OK; +OK");
  Wire& replica = online_replica();
  Wire& subscriber = client();
  subscriber.call("SUBSCRIBE __keyevent@3__:expired");
  sweep_later();
  EXPECT_EQ(replica.next(2), "SELECT 3; DEL a");
  EXPECT_EQ(subscriber.next(), "message __keyevent@3__:expired a");
}

TEST_F(Sweeping, AReplicaDoesNotSweepUntilItIsPromoted) {
  boot();
  feed(be_primary(), "SET a 1 EX 1000");
  EXPECT_FALSE(sweep_later());
  EXPECT_EQ(node_->keyspace.total_keys(), 2U);
  ASSERT_EQ(run("REPLICAOF NO ONE"), "+OK");
  EXPECT_TRUE(sweep_later());
  EXPECT_EQ(node_->keyspace.total_keys(), 1U);
}

TEST_F(Sweeping, DebugSwitchesItOffAndOn) {
  boot();
  ASSERT_EQ(run("DEBUG SET-ACTIVE-EXPIRE 0"), "+OK");
  EXPECT_FALSE(sweep_later());
  ASSERT_EQ(run("DEBUG SET-ACTIVE-EXPIRE 1"), "+OK");
  EXPECT_TRUE(sweep_later());
}

TEST_F(Sweeping, ManyExpiredKeysAreDeletedInSlicesWithoutAnotherCronTick) {
  boot();
  add_expired_keys();
  node_->expiry.sweep(10);
  EXPECT_GT(node_->keyspace.total_keys(), 25'000U);
  EXPECT_TRUE(wait_for([&] { return node_->keyspace.total_keys() < 25'000; }));
}

TEST_F(Sweeping, ACycleThatIsUnfinishedAtTheNextTickIsCountedUntilResetstat) {
  boot();
  add_expired_keys();
  node_->expiry.sweep(10);
  node_->expiry.sweep(10);
  // The commands below run the event loop, which would continue the cycle and change the statistics.
  node_->expiry.set_on(false);
  ASSERT_FALSE(node_->expiry.run_slice());
  EXPECT_GT(node_->expiry.time_spent().count(), 0);
  EXPECT_EQ(info("expired_time_cap_reached_count"), "1");
  ASSERT_EQ(run("CONFIG RESETSTAT"), "+OK");
  EXPECT_EQ(info("expired_time_cap_reached_count"), "0");
  EXPECT_EQ(node_->expiry.time_spent().count(), 0);
}

using FreeingElsewhere = WiredTest;

TEST_F(FreeingElsewhere, FlushesOfSeveralDatabasesArePendingTogetherWhileClientsAreServed) {
  boot();
  ASSERT_EQ(run("DEBUG POPULATE 30; SELECT 1; DEBUG POPULATE 12"), "+OK; +OK; +OK");
  BusyThread busy(node_->freeing);
  EXPECT_EQ(run("FLUSHDB ASYNC; FLUSHALL ASYNC; SET a 1; DBSIZE"), "+OK; +OK; +OK; :1");
  EXPECT_EQ(info("lazyfree_pending_objects"), "42");
  EXPECT_EQ(info("lazyfreed_objects"), "0");
  busy.release();
  ASSERT_TRUE(wait_for([&] { return !node_->lazy_free.frees_tables(); }));
  EXPECT_EQ(info("lazyfree_pending_objects"), "0");
  EXPECT_EQ(info("lazyfreed_objects"), "42");
}

TEST_F(FreeingElsewhere, OnlyTheCallerOfASynchronousFlushWaits) {
  boot();
  for (const auto& [request, replies] :
       {std::pair{"PING; FLUSHALL; PING", "+PONG; +OK; +PONG"},
        {"MULTI; FLUSHDB SYNC; EXEC", "+OK; +QUEUED; +OK"},
        {"EVAL return(redis.call('FLUSHALL')) 0; PING; PING", "+OK; +PONG; +PONG"}}) {
    ASSERT_EQ(run("DEBUG POPULATE 3000"), "+OK");
    BusyThread busy(node_->freeing);
    Wire& flusher = waiting_client(std::string(request) + "; SET later 1");
    EXPECT_EQ(run("DBSIZE"), ":0");
    busy.release();
    EXPECT_EQ(flusher.next(4), std::string(replies) + "; +OK");
    EXPECT_EQ(info("lazyfree_pending_objects"), "0");
  }
}

TEST_F(FreeingElsewhere, AFlushReachesReplicasAtOnceAndOutlivesItsCaller) {
  boot();
  Wire& replica = online_replica();
  ASSERT_EQ(run("SETRANGE large 2000000 x"), ":2000001");
  replica.next(2);
  BusyThread busy(node_->freeing);
  waiting_client("FLUSHALL");
  EXPECT_EQ(replica.next(), "FLUSHALL");
  EXPECT_EQ(run("CLIENT KILL TYPE normal"), ":1");
  EXPECT_EQ(run("SET small 1; FLUSHALL"), "+OK; +OK");
  busy.release();
  EXPECT_TRUE(wait_for([&] { return node_->lazy_free.pending() == 0; }));
}

TEST_F(FreeingElsewhere, AReplicaAppliesTheStreamWhileAFlushIsFreed) {
  boot();
  Wire& link = be_primary();
  const BusyThread busy(node_->freeing);
  feed(link, "SETRANGE large 2000000 x; FLUSHALL SYNC; SET a 1");
  EXPECT_EQ(run("DBSIZE"), ":1");
  EXPECT_EQ(info("lazyfree_pending_objects"), "2");
}

TEST_F(FreeingElsewhere, HugeStringsEmptiedSortedSetsAndManyScriptsAreFreedThere) {
  boot();
  const BusyThread busy(node_->freeing);
  EXPECT_EQ(run("SETRANGE a 70000000 x; SET a small; GET a"), ":70000001; +OK; small");
  EXPECT_EQ(node_->lazy_free.pending(), 1U);
  std::string members = "ZADD z";
  for (int i = 0; i < 10'000; ++i) members += fmt::format(" {0} member{0}", i);
  EXPECT_EQ(run(members + "; ZREMRANGEBYRANK z 0 -1; EXISTS z"), ":10000; :10000; :0");
  EXPECT_EQ(node_->lazy_free.pending(), 2U);
  for (int i = 0; i < 2100; ++i) run(fmt::format("SCRIPT LOAD return({})", i));
  EXPECT_EQ(run("SCRIPT FLUSH ASYNC; EVAL return(7) 0"), "+OK; :7");
  EXPECT_EQ(node_->lazy_free.pending(), 2102U);
}

TEST_F(FreeingElsewhere, OnlyTheCallerOfALargeFunctionFlushWaits) {
  boot();
  const std::string library =
      "#!lua name=large\nlocal kept = {}\nfor i = 1, 20000 do kept[i] = {i} end\n"
      "redis.register_function('count', function() return #kept end)";
  Wire& loader = client();
  std::string request;
  request_text::append(request, {"FUNCTION", "LOAD", library});
  loader.write(request);
  ASSERT_EQ(loader.next(), "large");
  BusyThread busy(node_->freeing);
  Wire& flusher = waiting_client("FUNCTION FLUSH");
  EXPECT_EQ(run("FCALL count 0"), "-ERR Function not found");
  EXPECT_EQ(node_->lazy_free.pending(), 1U);
  busy.release();
  EXPECT_EQ(flusher.next(), "+OK");
}

// While tables are being freed maxmemory refuses nobody.
TEST_F(FreeingElsewhere, AFlushOfNothingPromisesNoRoom) {
  boot();
  const BusyThread busy(node_->freeing);
  ASSERT_EQ(run("FLUSHALL ASYNC"), "+OK");
  EXPECT_FALSE(node_->lazy_free.frees_tables());
}

TEST_F(FreeingElsewhere, TheBytesOfARemovedValueAreKnownUntilItIsFreed) {
  boot({{"hash-max-listpack-entries", "0"}});
  std::string fields = "HSET h";
  for (int i = 0; i < 200; ++i) fields += fmt::format(" field{} {}", i, std::string(100, 'v'));
  ASSERT_EQ(run(fields), ":200");
  BusyThread busy(node_->freeing);
  ASSERT_EQ(run("UNLINK h"), ":1");
  EXPECT_EQ(info("lazyfree_pending_objects"), "1");
  EXPECT_GT(node_->lazy_free.bytes_pending(), 200U * 100);
  EXPECT_FALSE(node_->lazy_free.frees_tables());
  busy.release();
  ASSERT_TRUE(wait_for([&] { return node_->lazy_free.pending() == 0; }));
  EXPECT_EQ(node_->lazy_free.bytes_pending(), 0U);
}

using HoldingWriters = Sweeping;

TEST_F(HoldingWriters, KeysThatExpiredBeforeTheHoldAreInTheOffsetAtWhichWritersStop) {
  boot();
  ASSERT_EQ(run("SET a 1 EX 1000"), "+OK");
  online_replica();
  node_->keyspace.context().now = read_wall_clock() + std::chrono::hours{1};
  ASSERT_TRUE(node_->expiry.sweep(1));
  while (node_->expiry.run_slice()) {
  }
  node_->gatekeeper.pause_writes(GateCause::kManualFailover, true);
  EXPECT_EQ(offset(), size_of("SELECT 0; DEL a"));
}

TEST_F(HoldingWriters, ReplicasAreNotPingedMeanwhile) {
  boot();
  Wire& replica = online_replica();
  ASSERT_EQ(run("CONFIG SET repl-ping-replica-period 1"), "+OK");
  node_->gatekeeper.pause_writes(GateCause::kShutdown, true);
  pass(seconds{3});
  EXPECT_EQ(offset(), 0);
  node_->gatekeeper.pause_writes(GateCause::kShutdown, false);
  pass(seconds{1});
  EXPECT_EQ(replica.next(), "PING");
}

TEST_F(HoldingWriters, ASecondTakeoverIsNotEndedByTheTimeOfTheFirst) {
  boot();
  node_->gatekeeper.pause_for_manual_failover(read_boot_clock());
  node_->gatekeeper.pause_for_manual_failover(read_boot_clock() + seconds{1000});
  waiting_client("SET a 1");
  EXPECT_TRUE(node_->gates.holds_writers());
}

TEST_F(HoldingWriters, TheCallsOfAHeldClientRunInOrderAfterwards) {
  boot();
  node_->gatekeeper.pause_writes(GateCause::kFailover, true);
  Wire& writer = waiting_client("INCR n; GET n; INCR n");
  node_->gatekeeper.pause_writes(GateCause::kFailover, false);
  EXPECT_EQ(writer.next(3), ":1; 1; :2");
}

using EndsOfATurn = WiredTest;

TEST_F(EndsOfATurn, TheBeginningGivesKeysAndCallsTheSameFreshTime) {
  boot();
  node_->keyspace.context().now = {};
  const Now before = read_clocks();
  node_->turn.begin();
  EXPECT_GE(node_->facts.now.mono, before.mono);
  EXPECT_GE(node_->keyspace.context().now.value, before.wall.value);
  EXPECT_EQ(node_->keyspace.context().now.value, node_->facts.now.wall.value);
}

TEST_F(EndsOfATurn, ClientsThatTrackAPrefixHearOfAllItsKeysInOneMessage) {
  boot();
  Wire& cache = client();
  const std::string id = cache.call("CLIENT ID").substr(1);
  cache.call("SUBSCRIBE __redis__:invalidate");
  ASSERT_EQ(client().call("CLIENT TRACKING ON BCAST PREFIX user REDIRECT " + id), "+OK");
  ASSERT_EQ(run("MSET user1 a other b user2 c"), "+OK");
  EXPECT_EQ(cache.next(), "message __redis__:invalidate user1 user2");
}

}  // namespace
}  // namespace skein
