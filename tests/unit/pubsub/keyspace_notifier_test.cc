// What becomes of keys, told on channels: which of it, on which, and at what cost where nobody listens.
#include <skein/pubsub/keyspace_notifier.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <skein/config/settings.h>
#include <skein/pubsub/channels.h>

namespace skein {
namespace {

constexpr std::uint32_t kEveryClass = ~std::uint32_t{0};
constexpr std::uint32_t kBothChannels = kNotifyKeyspace | kNotifyKeyevent;

class KeyspaceNotifierTest : public testing::Test {
 protected:
  KeyspaceNotifierTest() { channels_.subscribe(listener_, ChannelKind::kPattern, "__key*@*__:*"); }
  ~KeyspaceNotifierTest() override { channels_.forget(listener_); }

  // "channel message" for each that comes of it.
  std::vector<std::string> told(KeyEvent event, std::string_view key = "k", int db = 0) {
    const KeyRef ref{key};
    events_.tell({db, ref, event});
    std::vector<std::string> words;
    const std::string sent = listener_.output().str();
    listener_.output().clear();
    // Of *4, pmessage, pattern, channel, message: each text stands on a line of its own.
    std::vector<std::string> lines;
    for (std::size_t at = 0; at < sent.size();) {
      const std::size_t end = sent.find("\r\n", at);
      lines.push_back(sent.substr(at, end - at));
      at = end + 2;
    }
    for (std::size_t i = 0; i + 8 < lines.size(); i += 9) words.push_back(lines[i + 6] + ' ' + lines[i + 8]);
    return words;
  }

  KeyEvents events_;
  Channels channels_{7};
  Session listener_{1, nullptr};
  KeyspaceNotifier notices_{events_, channels_};
};

using testing::ElementsAre;
using testing::IsEmpty;

TEST_F(KeyspaceNotifierTest, TellByKeyAndByEvent) {
  notices_.set(kBothChannels | kNotifyString);
  EXPECT_THAT(told(KeyEvent::kSet, "some key", 12),
              ElementsAre("__keyspace@12__:some key set", "__keyevent@12__:set some key"));
  notices_.set(kNotifyKeyspace | kNotifyString);
  EXPECT_THAT(told(KeyEvent::kSet), ElementsAre("__keyspace@0__:k set"));
  notices_.set(kNotifyKeyevent | kNotifyString);
  EXPECT_THAT(told(KeyEvent::kSet), ElementsAre("__keyevent@0__:set k"));
}

TEST_F(KeyspaceNotifierTest, TellOnlyTheClassesAskedFor) {
  notices_.set(kNotifyKeyevent | kNotifyGeneric | kNotifyExpired);
  EXPECT_THAT(told(KeyEvent::kDel), ElementsAre("__keyevent@0__:del k"));
  EXPECT_THAT(told(KeyEvent::kExpired), ElementsAre("__keyevent@0__:expired k"));
  for (const KeyEvent other :
       {KeyEvent::kSet, KeyEvent::kEvicted, KeyEvent::kLpush, KeyEvent::kSadd, KeyEvent::kHset,
        KeyEvent::kZadd, KeyEvent::kXadd, KeyEvent::kNew, KeyEvent::kKeymiss}) {
    EXPECT_THAT(told(other), IsEmpty());
  }
}

TEST_F(KeyspaceNotifierTest, EveryEventButARecountHasAName) {
  notices_.set(kEveryClass);
  for (int i = 0; i <= static_cast<int>(KeyEvent::kKeymiss); ++i) {
    const auto event = static_cast<KeyEvent>(i);
    const std::size_t wanted = event == KeyEvent::kRecounted || event == KeyEvent::kGroupChanged ? 0 : 2;
    EXPECT_EQ(told(event).size(), wanted) << i;
  }
}

// Every change to a key would cost something otherwise.
TEST_F(KeyspaceNotifierTest, ListenToNothingThatNobodyCanBeTold) {
  for (const std::uint32_t useless : {std::uint32_t{0}, kEveryClass & ~kBothChannels, kBothChannels}) {
    notices_.set(kEveryClass);
    EXPECT_TRUE(events_.has_listeners());
    notices_.set(useless);
    EXPECT_FALSE(events_.has_listeners()) << useless;
  }
}

TEST_F(KeyspaceNotifierTest, ReachWhoeverListensToTheVeryChannel) {
  notices_.set(kBothChannels | kNotifyGeneric);
  channels_.forget(listener_);
  EXPECT_THAT(told(KeyEvent::kDel), IsEmpty());
  channels_.subscribe(listener_, ChannelKind::kPlain, "__keyevent@0__:del");
  events_.tell({0, KeyRef{"k"}, KeyEvent::kDel});
  EXPECT_EQ(listener_.output().str(), "*3\r\n$7\r\nmessage\r\n$18\r\n__keyevent@0__:del\r\n$1\r\nk\r\n");
}

}  // namespace
}  // namespace skein
