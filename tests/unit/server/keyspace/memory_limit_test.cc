// maxmemory on a whole node. Limits lie a megabyte or more from what is used, which no buffer makes up for.
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include <skein/base/memory.h>

#include "keyspace/memory_limit.h"
#include "peers/wired_fixture.h"

namespace skein {
namespace {

class Maxmemory : public WiredTest {
 protected:
  static constexpr std::int64_t kMegabyte = 1'000'000;

  Maxmemory() { count_this_thread(); }

  // 400 keys of 10 KB.
  void fill() { ASSERT_EQ(run("DEBUG POPULATE 400 key 10000"), "+OK"); }
  void limit_to_used_plus(std::int64_t bytes) {
    limit_ = static_cast<std::int64_t>(allocated_bytes()) + bytes;
    ASSERT_EQ(run(fmt::format("CONFIG SET maxmemory {}", limit_)), "+OK");
  }
  void await_room() {
    wait_for([&] { return node_->memory_limit.exceeded_now() == microseconds{0}; });
  }
  [[nodiscard]] std::size_t keys() const { return node_->keyspace.total_keys(); }

  std::int64_t limit_ = 0;
};

TEST_F(Maxmemory, WithoutEvictionWritesAreRefusedAndReadsAndRemovalsAreNot) {
  boot();
  fill();
  limit_to_used_plus(-kMegabyte);
  EXPECT_EQ(run("SET a 1"), "-OOM command not allowed when used memory > 'maxmemory'.");
  EXPECT_EQ(run("STRLEN key:1; DEL key:1"), ":10000; :1");
  EXPECT_EQ(keys(), 399U);
}

TEST_F(Maxmemory, AWriteBehindTheCallThatMadeRoomIsTaken) {
  boot();
  fill();
  limit_to_used_plus(-kMegabyte);
  EXPECT_EQ(run("FLUSHALL SYNC; SET a 1"), "+OK; +OK");
}

// One turn may run a pipeline of many batches.
TEST_F(Maxmemory, TheLimitIsLookedAtBeforeEachBatch) {
  boot();
  ASSERT_TRUE(node_->config.set("maxmemory", "1"));
  ASSERT_FALSE(node_->memory_limit.refuses());
  node_->turn.begin_batch();
  EXPECT_TRUE(node_->memory_limit.refuses());
}

TEST_F(Maxmemory, LiftingTheLimitEndsTheRefusalAtOnce) {
  boot();
  fill();
  limit_to_used_plus(-kMegabyte);
  EXPECT_TRUE(node_->memory_limit.refuses());
  EXPECT_EQ(run("CONFIG SET maxmemory 0; SET a 1"), "+OK; +OK");
  EXPECT_FALSE(node_->memory_limit.refuses());
}

TEST_F(Maxmemory, AsManyKeysGoAsHaveTo) {
  boot({{"maxmemory-policy", "allkeys-lru"}});
  fill();
  limit_to_used_plus(-2 * kMegabyte);
  await_room();
  EXPECT_GT(keys(), 150U);
  EXPECT_LT(keys(), 250U);
  ASSERT_EQ(run("CONFIG SET maxmemory 0"), "+OK");
  EXPECT_EQ(std::stoul(info("evicted_keys")), 400 - keys());
}

TEST_F(Maxmemory, EvictionGoesOnInTurnsOfItsOwnWhenASliceIsOver) {
  boot({{"maxmemory-policy", "allkeys-random"}, {"maxmemory-eviction-tenacity", "0"}});
  fill();
  ASSERT_TRUE(node_->config.set("maxmemory", std::to_string(allocated_bytes() - 2 * kMegabyte)));
  node_->memory_limit.hold();
  EXPECT_GE(keys(), 400U - 16);
  EXPECT_FALSE(node_->memory_limit.refuses());
  EXPECT_TRUE(wait_for([&] { return keys() < 250; }));
}

TEST_F(Maxmemory, AVolatilePolicyTakesOnlyKeysThatExpireAndThenRefuses) {
  boot({{"maxmemory-policy", "volatile-lru"}, {"maxmemory-eviction-tenacity", "100"}});
  fill();
  ASSERT_EQ(run("EXPIRE key:1 10000; EXPIRE key:2 10000"), ":1; :1");
  limit_to_used_plus(-kMegabyte);
  EXPECT_EQ(code_of(run("SET a 1")), "-OOM");
  EXPECT_EQ(run("EXISTS key:1 key:2; DBSIZE"), ":0; :398");
}

TEST_F(Maxmemory, ReplicasAreToldOfEachEvictedKey) {
  boot({{"maxmemory-policy", "volatile-random"}});
  fill();
  ASSERT_EQ(run("EXPIRE key:7 10000"), ":1");
  Wire& replica = online_replica();
  limit_to_used_plus(-kMegabyte);
  EXPECT_EQ(replica.next(2), "SELECT 0; DEL key:7");
}

TEST_F(Maxmemory, NoKeyGoesBetweenTheCallsOfATransaction) {
  boot({{"maxmemory-policy", "allkeys-random"}});
  fill();
  EXPECT_EQ(run("MULTI; CONFIG SET maxmemory 1; DBSIZE; EXEC"), "+OK; +QUEUED; +QUEUED; +OK :400");
  EXPECT_TRUE(wait_for([&] { return keys() == 0; }));
}

TEST_F(Maxmemory, NoKeyGoesWhileWritersArePaused) {
  boot({{"maxmemory-policy", "allkeys-random"}});
  fill();
  ASSERT_EQ(run("CLIENT PAUSE 1000000 WRITE"), "+OK");
  limit_to_used_plus(-2 * kMegabyte);
  EXPECT_EQ(run("DBSIZE"), ":400");
  ASSERT_EQ(run("CLIENT UNPAUSE; PING"), "+OK; +PONG");
  EXPECT_TRUE(wait_for([&] { return run("DBSIZE") != ":400"; }));
}

TEST_F(Maxmemory, AReplicaLeavesEvictionToItsPrimaryUnlessItIsToldOtherwise) {
  boot({{"maxmemory-policy", "allkeys-random"}});
  Wire& link = be_primary();
  ASSERT_EQ(run("CONFIG SET maxmemory 1"), "+OK");
  feed(link, "SET a 1");
  EXPECT_EQ(run("DBSIZE"), ":2");
  ASSERT_EQ(run("CONFIG SET replica-ignore-maxmemory no"), "+OK");
  EXPECT_TRUE(wait_for([&] { return run("DBSIZE") == ":0"; }));
}

TEST_F(Maxmemory, AClientThatDoesNotReadCostsNobodyAKey) {
  boot({{"maxmemory-policy", "allkeys-random"}});
  fill();
  limit_to_used_plus(kMegabyte);
  Wire& deaf = client();
  for (int i = 0; i < 400; ++i) deaf.send("GET key:0");
  ASSERT_TRUE(wait_for([&] { return static_cast<std::int64_t>(allocated_bytes()) > limit_ + kMegabyte; }));
  EXPECT_EQ(run("SET a 1; DBSIZE"), "+OK; :401");
}

TEST_F(Maxmemory, NobodyIsRefusedWhileFlushedKeysWaitToBeFreed) {
  boot();
  fill();
  limit_to_used_plus(-kMegabyte);
  const BusyThread busy(node_->freeing);
  ASSERT_EQ(run("FLUSHALL ASYNC"), "+OK");
  EXPECT_GT(static_cast<std::int64_t>(allocated_bytes()), limit_);
  EXPECT_EQ(run("SET a 1; SETRANGE large 100000 x"), "+OK; :100001");
}

TEST_F(Maxmemory, NothingIsEvictedDuringASynchronousFlush) {
  boot();
  fill();
  limit_to_used_plus(-kMegabyte);
  BusyThread busy(node_->freeing);
  Wire& flusher = waiting_client("FLUSHALL");
  ASSERT_EQ(run("CONFIG SET maxmemory-policy allkeys-lru; SET a 1"), "+OK; +OK");
  EXPECT_EQ(run("SET b 1"), "+OK");
  busy.release();
  EXPECT_EQ(flusher.next(), "+OK");
  EXPECT_LT(static_cast<std::int64_t>(allocated_bytes()), limit_);
  EXPECT_EQ(keys(), 2U);
}

TEST_F(Maxmemory, AValueThatCanNeverFitIsRefusedWithoutEvictingForIt) {
  boot({{"maxmemory-policy", "allkeys-lru"}});
  fill();
  limit_to_used_plus(kMegabyte);
  EXPECT_EQ(code_of(run(fmt::format("SETRANGE large {} x", limit_))), "-OOM");
  EXPECT_EQ(keys(), 400U);
}

TEST_F(Maxmemory, WhatFitsDependsOnTheKeysThatMayGo) {
  boot();
  fill();
  EXPECT_TRUE(node_->memory_limit.fits(SIZE_MAX));
  limit_to_used_plus(kMegabyte);
  EXPECT_TRUE(node_->memory_limit.fits(kMegabyte / 2));
  EXPECT_FALSE(node_->memory_limit.fits(3 * kMegabyte));
  ASSERT_EQ(run("CONFIG SET maxmemory-policy volatile-lru"), "+OK");
  EXPECT_FALSE(node_->memory_limit.fits(3 * kMegabyte));
  ASSERT_EQ(run("CONFIG SET maxmemory-policy allkeys-lru"), "+OK");
  EXPECT_TRUE(node_->memory_limit.fits(3 * kMegabyte));
  EXPECT_FALSE(node_->memory_limit.fits(SIZE_MAX));
}

TEST_F(Maxmemory, TheTimeAboveTheLimitIsSummedUpUntilResetstat) {
  boot();
  fill();
  limit_to_used_plus(-kMegabyte);
  ASSERT_TRUE(wait_for([&] { return figure("current_eviction_exceeded_time") >= 2; }));
  ASSERT_EQ(run("CONFIG SET maxmemory 0"), "+OK");
  EXPECT_EQ(figure("current_eviction_exceeded_time"), 0);
  EXPECT_GE(figure("total_eviction_exceeded_time"), 2);
  EXPECT_EQ(figure("total_eviction_exceeded_time"), node_->memory_limit.exceeded_in_all() / milliseconds{1});
  ASSERT_EQ(run("CONFIG RESETSTAT"), "+OK");
  EXPECT_EQ(figure("total_eviction_exceeded_time"), 0);
}

TEST(EvictionSlice, GrowsEvenlyUpToTenThenByFifteenPercentAndHasNoEndAtHundred) {
  EXPECT_EQ(eviction_slice(0).count(), 0);
  EXPECT_EQ(eviction_slice(1).count(), 50);
  EXPECT_EQ(eviction_slice(10).count(), 500);
  EXPECT_EQ(eviction_slice(12).count(), 661);
  EXPECT_EQ(eviction_slice(99) / seconds{1}, 126);
  EXPECT_GT(eviction_slice(100), std::chrono::hours{24});
}

TEST(EvictionRuleOfPolicy, IsWhatItsNameSays) {
  const auto is = [](MaxmemoryPolicy policy, EvictionOrder order, bool expiring_only) {
    const auto rule = eviction_rule(policy, 7);
    return rule && rule->order == order && rule->expiring_only == expiring_only && rule->samples == 7;
  };
  EXPECT_TRUE(is(MaxmemoryPolicy::kVolatileLru, EvictionOrder::kLeastRecent, true));
  EXPECT_TRUE(is(MaxmemoryPolicy::kVolatileLfu, EvictionOrder::kLeastFrequent, true));
  EXPECT_TRUE(is(MaxmemoryPolicy::kVolatileRandom, EvictionOrder::kAny, true));
  EXPECT_TRUE(is(MaxmemoryPolicy::kVolatileTtl, EvictionOrder::kSoonestExpiry, true));
  EXPECT_TRUE(is(MaxmemoryPolicy::kAllkeysLru, EvictionOrder::kLeastRecent, false));
  EXPECT_TRUE(is(MaxmemoryPolicy::kAllkeysLfu, EvictionOrder::kLeastFrequent, false));
  EXPECT_TRUE(is(MaxmemoryPolicy::kAllkeysRandom, EvictionOrder::kAny, false));
  EXPECT_FALSE(eviction_rule(MaxmemoryPolicy::kNoEviction, 7));
}

}  // namespace
}  // namespace skein
