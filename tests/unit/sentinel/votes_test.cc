// Votes: one in an epoch, also of a Sentinel that has ended since.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include <skein/sentinel/sentinel.h>

namespace skein::sentinel {
namespace {

using ConfigCodec = std::vector<std::vector<std::string>>;

constexpr Now kNow{MonoTime{seconds{1000}}, {1'700'000'000'000}};
Now later(seconds span) { return {kNow.mono + span, {kNow.wall.value + 1000 * span.count()}}; }
const std::string kOne(40, 'a');
const std::string kOther(40, 'b');

// What is on the disk when the answer may leave.
struct Voter {
  explicit Voter(ConfigCodec kept) : disk(std::move(kept)), sentinel(Random(1), kNow) {
    std::stable_sort(disk.begin(), disk.end(), [](const auto& a, const auto& b) {
      return Sentinel::load_pass(a) < Sentinel::load_pass(b);
    });
    for (const auto& statement : disk)
      EXPECT_TRUE(sentinel.apply_line(statement, [](const std::string&) { return true; })) << statement[0];
    carry_out(sentinel.start(26379, kNow));
  }

  void carry_out(const Effects& effects) {
    for (const Effect& effect : effects) {
      if (std::holds_alternative<Save>(effect)) disk = sentinel.generate_lines();
    }
  }
  Sentinel::DownReply ask(std::uint64_t epoch, const std::string& candidate, Now now = kNow) {
    Effects effects;
    const auto word = sentinel.ask({"10.0.0.1", "10.0.0.1", 6379}, {epoch}, candidate, now, effects);
    carry_out(effects);
    return word;
  }

  ConfigCodec disk;
  Sentinel sentinel;
};

const ConfigCodec kConfiguration{{"monitor", "shop", "10.0.0.1", "6379", "2"}};

TEST(Votes, AreForOneInAnEpoch) {
  Voter voter(kConfiguration);
  EXPECT_EQ(kOne, voter.ask(7, kOne).leader);
  EXPECT_EQ(kOne, voter.ask(7, kOther).leader);
  EXPECT_EQ(kOne, voter.ask(6, kOther).leader);
  EXPECT_EQ(kOther, voter.ask(8, kOther, later(seconds{10})).leader);
}

// Both would lead.
TEST(Votes, AreNotForARivalOfWhoHasJustGotOne) {
  Voter voter(kConfiguration);
  EXPECT_EQ(kOne, voter.ask(7, kOne).leader);
  const auto word = voter.ask(8, kOther, later(seconds{1}));
  EXPECT_EQ(kOne, word.leader);
  EXPECT_EQ(7U, word.epoch.value);
  const auto next = voter.ask(9, kOne, later(seconds{1}));
  EXPECT_EQ(kOne, next.leader);
  EXPECT_EQ(9U, next.epoch.value);
}

TEST(Votes, AreOnTheDiskBeforeAnybodyHears) {
  Voter voter(kConfiguration);
  // The epoch is known already: the vote alone is new.
  voter.carry_out(voter.sentinel.on_hello("10.0.1.1,26379," + kOne + ",7,shop,10.0.0.1,6379,0", kNow));
  EXPECT_EQ(kOne, voter.ask(7, kOne).leader);
  Voter again(voter.disk);
  EXPECT_NE(kOther, again.ask(7, kOther).leader);
  EXPECT_NE(kOther, again.ask(8, kOther).leader) << "the first leader may still be promoting";
  again.carry_out(again.sentinel.tick(later(seconds{6})));
  EXPECT_EQ(kOther, Voter(again.disk).ask(8, kOther).leader);
}

TEST(Votes, AreNotEndedByAnEpochThatCannotBe) {
  Voter voter(kConfiguration);
  voter.carry_out(
      voter.sentinel.on_hello("10.0.1.1,26379," + kOne + ",18446744073709551615,shop,10.0.0.1,6379,0", kNow));
  EXPECT_EQ("", voter.ask(static_cast<std::uint64_t>(-1), kOne).leader);
  EXPECT_EQ(kOne, voter.ask(1, kOne).leader);
  EXPECT_EQ("", voter.ask(2, std::string(100'000, 'a')).leader);
}

TEST(Votes, AreNotGivenAnewToAPrimaryThatIsWatchedAgain) {
  Voter voter(kConfiguration);
  EXPECT_EQ(kOne, voter.ask(7, kOne).leader);
  Effects effects;
  voter.sentinel.remove(*voter.sentinel.find("shop"), kNow, effects);
  EXPECT_TRUE(voter.sentinel.monitor("shop", "10.0.0.1", 6379, 2, kNow, effects));
  EXPECT_NE(kOther, voter.ask(7, kOther).leader);
}

}  // namespace
}  // namespace skein::sentinel
