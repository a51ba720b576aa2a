// Clients that listen to channels, and what those are sent who publish.
#include "fixture.h"

#include <set>

#include <skein/base/checksums.h>
#include <skein/base/random.h>
#include <skein/command/table/key_finder.h>
#include <skein/commands/table.h>

namespace skein {
namespace {

std::string count_of(int n) { return integer(n); }

// An array in RESP2, a push in RESP3; numbers are given as replies.
std::string pushed(char kind, const std::vector<std::string>& words) {
  std::string text = fmt::format("{}{}\r\n", kind, words.size());
  for (const std::string& word : words)
    text += word.starts_with(':') || word == "_\r\n" || word == "$-1\r\n" ? word : bulk(word);
  return text;
}

class Pubsub : public CommandTest {
 protected:
  BedClient& listener = connect();
};

TEST_F(Pubsub, MessagesReachWhoListens) {
  EXPECT_EQ(listener.run("SUBSCRIBE", "news", "sport"), pushed('*', {"subscribe", "news", count_of(1)}) +
                                                            pushed('*', {"subscribe", "sport", count_of(2)}));
  EXPECT_EQ(run("PUBLISH", "news", "hello"), integer(1));
  EXPECT_EQ(run("PUBLISH", "weather", "rain"), integer(0));
  EXPECT_EQ(listener.take_output(), pushed('*', {"message", "news", "hello"}));
  EXPECT_EQ(listener.run("UNSUBSCRIBE", "news", "other"),
            pushed('*', {"unsubscribe", "news", count_of(1)}) +
                pushed('*', {"unsubscribe", "other", count_of(1)}));
  EXPECT_EQ(run("PUBLISH", "news", "again"), integer(0));
  EXPECT_EQ(listener.run("UNSUBSCRIBE"), pushed('*', {"unsubscribe", "sport", count_of(0)}));
  EXPECT_EQ(listener.run("UNSUBSCRIBE"), pushed('*', {"unsubscribe", "$-1\r\n", count_of(0)}));
  EXPECT_EQ(channels.count(ChannelKind::kPlain), 0U);
}

TEST_F(Pubsub, PatternsTellWhichMatched) {
  EXPECT_EQ(listener.run("PSUBSCRIBE", "n*s", "\\*x", "*"),
            pushed('*', {"psubscribe", "n*s", count_of(1)}) +
                pushed('*', {"psubscribe", "\\*x", count_of(2)}) +
                pushed('*', {"psubscribe", "*", count_of(3)}));
  EXPECT_EQ(listener.run("SUBSCRIBE", "news"), pushed('*', {"subscribe", "news", count_of(4)}));
  EXPECT_EQ(run("PUBLISH", "news", "m"), integer(3));
  EXPECT_EQ(listener.take_output(), pushed('*', {"message", "news", "m"}) +
                                        pushed('*', {"pmessage", "n*s", "news", "m"}) +
                                        pushed('*', {"pmessage", "*", "news", "m"}));
  EXPECT_EQ(run("PUBLISH", "*x", ""), integer(2));
  EXPECT_EQ(run("PUBSUB", "NUMPAT"), integer(3));
  EXPECT_EQ(run("PUBSUB", "NUMSUB", "news", "*"),
            "*4\r\n" + bulk("news") + integer(1) + bulk("*") + integer(0));
}

TEST_F(Pubsub, ShardChannelsAreAWorldOfTheirOwn) {
  EXPECT_EQ(listener.run("SSUBSCRIBE", "c"), pushed('*', {"ssubscribe", "c", count_of(1)}));
  EXPECT_EQ(listener.run("SUBSCRIBE", "c"), pushed('*', {"subscribe", "c", count_of(1)}));
  EXPECT_EQ(run("SPUBLISH", "c", "m"), integer(1));
  EXPECT_EQ(listener.take_output(), pushed('*', {"smessage", "c", "m"}));
  EXPECT_EQ(run("PUBSUB", "SHARDCHANNELS"), "*1\r\n" + bulk("c"));
  EXPECT_EQ(run("PUBSUB", "SHARDNUMSUB", "c"), "*2\r\n" + bulk("c") + integer(1));
  run("MULTI");
  run("SSUBSCRIBE", "d");
  EXPECT_EQ(run("EXEC"), "*1\r\n" + error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client"));
}

TEST_F(Pubsub, WhoListensInResp2MayDoLittleElse) {
  listener.run("SUBSCRIBE", "c");
  const std::string refused =
      "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
      "context";
  EXPECT_EQ(listener.run("GET", "k"), error(fmt::format(fmt::runtime(refused), "get")));
  EXPECT_EQ(listener.run("CONFIG", "GET", "port"), error(fmt::format(fmt::runtime(refused), "config|get")));
  EXPECT_EQ(listener.run("PING"), "*2\r\n" + bulk("pong") + bulk(""));
  EXPECT_EQ(listener.run("PING", "x"), "*2\r\n" + bulk("pong") + bulk("x"));
  EXPECT_EQ(listener.run("RESET"), status("RESET"));
  EXPECT_EQ(listener.run("PING"), status("PONG"));
  EXPECT_EQ(run("PUBLISH", "c", "m"), integer(0));
}

TEST_F(Pubsub, InResp3PushesStandBetweenReplies) {
  listener.run("HELLO", "3");
  EXPECT_EQ(listener.run("SUBSCRIBE", "c"), pushed('>', {"subscribe", "c", count_of(1)}));
  // Its own message comes behind the reply, and behind all of a transaction's.
  EXPECT_EQ(listener.run("PUBLISH", "c", "m"), integer(1) + pushed('>', {"message", "c", "m"}));
  listener.run("MULTI");
  listener.run("PUBLISH", "c", "n");
  listener.run("PING");
  EXPECT_EQ(listener.run("EXEC"),
            "*2\r\n" + integer(1) + status("PONG") + pushed('>', {"message", "c", "n"}));
  EXPECT_EQ(listener.run("UNSUBSCRIBE", "c"), pushed('>', {"unsubscribe", "c", count_of(0)}));
  EXPECT_EQ(listener.run("UNSUBSCRIBE"), pushed('>', {"unsubscribe", "_\r\n", count_of(0)}));
}

TEST_F(Pubsub, RepliesThatAreOffSilenceNoMessage) {
  listener.run("CLIENT", "REPLY", "OFF");
  EXPECT_EQ(listener.run("PING"), "");
  EXPECT_EQ(listener.run("SUBSCRIBE", "c"), pushed('*', {"subscribe", "c", count_of(1)}));
  run("PUBLISH", "c", "m");
  EXPECT_EQ(listener.take_output(), pushed('*', {"message", "c", "m"}));
  EXPECT_EQ(listener.run("PING"), "");
  EXPECT_EQ(listener.run("UNSUBSCRIBE"), pushed('*', {"unsubscribe", "c", count_of(0)}));
}

TEST_F(Pubsub, ALongMessageIsKeptOnceForAllWhoSpeakAlike) {
  const std::string text(100'000, 'x');
  std::vector<BedClient*> many;
  for (int i = 0; i < 20; ++i) {
    many.push_back(&connect());
    if (i % 2 == 0) many.back()->run("HELLO", "3");
    many.back()->run("SUBSCRIBE", "c");
  }
  EXPECT_EQ(run("PUBLISH", "c", text), integer(20));
  std::size_t memory = 0;
  for (BedClient* one : many) memory += one->session.output().memory();
  EXPECT_LT(memory, 3 * text.size());
  for (std::size_t i = 0; i < many.size(); ++i)
    EXPECT_EQ(many[i]->take_output(), pushed(i % 2 == 0 ? '>' : '*', {"message", "c", text}));
}

TEST_F(Pubsub, ReplicasHearByTheStreamAndMembersOfAClusterByTheBus) {
  run("PUBLISH", "c", "m");
  run("SPUBLISH", "c", "n");
  EXPECT_THAT(take_effects(), testing::ElementsAre("0 PUBLISH c m", "0 SPUBLISH c n"));
}

TEST(PubsubInCluster, MessagesCrossTheBus) {
  CommandBed bed({.cluster_mode = true});
  bed.services.cluster_actions = &bed.actions;
  EXPECT_EQ(bed.run("PUBLISH", "c", "m"), integer(0));
  EXPECT_EQ(bed.run("SPUBLISH", "c", "n"), integer(0));
  EXPECT_THAT(bed.actions.asked, testing::ElementsAre("publish c m", "publish c n to the shard"));
  EXPECT_THAT(bed.take_effects(), testing::IsEmpty());
}

TEST_F(Pubsub, WhenAShardsSlotMovesItsListenersAreTold) {
  listener.run("SSUBSCRIBE", "{a}1", "{a}2", "{b}");
  const std::vector<Slot> moved = {slot_of_key("a")};
  channels.on_slots_moved(moved);
  const std::string told = listener.take_output();
  EXPECT_NE(told.find(pushed('*', {"sunsubscribe", "{a}1",
                                   count_of(told.find("{a}1") < told.find("{a}2") ? 2 : 1)})),
            std::string::npos)
      << told;
  EXPECT_EQ(listener.session.subscriptions->count(ChannelKind::kShard), 1U);
  EXPECT_EQ(run("SPUBLISH", "{a}1", "m"), integer(0));
  EXPECT_EQ(run("SPUBLISH", "{b}", "m"), integer(1));
}

TEST_F(Pubsub, ManyComeAndGoInAnyOrder) {
  Random random{11};
  std::vector<BedClient*> clients;
  std::vector<std::set<std::string>> expected(8);
  for (std::size_t i = 0; i < expected.size(); ++i) clients.push_back(&connect());
  for (int step = 0; step < 4000; ++step) {
    const std::size_t i = random.below(clients.size());
    const std::string name(1, static_cast<char>('a' + random.below(6)));
    if (random.one_in(2)) {
      clients[i]->run("SUBSCRIBE", name);
      expected[i].insert(name);
    } else {
      clients[i]->run("UNSUBSCRIBE", name);
      expected[i].erase(name);
    }
    const std::string heard(1, static_cast<char>('a' + random.below(6)));
    std::int64_t reached = 0;
    for (const auto& names : expected) reached += names.contains(heard) ? 1 : 0;
    ASSERT_EQ(run("PUBLISH", heard, "m"), integer(reached));
    for (std::size_t c = 0; c < clients.size(); ++c) {
      ASSERT_EQ(clients[c]->take_output().empty(), !expected[c].contains(heard));
    }
  }
}

TEST_F(Pubsub, ClientListAndInfoCount) {
  listener.run("SUBSCRIBE", "a", "b");
  listener.run("PSUBSCRIBE", "c*");
  listener.run("SSUBSCRIBE", "d");
  EXPECT_NE(run("CLIENT", "LIST", "TYPE", "pubsub").find("flags=P db=0 sub=2 psub=1 ssub=1 "),
            std::string::npos);
  const std::string info = run("INFO", "stats");
  EXPECT_NE(info.find("pubsub_channels:2\r\npubsub_patterns:1\r\npubsubshard_channels:1\r\n"),
            std::string::npos);
}

TEST(ChannelsOfACall, AreThosePublishedToOrListenedTo) {
  const CommandTable table(all_command_specs());
  const auto found = [&](std::vector<std::string_view> words) {
    const FoundChannels channels = find_channels(*table.resolve(words), words);
    std::string text = channels.are_patterns ? "patterns" : "channels";
    for (const std::string_view name : channels.names) (text += ' ') += name;
    return text;
  };
  EXPECT_EQ(found({"PUBLISH", "a", "text"}), "channels a");
  EXPECT_EQ(found({"SPUBLISH", "a", "text"}), "channels a");
  EXPECT_EQ(found({"SUBSCRIBE", "a", "b"}), "channels a b");
  EXPECT_EQ(found({"SSUBSCRIBE", "a", "b"}), "channels a b");
  EXPECT_EQ(found({"PSUBSCRIBE", "a*", "b"}), "patterns a* b");
  EXPECT_EQ(found({"UNSUBSCRIBE", "a"}), "channels");
  EXPECT_EQ(found({"GET", "a"}), "channels");
}

}  // namespace
}  // namespace skein
