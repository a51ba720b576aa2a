// Hashes, sets, lists and sorted sets: what replicas are sent, shapes of RESP3, and what a key is when
// nothing is left. What they answer is compared with redis-server (tests/integration/differential.py).
#include "fixture.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class Collections : public CommandTest {};

TEST_F(Collections, ReplicasHearWhatCameOfIt) {
  run("HSET", "h", "f", "0.1");
  run("HINCRBYFLOAT", "h", "f", "0.2");
  run("SADD", "s", "a");
  run("SPOP", "s");
  run("RPUSH", "l", "1", "2", "3", "4");
  run("LMPOP", "2", "none", "l", "RIGHT", "COUNT", "9");
  run("RPUSH", "l", "1", "2");
  run("BLMOVE", "l", "m", "LEFT", "RIGHT", "0");
  run("BRPOPLPUSH", "l", "m", "0");
  run("ZADD", "z", "1", "a", "2", "b");
  run("BZMPOP", "0", "1", "z", "MAX", "COUNT", "5");
  EXPECT_THAT(take_effects(),
              ElementsAre("0 HSET h f 0.1", "0 HSET h f 0.3", "0 SADD s a", "0 SREM s a", "0 RPUSH l 1 2 3 4",
                          "0 RPOP l 4", "0 RPUSH l 1 2", "0 LMOVE l m LEFT RIGHT", "0 RPOPLPUSH l m",
                          "0 ZADD z 1 a 2 b", "0 ZPOPMAX z 2"));
}

TEST_F(Collections, WhatChanceTookIsToldByName) {
  for (int i = 0; i < 3000; ++i) run("SADD", "s", std::to_string(i));
  take_effects();
  run("SPOP", "s", "2000");
  const auto told = take_effects();
  std::size_t removed = 0;
  for (const auto& effect : told) {
    EXPECT_TRUE(effect.starts_with("0 SREM s ")) << effect.substr(0, 40);
    removed += static_cast<std::size_t>(std::count(effect.begin(), effect.end(), ' ')) - 2;
  }
  EXPECT_EQ(removed, 2000U);
}

TEST_F(Collections, NothingIsToldWhereNothingChanged) {
  run("HDEL", "none", "f");
  run("SADD", "s", "a");
  take_effects();
  const auto dirty = keyspace.context().unsaved.count();
  run("SADD", "s", "a");
  run("SREM", "s", "b");
  run("LPUSHX", "none", "a");
  run("ZADD", "none", "XX", "1", "a");
  run("LTRIM", "none", "0", "1");
  run("SINTERSTORE", "other", "none");
  EXPECT_THAT(take_effects(), IsEmpty());
  EXPECT_EQ(keyspace.context().unsaved.count(), dirty);
  EXPECT_EQ(run("EXISTS", "none", "other"), integer(0));
}

// The same members as numbers in order, and among texts.
TEST_F(Collections, SetsOfNumbersAreComparedAsOthersAre) {
  Random random(5);
  for (int round = 0; round < 200; ++round) {
    for (const char* name : {"a", "b", "c"}) {
      for (std::uint64_t i = random.below(60); i > 0; --i) {
        const std::string number = std::to_string(static_cast<std::int64_t>(random.below(100)) - 50);
        run("SADD", name, number);
        run("SADD", std::string("mixed ") + name, number);
      }
      run("SADD", std::string("mixed ") + name, std::string("only ") + name);
    }
    for (const char* call : {"SINTERSTORE", "SDIFFSTORE"}) {
      run(call, "of numbers", "a", "b", "c");
      run(call, "of all", "mixed a", "mixed b", "mixed c");
      run("SREM", "of all", "only a");
      EXPECT_EQ(run("SCARD", "of numbers"), run("SCARD", "of all"));
      run("SDIFFSTORE", "difference", "of numbers", "of all");
      EXPECT_EQ(run("EXISTS", "difference"), integer(0));
    }
    EXPECT_EQ(run("SINTERCARD", "3", "a", "b", "c"), run("SINTERCARD", "3", "mixed a", "mixed b", "mixed c"));
    EXPECT_EQ(run("SINTERCARD", "2", "a", "a"), run("SCARD", "a"));
    run("FLUSHALL");
  }
}

TEST_F(Collections, ARangeOfRanksHasNoLimit) {
  run("ZADD", "z", "1", "a", "2", "b", "3", "c");
  EXPECT_EQ(run("ZRANGE", "z", "0", "-1", "LIMIT", "1", "-1"), bulks({"a", "b", "c"}));
  EXPECT_EQ(run("ZRANGE", "z", "0", "1", "REV", "LIMIT", "2", "-1"), bulks({"c", "b"}));
  EXPECT_EQ(run("ZRANGESTORE", "d", "z", "0", "-1", "LIMIT", "1", "-1"), integer(3));
}

TEST_F(Collections, CardinalitiesUpToALimit) {
  for (const int size : {100, 1000}) {
    run("FLUSHALL");
    for (int i = 0; i < size; ++i) {
      const std::string member = "m" + std::to_string(i);
      run("SADD", "s", member);
      if (i % 2 == 0) run("SADD", "t", member);
      run("ZADD", "z", std::to_string(i), member);
    }
    for (const int limit : {1, 40, 50, size / 2, size}) {
      const std::string text = std::to_string(limit);
      const auto common = integer(std::min(limit, size / 2));
      EXPECT_EQ(run("SINTERCARD", "2", "s", "t", "LIMIT", text), common) << size;
      EXPECT_EQ(run("ZINTERCARD", "2", "z", "t", "LIMIT", text), common) << size;
      EXPECT_EQ(run("ZINTERCARD", "2", "z", "s", "LIMIT", text), integer(limit)) << size;
    }
  }
}

TEST_F(Collections, WhatIsNoNumberCountsAsZeroOnceItIsAggregated) {
  run("ZADD", "a", "0", "m");
  run("ZADD", "b", "5", "m", "1", "x");
  EXPECT_EQ(run("ZINTER", "2", "a", "b", "WEIGHTS", "inf", "1", "WITHSCORES"),
            "*2\r\n$1\r\nm\r\n$1\r\n5\r\n");
  EXPECT_EQ(run("ZINTER", "2", "b", "a", "WEIGHTS", "1", "inf", "WITHSCORES"),
            "*2\r\n$1\r\nm\r\n$1\r\n5\r\n");
}

TEST_F(Collections, AKeyGoesWithItsLastElement) {
  run("HSET", "k", "f", "v");
  run("HDEL", "k", "f", "g");
  run("SADD", "k", "a");
  run("SREM", "k", "a");
  run("RPUSH", "k", "a");
  run("LREM", "k", "0", "a");
  run("ZADD", "k", "1", "a");
  run("ZREMRANGEBYRANK", "k", "0", "-1");
  EXPECT_EQ(run("EXISTS", "k"), integer(0));
  EXPECT_EQ(keyspace.db(0).size(), 0U);
}

TEST_F(Collections, AnExpiryStaysWhileElementsChange) {
  run("RPUSH", "l", "a");
  run("PEXPIRE", "l", "5000");
  for (int i = 0; i < 500; ++i) run("RPUSH", "l", "another element");
  EXPECT_EQ(run("PTTL", "l"), integer(5000));
  EXPECT_EQ(keyspace.db(0).expiring(), 1U);
}

// A count far below zero would be told for ever.
TEST_F(Collections, WhoIsOwedTooMuchIsToldNoMore) {
  run("SADD", "s", "a", "b");
  run("HSET", "h", "f", "v");
  run("ZADD", "z", "1", "m");
  for (const char* call : {"SRANDMEMBER s -9000000000000000000", "HRANDFIELD h -9000000000000000000",
                           "ZRANDMEMBER z -9000000000000000000"}) {
    client().session.output().set_bound(100'000);
    client().line(call);
    EXPECT_LT(client().session.output().size(), 300'000U);
  }
}

}  // namespace
}  // namespace skein
