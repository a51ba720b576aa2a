// Who is sent what is published, and what becomes of the lists of listeners as they come and go.
#include <skein/pubsub/channels.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include <skein/base/checksums.h>

namespace skein {
namespace {

std::string taken_from(Session& session) {
  std::string bytes = session.output().str();
  session.output().clear();
  return bytes;
}

// Where the last piece of its output lies: the same for all who share a text.
const char* place_of_last_piece(const Session& session) {
  const char* place = nullptr;
  session.output().for_each_piece(SIZE_MAX, [&](std::string_view piece) { place = piece.data(); });
  return place;
}

std::string words_sent(char kind, const std::vector<std::string>& words) {
  std::string text = kind + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words) text += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return text;
}

class ChannelsTest : public testing::Test {
 protected:
  Session& open(int protocol = 2) {
    sessions_.push_back(std::make_unique<Session>(sessions_.size() + 1, nullptr));
    sessions_.back()->writer().set_protocol(protocol);
    return *sessions_.back();
  }
  // As a connection ends.
  void close(const Session& session) {
    std::erase_if(sessions_, [&](auto& held) {
      if (held.get() != &session) return false;
      channels_.forget(*held);
      return true;
    });
  }
  // The patterns by which `session` is sent what is published there.
  std::vector<std::string> patterns_that_match(Session& session, std::string_view channel) {
    channels_.publish(channel, "m");
    const std::string sent = taken_from(session);
    std::vector<std::string> matched;
    for (const std::string& name : Channels::names_of(session, ChannelKind::kPattern)) {
      if (sent.find(words_sent('*', {"pmessage", name, std::string(channel), "m"})) != std::string::npos)
        matched.push_back(name);
    }
    return matched;
  }

  Channels channels_{7};
  std::vector<std::unique_ptr<Session>> sessions_;
};

TEST_F(ChannelsTest, ALongMessageLiesInOnePlaceForEachProtocol) {
  Session& first = open();
  Session& second = open();
  Session& third = open(3);
  Session& fourth = open(3);
  for (auto& session : sessions_) channels_.subscribe(*session, ChannelKind::kPlain, "c");
  const std::string text(10'000, 'x');
  EXPECT_EQ(channels_.publish("c", text), 4U);
  EXPECT_EQ(place_of_last_piece(first), place_of_last_piece(second));
  EXPECT_EQ(place_of_last_piece(third), place_of_last_piece(fourth));
  EXPECT_NE(place_of_last_piece(first), place_of_last_piece(third));
  // Whoever goes leaves it to the others.
  close(first);
  close(third);
  EXPECT_EQ(taken_from(second), words_sent('*', {"message", "c", text}));
  EXPECT_EQ(taken_from(fourth), words_sent('>', {"message", "c", text}));
}

// And the next stands behind it, so that both are one piece. Who has something else to send first gets a
// copy.
TEST_F(ChannelsTest, ShortMessagesLieInOnePlaceToo) {
  Session& first = open();
  Session& second = open();
  for (auto& session : sessions_) channels_.subscribe(*session, ChannelKind::kPlain, "c");
  Session& busy = open();
  channels_.subscribe(busy, ChannelKind::kPlain, "c");
  busy.writer().ok();
  channels_.publish("c", "m");
  channels_.publish("c", "n");
  EXPECT_EQ(place_of_last_piece(first), place_of_last_piece(second));
  EXPECT_TRUE(first.output().is_one_piece());
  const std::string both = words_sent('*', {"message", "c", "m"}) + words_sent('*', {"message", "c", "n"});
  EXPECT_EQ(taken_from(first), both);
  EXPECT_EQ(taken_from(second), both);
  EXPECT_EQ(taken_from(busy), "+OK\r\n" + both);
}

// The free place is taken by another, who has to be found there when it leaves in turn.
TEST_F(ChannelsTest, ListenersLeaveInAnyOrder) {
  std::vector<Session*> listeners;
  for (int i = 0; i < 5; ++i) {
    listeners.push_back(&open());
    channels_.subscribe(*listeners.back(), ChannelKind::kPlain, "c");
    channels_.subscribe(*listeners.back(), ChannelKind::kPlain, "c");
    channels_.subscribe(*listeners.back(), ChannelKind::kPlain, "d");
  }
  EXPECT_EQ(channels_.subscribers(ChannelKind::kPlain, "c"), 5U) << "twice is once";
  std::set<Session*> left(listeners.begin(), listeners.end());
  for (const std::size_t i : {1, 4, 0, 3, 2}) {
    channels_.unsubscribe(*listeners[i], ChannelKind::kPlain, "c");
    left.erase(listeners[i]);
    EXPECT_EQ(channels_.publish("c", "m"), left.size());
    for (Session* session : listeners) EXPECT_EQ(taken_from(*session).empty(), !left.contains(session));
  }
  EXPECT_EQ(channels_.count(ChannelKind::kPlain), 1U);
  EXPECT_EQ(channels_.publish("d", "m"), 5U);
}

TEST_F(ChannelsTest, ASessionIsForgottenEverywhere) {
  Session& going = open();
  Session& staying = open();
  for (const ChannelKind kind : {ChannelKind::kPlain, ChannelKind::kPattern, ChannelKind::kShard}) {
    channels_.subscribe(going, kind, "both");
    channels_.subscribe(staying, kind, "both");
    channels_.subscribe(going, kind, "alone");
  }
  EXPECT_TRUE(going.shuts(gate::kReceivesPushes));
  channels_.forget(going);
  channels_.forget(going);
  EXPECT_EQ(going.subscriptions, nullptr);
  EXPECT_FALSE(going.shuts(gate::kReceivesPushes));
  for (const ChannelKind kind : {ChannelKind::kPlain, ChannelKind::kPattern, ChannelKind::kShard}) {
    EXPECT_EQ(channels_.count(kind), 1U);
    EXPECT_EQ(channels_.subscribers(kind, "both"), 1U);
  }
  close(going);
  EXPECT_EQ(channels_.publish("both", "m"), 2U);
  EXPECT_TRUE(channels_.has_subscribers());
  close(staying);
  EXPECT_FALSE(channels_.has_subscribers());
}

// Bytes in front that stand for themselves are compared first: none of them may be a sign, nor too many.
TEST_F(ChannelsTest, PatternsMatchAsRedisMatches) {
  Session& session = open();
  for (const char* pattern : {"*", "news", "news*", "n?ws", "n[a-f]ws", "new\\s", "news\\*", "news.*.x"})
    channels_.subscribe(session, ChannelKind::kPattern, pattern);
  using testing::UnorderedElementsAre;
  EXPECT_THAT(patterns_that_match(session, "news"),
              UnorderedElementsAre("*", "news", "news*", "n?ws", "n[a-f]ws", "new\\s"));
  EXPECT_THAT(patterns_that_match(session, "nows"), UnorderedElementsAre("*", "n?ws"));
  EXPECT_THAT(patterns_that_match(session, "news*"), UnorderedElementsAre("*", "news*", "news\\*"));
  EXPECT_THAT(patterns_that_match(session, "news.a.x"), UnorderedElementsAre("*", "news*", "news.*.x"));
  EXPECT_THAT(patterns_that_match(session, "new"), UnorderedElementsAre("*"));
}

// The last pattern takes the place of one that goes.
TEST_F(ChannelsTest, PatternsGoInAnyOrder) {
  Session& session = open();
  std::set<std::string> left = {"a*", "ab*", "abc*", "abcd*"};
  for (const std::string& pattern : left) channels_.subscribe(session, ChannelKind::kPattern, pattern);
  for (const char* pattern : {"ab*", "abcd*", "a*", "abc*"}) {
    channels_.unsubscribe(session, ChannelKind::kPattern, pattern);
    left.erase(pattern);
    EXPECT_EQ(channels_.publish("abcd", "m"), left.size());
    EXPECT_EQ(channels_.count(ChannelKind::kPattern), left.size());
  }
  EXPECT_EQ(session.subscriptions, nullptr);
}

TEST_F(ChannelsTest, WhoListensInSlotsThatMoveIsToldAndOut) {
  Session& only_there = open(3);
  Session& elsewhere_too = open();
  channels_.subscribe(only_there, ChannelKind::kShard, "{a}x");
  channels_.subscribe(elsewhere_too, ChannelKind::kShard, "{a}x");
  channels_.subscribe(elsewhere_too, ChannelKind::kShard, "b");
  channels_.subscribe(elsewhere_too, ChannelKind::kPlain, "a");
  const std::string name = "$12\r\nsunsubscribe\r\n$4\r\n{a}x\r\n";

  const std::vector<Slot> others = {slot_of_key("c"), slot_of_key("{a}x").value == 0 ? Slot{1} : Slot{0}};
  channels_.on_slots_moved(others);
  EXPECT_EQ(channels_.subscribers(ChannelKind::kShard, "{a}x"), 2U);

  const std::vector<Slot> moved = {slot_of_key("c"), slot_of_key("a")};
  channels_.on_slots_moved(moved);
  EXPECT_EQ(taken_from(only_there), ">3\r\n" + name + ":0\r\n");
  EXPECT_EQ(taken_from(elsewhere_too), "*3\r\n" + name + ":1\r\n");
  EXPECT_FALSE(only_there.shuts(gate::kReceivesPushes));
  EXPECT_TRUE(elsewhere_too.shuts(gate::kReceivesPushes));
  EXPECT_EQ(channels_.publish_to_shard("{a}x", "m"), 0U);
  EXPECT_EQ(channels_.publish_to_shard("b", "m"), 1U);
  EXPECT_EQ(channels_.publish("a", "m"), 1U) << "only shard channels are in slots";
}

TEST_F(ChannelsTest, ASlotsChannelsLeaveInTheOrderOfTheirNames) {
  Session& session = open(3);
  for (const char* name : {"{a}d", "{a}b", "z", "{a}c"})
    channels_.subscribe(session, ChannelKind::kShard, name);
  channels_.unsubscribe(session, ChannelKind::kShard, "{a}c");
  channels_.on_slots_moved(std::vector{slot_of_key("a")});
  const std::string told = taken_from(session);
  EXPECT_LT(told.find("{a}b"), told.find("{a}d"));
  EXPECT_EQ(told.find("{a}c"), std::string::npos);
  EXPECT_EQ(channels_.count(ChannelKind::kShard), 1U);
}

// A message must not stand inside the reply of the call that publishes it.
TEST_F(ChannelsTest, MessagesWaitForTheCallUnderWay) {
  Session& session = open(3);
  channels_.subscribe(session, ChannelKind::kPlain, "c");
  const std::string text(5000, 'x');
  session.hold_pushes();
  channels_.publish("c", text);
  session.writer().integer(1);
  EXPECT_EQ(session.output().str(), ":1\r\n");
  session.release_pushes();
  EXPECT_EQ(taken_from(session), ":1\r\n" + words_sent('>', {"message", "c", text}));
}

}  // namespace
}  // namespace skein
