// Draws and walks of large collections, whose order is nobody's promise: what holds whatever the order is.
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "fixture.h"

namespace skein {
namespace {

// The hash `h`, the set `s` and the sorted set `z` have the members m0, m1, ..., each with its number.
class LargeCollections : public CommandTest {
 protected:
  using Names = std::set<std::string>;
  static constexpr int kSize = 600;

  LargeCollections() {
    for (int number = 0; number < kSize; ++number) all_.insert(add(number));
  }

  std::string add(int number) {
    const std::string text = std::to_string(number);
    run("HSET", "h", "m" + text, text);
    run("SADD", "s", "m" + text);
    run("ZADD", "z", text, "m" + text);
    return "m" + text;
  }

  // Of members that are each followed by their number.
  static std::vector<std::string> members_of_pairs(const std::vector<std::string>& texts) {
    std::vector<std::string> members;
    EXPECT_EQ(texts.size() % 2, 0U);
    for (std::size_t i = 0; i + 1 < texts.size(); i += 2) {
      EXPECT_EQ(texts[i], "m" + texts[i + 1]);
      members.push_back(texts[i]);
    }
    return members;
  }

  std::size_t distinct_members(const std::vector<std::string>& texts) const {
    for (const std::string& text : texts) EXPECT_TRUE(all_.contains(text)) << text;
    return Names(texts.begin(), texts.end()).size();
  }

  Names walk(const std::string& scan, const std::string& options,
             const std::function<void()>& between_calls) {
    Names seen;
    std::string cursor = "0";
    do {
      std::vector<std::string> texts = texts_of(line(scan + " " + cursor + " " + options));
      cursor = texts.at(0);
      texts.erase(texts.begin());
      if (!scan.starts_with("SSCAN")) texts = members_of_pairs(texts);
      EXPECT_LT(texts.size(), all_.size() / 2) << scan << " keeps other clients waiting";
      seen.insert(texts.begin(), texts.end());
      between_calls();
    } while (cursor != "0");
    return seen;
  }

  Names all_;
};

// Few of many, nearly all, and all are drawn in different ways.
TEST_F(LargeCollections, APositiveCountDrawsThatManyDifferentMembers) {
  for (const std::size_t count : {1U, 150U, 599U, 600U}) {
    for (const std::string draw : {"HRANDFIELD h ", "SRANDMEMBER s ", "ZRANDMEMBER z "}) {
      const auto drawn = texts_of(line(draw + std::to_string(count)));
      EXPECT_EQ(drawn.size(), count) << draw;
      EXPECT_EQ(distinct_members(drawn), count) << draw;
    }
  }
}

TEST_F(LargeCollections, ANegativeCountDrawsFromAllOfThemWithRepeats) {
  for (const char* draw : {"HRANDFIELD h -3000", "SRANDMEMBER s -3000", "ZRANDMEMBER z -3000"}) {
    const auto drawn = texts_of(line(draw));
    EXPECT_EQ(drawn.size(), 3000U) << draw;
    // Fair draws miss about four.
    EXPECT_GT(distinct_members(drawn), 540U) << draw;
  }
}

TEST_F(LargeCollections, ADrawnMemberComesWithItsOwnValue) {
  for (const char* draw : {"HRANDFIELD h 400 WITHVALUES", "HRANDFIELD h -400 WITHVALUES",
                           "ZRANDMEMBER z 400 WITHSCORES", "ZRANDMEMBER z -400 WITHSCORES"}) {
    EXPECT_EQ(members_of_pairs(texts_of(line(draw))).size(), 400U) << draw;
  }
}

TEST_F(LargeCollections, PopsTakeEachMemberOnceAndReplicasLoseTheSame) {
  // With the same seed it would draw the same members by itself.
  CommandBed replica({.seed = 7});
  std::vector<std::string> popped;
  for (const char* pop : {"SPOP s", "SPOP s 9", "SPOP s 580", "SPOP s 9"}) {
    for (const std::string& member : texts_of(line(pop))) popped.push_back(member);
    for (const std::string& effect : take_effects()) {
      if (effect.starts_with("0 ")) replica.line(effect.substr(2));
    }
    const auto here = texts_of(run("SMEMBERS", "s"));
    const auto there = texts_of(replica.run("SMEMBERS", "s"));
    EXPECT_EQ(here.size() + popped.size(), all_.size()) << pop;
    EXPECT_TRUE(Names(here.begin(), here.end()) == Names(there.begin(), there.end())) << pop;
  }
  popped.push_back(texts_of(run("SPOP", "s")).at(0));
  EXPECT_EQ(distinct_members(popped), all_.size());
  EXPECT_EQ(run("EXISTS", "s"), integer(0));
}

TEST_F(LargeCollections, AWalkInSmallStepsMeetsEveryMemberThatMatches) {
  for (const char* scan : {"HSCAN h", "SSCAN s", "ZSCAN z"}) {
    EXPECT_TRUE(walk(scan, "", [] {}) == all_) << scan;
    EXPECT_TRUE(walk(scan, "MATCH m?99 COUNT 7", [] {}) == Names({"m199", "m299", "m399", "m499", "m599"}))
        << scan;
  }
}

TEST_F(LargeCollections, AWalkMissesNoMemberWhileTheCollectionGrows) {
  int next = kSize;
  for (const char* scan : {"HSCAN h", "SSCAN s", "ZSCAN z"}) {
    const int end = 2 * next;
    const Names seen = walk(scan, "COUNT 20", [&] {
      for (int i = 0; i < 200 && next < end; ++i) add(next++);
    });
    for (const std::string& member : all_) EXPECT_TRUE(seen.contains(member)) << scan << " " << member;
  }
}

TEST_F(LargeCollections, AWalkMissesNoMemberThatStaysWhileTheCollectionShrinks) {
  constexpr int kStaying = 50;
  for (const std::string scan : {"HSCAN h", "SSCAN s", "ZSCAN z"}) {
    const std::string removal = scan[0] == 'H' ? "HDEL h m" : scan[0] == 'S' ? "SREM s m" : "ZREM z m";
    int size = kSize;
    const Names seen = walk(scan, "COUNT 20", [&] {
      for (int i = 0; i < 100 && size > kStaying; ++i) line(removal + std::to_string(--size));
    });
    for (int i = 0; i < kStaying; ++i)
      EXPECT_TRUE(seen.contains("m" + std::to_string(i))) << scan << " " << i;
  }
}

}  // namespace
}  // namespace skein
