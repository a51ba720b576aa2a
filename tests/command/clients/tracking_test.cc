// Clients that cache what they read, and what they are told when it has changed.
#include "tracking_fixture.h"

using namespace std::chrono_literals;

namespace skein {
namespace {

TEST_F(ClientTracking, AKeyThatWasReadIsToldOfOnce) {
  EXPECT_EQ(track(), ok());
  reader.run("GET", "k");
  reader.run("GET", "k");
  reader.run("MGET", "one", "two");
  run("SET", "other", "v");
  EXPECT_EQ(reader.take_output(), "");
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), invalidated({"k"}));
  run("SET", "k", "w");
  EXPECT_EQ(reader.take_output(), "");
  run("MSET", "one", "1", "two", "2");
  EXPECT_EQ(reader.take_output(), invalidated({"one"}) + invalidated({"two"}));
}

TEST_F(ClientTracking, EveryReadCountsAndNoWrite) {
  track();
  run("RPUSH", "list", "v");
  run("SET", "k", "v");
  const std::vector<std::vector<std::string>> reads = {{"EXISTS", "k"}, {"TYPE", "k"},
                                                       {"TTL", "k"},    {"OBJECT", "ENCODING", "k"},
                                                       {"STRLEN", "k"}, {"LRANGE", "k", "0", "1"}};
  for (const auto& read : reads) {
    reader.run(read);
    run("SET", "k", "v");
    EXPECT_EQ(reader.take_output(), invalidated({"k"})) << read[0];
  }
  const std::vector<std::vector<std::string>> writes = {{"SET", "k", "v"},
                                                        {"GETEX", "k", "EX", "100"},
                                                        {"GETSET", "k", "v"},
                                                        {"APPEND", "k", ""}};
  for (const auto& write : writes) {
    reader.run(write);
    run("SET", "k", "v");
    EXPECT_EQ(reader.take_output(), "") << write[0];
  }
}

TEST_F(ClientTracking, OnlyWhatChangesTheValueIsTold) {
  track();
  const auto told = [&](const std::vector<std::string>& change) {
    reader.run("EXISTS", "k", "s", "set");
    client().run(change);
    return reader.take_output();
  };
  EXPECT_EQ(told({"SET", "k", "1"}), invalidated({"k"}));
  for (const std::vector<std::string>& nothing : {std::vector<std::string>{"SETNX", "k", "2"},
                                                  {"PERSIST", "k"},
                                                  {"SETRANGE", "k", "0", ""},
                                                  {"TOUCH", "k"},
                                                  {"DEL", "nokey"},
                                                  {"SREM", "set", "x"}}) {
    EXPECT_EQ(told(nothing), "") << nothing[0];
  }
  EXPECT_EQ(told({"EXPIRE", "k", "100"}), invalidated({"k"}));
  EXPECT_EQ(told({"RENAME", "k", "set"}), invalidated({"k"}) + invalidated({"set"}));
  EXPECT_EQ(told({"COPY", "set", "k"}), invalidated({"k"}));
  EXPECT_EQ(told({"UNLINK", "k"}), invalidated({"k"}));
  // Written over by the same, where redis does not look.
  EXPECT_EQ(told({"HSET", "k", "f", "v"}), invalidated({"k"}));
  EXPECT_EQ(told({"HSET", "k", "f", "v"}), invalidated({"k"}));
  EXPECT_EQ(told({"XADD", "s", "1-1", "f", "v"}), invalidated({"s"}));
  run("XGROUP", "CREATE", "s", "g", "$");
  reader.take_output();
  EXPECT_EQ(told({"XGROUP", "DESTROY", "s", "g"}), "");
}

// A client that does not know of databases could not tell two keys of one name apart.
TEST_F(ClientTracking, TheDatabaseDoesNotCount) {
  track();
  reader.run("GET", "k");
  run("SWAPDB", "0", "1");
  EXPECT_EQ(reader.take_output(), "");
  run("SELECT", "3");
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), invalidated({"k"}));
}

TEST_F(ClientTracking, WhatAClientChangesItselfComesBehindTheReply) {
  track();
  reader.run("GET", "k");
  EXPECT_EQ(reader.run("SET", "k", "v"), ok() + invalidated({"k"}));
  reader.run("MULTI");
  reader.run("GET", "k");
  reader.run("SET", "k", "w");
  reader.run("FLUSHALL");
  reader.run("PING");
  EXPECT_EQ(reader.run("EXEC"),
            "*4\r\n" + bulk("v") + ok() + ok() + status("PONG") + invalidated({"k"}) + kAllInvalidated);
}

TEST_F(ClientTracking, RepliesThatAreOffSilenceNoInvalidation) {
  track();
  reader.run("GET", "k");
  reader.run("CLIENT", "REPLY", "SKIP");
  EXPECT_EQ(reader.run("SET", "k", "v"), invalidated({"k"}));
  EXPECT_EQ(reader.run("PING"), status("PONG"));
}

TEST_F(ClientTracking, NoloopLeavesOutWhatAClientDoesItself) {
  track("NOLOOP");
  reader.run("GET", "k");
  EXPECT_EQ(reader.run("SET", "k", "v"), ok());
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), "") << "it had not been read again";
  reader.run("GET", "k");
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), invalidated({"k"}));
  EXPECT_EQ(reader.run("FLUSHALL"), ok() + kAllInvalidated);
}

TEST_F(ClientTracking, AKeyThatExpiresHasChanged) {
  track();
  const auto set_and_wait = [&] {
    run("SET", "k", "v", "PX", "100");
    reader.run("GET", "k");
    advance(101ms);
  };
  set_and_wait();
  EXPECT_EQ(reader.take_output(), "") << "nobody has come upon it";
  run("GET", "k");
  EXPECT_EQ(reader.take_output(), invalidated({"k"}));
  set_and_wait();
  EXPECT_EQ(reader.run("GET", "k"), "_\r\n" + invalidated({"k"}));
  track("NOLOOP");
  set_and_wait();
  EXPECT_EQ(reader.run("GET", "k"), "_\r\n");
  // The server itself, in passing.
  set_and_wait();
  keyspace.context().caller = 0;
  for (int i = 0; i < 100 && keyspace.db(0).size() != 0; ++i) keyspace.db(0).expire_some(1000);
  EXPECT_EQ(reader.take_output(), invalidated({"k"}));
}

TEST_F(ClientTracking, WhenAllKeysGoEverybodyIsTold) {
  track();
  reader.run("GET", "k");
  run("FLUSHALL");
  EXPECT_EQ(reader.take_output(), kAllInvalidated);
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), "") << "it is not known as read any more";
  run("FLUSHDB");
  EXPECT_EQ(reader.take_output(), kAllInvalidated) << "although it has read nothing since";
  run("SELECT", "3");
  run("FLUSHDB");
  EXPECT_EQ(reader.take_output(), kAllInvalidated) << "although there was nothing";
}

TEST_F(ClientTracking, BcastTellsOfPrefixesWhetherReadOrNot) {
  track("BCAST", "PREFIX", "u:", "PREFIX", "v:");
  reader.run("GET", "w:1");
  run("MSET", "v:1", "1", "u:2", "2", "u:1", "3", "w:1", "4");
  run("DEL", "u:1");
  EXPECT_EQ(reader.take_output(), "") << "before the turn has ended";
  ASSERT_TRUE(tracking.has_broadcasts());
  EXPECT_EQ(told_at_end_of_turn(), invalidated({"u:1", "u:2"}) + invalidated({"v:1"}));
  EXPECT_FALSE(tracking.has_broadcasts());
  EXPECT_EQ(told_at_end_of_turn(), "");
  reader.run("SET", "u:1", "v");
  EXPECT_EQ(told_at_end_of_turn(), invalidated({"u:1"})) << "its own change";
  run("FLUSHALL");
  EXPECT_EQ(reader.take_output(), kAllInvalidated);
}

TEST_F(ClientTracking, BcastWithoutPrefixTellsOfEveryKey) {
  track("BCAST", "NOLOOP");
  reader.run("SET", "mine", "v");
  run("SET", "yours", "v", "PX", "100");
  EXPECT_EQ(told_at_end_of_turn(), invalidated({"yours"}));
  reader.run("SET", "mine", "v");
  EXPECT_EQ(told_at_end_of_turn(), "");
  // Time is nobody's doing, whoever comes upon it.
  advance(101ms);
  EXPECT_EQ(reader.run("GET", "yours"), "_\r\n");
  EXPECT_EQ(told_at_end_of_turn(), invalidated({"yours"}));
}

TEST_F(ClientTracking, ATableThatIsFullForgetsKeysAndSaysSo) {
  track();
  for (const char* key : {"a", "b", "c"}) reader.run("GET", key);
  tracking.set_limit(1);
  const std::vector<std::string> told = texts_of(reader.take_output());
  EXPECT_THAT(told, testing::SizeIs(4)) << "two pushes of two texts";
  EXPECT_EQ(stats_line("stats", "tracking_total_keys"), "tracking_total_keys:1");
  // Whatever finds no place counts as changed, be it the key just read.
  EXPECT_THAT(texts_of(reader.run("EXISTS", "d")), testing::ElementsAre("invalidate", testing::_));
  tracking.set_limit(0);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(reader.run("EXISTS", std::to_string(i)), integer(0));
  EXPECT_EQ(stats_line("stats", "tracking_total_keys"), "tracking_total_keys:101");
}

TEST_F(ClientTracking, InfoCountsClientsKeysAndPrefixes) {
  const auto figures = [&] {
    return std::vector<std::string>{stats_line("clients", "tracking_clients"),
                                    stats_line("stats", "tracking_total_keys"),
                                    stats_line("stats", "tracking_total_items"),
                                    stats_line("stats", "tracking_total_prefixes")};
  };
  using testing::ElementsAre;
  EXPECT_THAT(figures(), ElementsAre("tracking_clients:0", "tracking_total_keys:0", "tracking_total_items:0",
                                     "tracking_total_prefixes:0"));
  BedClient& second = connect();
  BedClient& broad = connect();
  track();
  second.run("CLIENT", "TRACKING", "ON");
  broad.run("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "x", "PREFIX", "y");
  reader.run("MGET", "a", "b");
  second.run("GET", "a");
  broad.run("GET", "c");
  EXPECT_THAT(figures(), ElementsAre("tracking_clients:3", "tracking_total_keys:2", "tracking_total_items:3",
                                     "tracking_total_prefixes:2"));
  run("SET", "a", "v");
  disconnect(broad);
  EXPECT_THAT(figures(), ElementsAre("tracking_clients:2", "tracking_total_keys:1", "tracking_total_items:1",
                                     "tracking_total_prefixes:0"));
}

// Prefixes of several clients lie in one another, and others stand between them in their order.
TEST_F(ClientTracking, EveryPrefixThatAKeyBeginsWithIsToldOf) {
  std::vector<std::pair<std::string, BedClient*>> listeners;
  for (const char* prefix : {"", "a", "ab", "abc", "abcd", "abd", "abba", "b", "ac", "abcx", "abcde"}) {
    BedClient& client = listeners.emplace_back(prefix, &connect()).second[0];
    client.run("HELLO", "3");
    client.run("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", prefix);
  }
  for (const std::string key : {"abcd", "abce", "ab", "a", "c", "abb", "abcdef", "aa"}) {
    run("SET", key, "v");
    tracking.send_broadcasts();
    for (const auto& [prefix, client] : listeners)
      EXPECT_EQ(client->take_output(), key.starts_with(prefix) ? invalidated({key}) : "")
          << prefix << ", " << key;
  }
}

// Nobody can fill memory by reading a key, going, and coming again.
TEST_F(ClientTracking, ReadersThatHaveGoneMakeRoom) {
  track();
  for (int i = 0; i < 1000; ++i) {
    BedClient& passing = connect();
    passing.run("CLIENT", "TRACKING", "ON");
    passing.run("GET", "k");
    disconnect(passing);
  }
  reader.run("GET", "k");
  const std::string items = stats_line("stats", "tracking_total_items");
  EXPECT_LT(std::stoi(items.substr(items.find(':') + 1)), 50);
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), invalidated({"k"}));
}

TEST_F(ClientTracking, AReaderThatHasGoneIsPassedOver) {
  BedClient& second = connect();
  second.run("HELLO", "3");
  second.run("CLIENT", "TRACKING", "ON");
  track();
  second.run("GET", "k");
  reader.run("GET", "k");
  disconnect(second);
  run("SET", "k", "v");
  EXPECT_EQ(reader.take_output(), invalidated({"k"}));
}

}  // namespace
}  // namespace skein
