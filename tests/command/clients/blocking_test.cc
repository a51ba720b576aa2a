// Calls that wait for a key: who is served, when, and how a wait ends.
#include "fixture.h"

namespace skein {
namespace {

using namespace std::chrono_literals;

class Blocking : public CommandTest {
 protected:
  std::string answer(std::string_view key, std::string_view element) {
    return array({bulk(key), bulk(element)});
  }
};

TEST_F(Blocking, WhoHasWaitedLongestIsServedFirst) {
  BedClient& first = connect();
  BedClient& second = connect();
  EXPECT_EQ(first.run("BLPOP", "a", "b", "0"), "");
  EXPECT_EQ(second.run("BRPOP", "b", "0"), "");
  EXPECT_EQ(run("RPUSH", "b", "1", "2", "3"), integer(3));
  EXPECT_EQ(first.take_output(), answer("b", "1"));
  EXPECT_EQ(second.take_output(), answer("b", "3"));
  EXPECT_FALSE(first.suspended());
  EXPECT_EQ(run("LRANGE", "b", "0", "-1"), array({bulk("2")}));
  EXPECT_THAT(take_effects(), ::testing::ElementsAre("0 RPUSH b 1 2 3", "0 LPOP b", "0 RPOP b"));
}

TEST_F(Blocking, OneElementServesOne) {
  BedClient& first = connect();
  BedClient& second = connect();
  first.run("BLPOP", "a", "0");
  second.run("BLPOP", "a", "0");
  EXPECT_EQ(run("RPUSH", "a", "1"), integer(1));
  EXPECT_EQ(first.take_output(), answer("a", "1"));
  EXPECT_EQ(second.take_output(), "");
  // He keeps his place, also behind what was in vain.
  run("RPUSH", "a", "2");
  EXPECT_EQ(second.take_output(), answer("a", "2"));
  EXPECT_EQ(run("EXISTS", "a"), integer(0));
}

TEST_F(Blocking, WhatWasMovedServesTheNext) {
  BedClient& last = connect();
  BedClient& middle = connect();
  last.run("BLPOP", "c", "0");
  middle.run("BLMOVE", "b", "c", "LEFT", "RIGHT", "0");
  run("RPUSH", "b", "x");
  EXPECT_EQ(middle.take_output(), bulk("x"));
  EXPECT_EQ(last.take_output(), answer("c", "x"));
}

TEST_F(Blocking, WhoHasWaitedIsServedAlsoWithoutMemoryForMore) {
  BedClient& waiter = connect();
  waiter.run("BLMOVE", "a", "b", "LEFT", "LEFT", "0");
  run("RPUSH", "there", "1", "2");
  facts.gates |= gate::kMemory;
  facts.is_memory_short = [] { return true; };
  EXPECT_EQ(run("RENAME", "there", "a"), ok());
  EXPECT_EQ(waiter.take_output(), bulk("1"));
}

TEST_F(Blocking, ATransactionServesWhenItIsOver) {
  BedClient& waiter = connect();
  waiter.run("BLPOP", "a", "0");
  run("MULTI");
  run("RPUSH", "a", "1");
  run("DEL", "a");
  run("EXEC");
  EXPECT_TRUE(waiter.suspended()) << "there is nothing any more";
  run("MULTI");
  run("RPUSH", "a", "1", "2");
  run("LPOP", "a");
  run("EXEC");
  EXPECT_EQ(waiter.take_output(), answer("a", "2"));
}

TEST_F(Blocking, InATransactionNobodyWaits) {
  run("MULTI");
  run("BLPOP", "a", "0");
  run("BLMOVE", "a", "b", "LEFT", "LEFT", "0");
  run("BZPOPMIN", "a", "0");
  EXPECT_EQ(run("EXEC"), "*3\r\n*-1\r\n$-1\r\n*-1\r\n");
}

TEST_F(Blocking, AnotherTypeIsWaitedOut) {
  BedClient& list = connect();
  BedClient& zset = connect();
  list.run("BLPOP", "a", "0");
  zset.run("BZPOPMAX", "a", "0");
  run("SET", "a", "text");
  EXPECT_TRUE(list.suspended());
  run("DEL", "a");
  run("ZADD", "a", "2", "m");
  EXPECT_TRUE(list.suspended());
  EXPECT_EQ(zset.take_output(), array({bulk("a"), bulk("m"), bulk("2")}));
  run("RPUSH", "a", "1");
  EXPECT_EQ(list.take_output(), answer("a", "1"));
}

TEST_F(Blocking, TimeEndsAWaitAndIsNotProlonged) {
  BedClient& waiter = connect();
  waiter.run("BLPOP", "a", "1.5");
  advance(1s);
  // Woken in vain: somebody else was faster.
  run("MULTI");
  run("RPUSH", "a", "1");
  run("RPOP", "a");
  run("EXEC");
  waiting.give_up_overdue(facts.now.mono);
  EXPECT_TRUE(waiter.suspended());
  advance(600ms);
  waiting.give_up_overdue(facts.now.mono);
  EXPECT_EQ(waiter.take_output(), "*-1\r\n");
}

TEST_F(Blocking, KeysComeInOtherWaysToo) {
  const std::vector<std::vector<std::string>> ways{{"RENAME", "there", "a"},
                                                   {"COPY", "there", "a"},
                                                   {"SWAPDB", "0", "1"}};
  for (const auto& way : ways) {
    run("FLUSHALL");
    run("RPUSH", "there", "1");
    run("SELECT", "1");
    run("RPUSH", "a", "1");
    run("SELECT", "0");
    BedClient& waiter = connect();
    waiter.run("BLPOP", "a", "0");
    client().run(way);
    EXPECT_EQ(waiter.take_output(), answer("a", "1")) << way[0];
  }
}

TEST_F(Blocking, WhoHasGoneIsPassedOver) {
  BedClient& gone = connect();
  BedClient& waiter = connect();
  gone.run("BLPOP", "a", "a", "b", "0");
  waiter.run("BLPOP", "a", "0");
  disconnect(gone);
  run("RPUSH", "a", "1");
  EXPECT_EQ(waiter.take_output(), answer("a", "1"));
  // Nobody listens once nobody waits.
  EXPECT_FALSE(keyspace.context().events.has_listeners());
}

}  // namespace
}  // namespace skein
