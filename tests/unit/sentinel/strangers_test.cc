// What others say, who may be anybody that reaches a server.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include <skein/sentinel/hello.h>
#include <skein/sentinel/sentinel.h>

namespace skein::sentinel {
namespace {

TEST(Hello, IsReadAsItIsWritten) {
  const std::string text = "10.0.0.9,26379," + std::string(40, 'a') + ",7,shop,10.0.0.1,6379,3";
  const auto hello = read_hello(text);
  ASSERT_TRUE(hello);
  EXPECT_EQ("shop", hello->shard);
  EXPECT_EQ(text, write_hello(*hello));
}

TEST(Hello, IsPassedOverWhereAWordIsWrong) {
  const std::string id(40, 'a');
  for (const std::string& text :
       {std::string(), std::string(",,,,,,,"), "10.0.0.9,99999," + id + ",7,shop,10.0.0.1,6379,3",
        "10.0.0.9,26379," + id + ",x,shop,10.0.0.1,6379,3", "10.0.0.9,26379," + id + ",7,shop,10.0.0.1,6379",
        "10.0.0.9,26379," + id + ",7,shop,10.0.0.1,6379,3,4",
        "10.0.0.9\n,26379," + id + ",7,shop,10.0.0.1,6379,3",
        std::string("10.0.0.9,26379,abc,7,shop,10.0.0.1,6379,3")})
    EXPECT_FALSE(read_hello(text)) << text;
}

TEST(Hello, OfSentinelsWithoutEndAreNotAllKept) {
  const Now now{MonoTime{seconds{1000}}, {1'700'000'000'000}};
  Sentinel sentinel(Random(1), now);
  ASSERT_TRUE(sentinel.apply_line({"monitor", "shop", "10.0.0.1", "6379", "1"},
                                  [](const std::string&) { return true; }));
  sentinel.start(26379, now);
  for (int i = 0; i < 10'000; ++i)
    (void)sentinel.on_hello(fmt::format("10.1.{}.{},26379,{:040x},0,shop,10.0.0.1,6379,0", i / 250, i % 250,
                                        i),
                            now);
  EXPECT_LE(sentinel.find("shop")->sentinels.size(), 250U);
}

// A Sentinel that has restarted with a primary at 10.0.0.1, a replica at 10.0.0.2 and one other Sentinel. No
// server answers it.
class RestartedSentinel : public testing::Test {
 protected:
  using Line = std::vector<std::string>;

  static Now after(milliseconds time) { return {MonoTime{seconds{1000}} + time, {1'700'000'000'000}}; }
  void start(std::vector<Line> lines) {
    lines.insert(lines.begin(), {Line{"monitor", "shop", "10.0.0.1", "6379", "2"},
                                 Line{"known-replica", "shop", "10.0.0.2", "6379"}});
    for (const Line& line : lines)
      ASSERT_TRUE(sentinel_.apply_line(line, [](const std::string&) { return true; }));
    sentinel_.start(26379, after({}));
  }
  // Sends a direct hello message, and returns the primary's address afterwards.
  std::string hear(const std::string& primary, int epoch, milliseconds time = {},
                   bool has_logged_in = false) {
    sentinel_.on_hello(fmt::format("10.0.1.2,26379,{},{},shop,{},6379,{}", peer_id_, epoch, primary, epoch),
                       after(time), has_logged_in);
    return sentinel_.find("shop")->current_address().host;
  }
  bool waits(milliseconds time) { return sentinel_.find("shop")->awaits_hello(after(time).mono); }

  const std::string peer_id_ = std::string(40, 'a');
  const Line peer_{"known-sentinel", "shop", "10.0.1.2", "26379", peer_id_};
  const Line password_{"auth-pass", "shop", "secret"};
  Sentinel sentinel_{Random(1), after({})};
};

TEST_F(RestartedSentinel, DoesNotWaitWithoutPeers) {
  start({});
  EXPECT_FALSE(waits({}));
}

TEST_F(RestartedSentinel, WaitsForAHelloForThreeSeconds) {
  start({peer_});
  EXPECT_TRUE(waits(milliseconds{2999}));
  EXPECT_FALSE(waits(seconds{3}));
  hear("10.0.0.1", 0);
  EXPECT_FALSE(waits({}));
}

TEST_F(RestartedSentinel, KeepsWaitingAfterANewerHelloThatItCannotAdopt) {
  start({peer_, password_});
  EXPECT_EQ(hear("10.0.0.9", 1), "10.0.0.1");
  EXPECT_TRUE(waits({}));
  EXPECT_EQ(hear("10.0.0.2", 1), "10.0.0.2");
  EXPECT_FALSE(waits({}));
}

TEST_F(RestartedSentinel, FollowsAnAnonymousHelloToAnUnknownServerOnlyIfNoServerAnswers) {
  start({peer_, password_});
  EXPECT_EQ(hear("10.0.0.2", 1, seconds{10}), "10.0.0.2");
  EXPECT_EQ(hear("10.0.0.9", 2, seconds{10}), "10.0.0.2");
  EXPECT_EQ(hear("10.0.0.9", 2, seconds{12}), "10.0.0.9");
}

TEST_F(RestartedSentinel, FollowsAPeerThatHasLoggedIn) {
  start({peer_, password_});
  EXPECT_EQ(hear("10.0.0.9", 1, {}, true), "10.0.0.9");
}

TEST_F(RestartedSentinel, FollowsAnAnonymousPeerIfTheServersHaveNoPassword) {
  start({peer_});
  EXPECT_EQ(hear("10.0.0.9", 1), "10.0.0.9");
}

}  // namespace
}  // namespace skein::sentinel
