// A write with several valid results is propagated in a form that has only one.
#include <gmock/gmock.h>

#include "transcript.h"

namespace skein {
namespace {

class AmbiguousWrites : public TranscriptTest {
 protected:
  // Returns the effects of a command in one line.
  std::string effects_of(const std::string& command) {
    take_effects();
    line(command);
    std::string all;
    for (const std::string& effect : take_effects()) all += (all.empty() ? "" : "; ") + effect;
    return all;
  }
};

TEST_F(AmbiguousWrites, LexRangesOfDifferentScoresBecomeRanks) {
  line("ZADD z 1 a 2 b 3 c 4 d");
  EXPECT_EQ(effects_of("ZRANGESTORE d z + - BYLEX REV LIMIT 0 2"), "0 ZRANGESTORE d z 2 3");
  EXPECT_EQ(effects_of("ZRANGESTORE d z (x + BYLEX"), "0 DEL d");
  EXPECT_EQ(effects_of("ZRANGESTORE d z (x + BYLEX"), "");
  EXPECT_EQ(effects_of("ZREMRANGEBYLEX z (x +"), "");
  EXPECT_EQ(effects_of("ZREMRANGEBYLEX z (a +"), "0 ZREMRANGEBYRANK z 1 3");
}

TEST_F(AmbiguousWrites, LexRangesOfEqualScoresAreUnchanged) {
  line("ZADD z 1 a 1 b 1 c");
  EXPECT_EQ(effects_of("ZRANGESTORE d z (a + BYLEX"), "0 ZRANGESTORE d z (a + BYLEX");
  EXPECT_EQ(effects_of("ZREMRANGEBYLEX z (a +"), "0 ZREMRANGEBYLEX z (a +");
}

TEST_F(AmbiguousWrites, ANegativeOffsetDeletesTheDestination) {
  line("ZADD z 1 a");
  EXPECT_EQ(effects_of("ZRANGESTORE z z 0 5 BYSCORE LIMIT -1 2"), "0 DEL z");
}

TEST_F(AmbiguousWrites, AGeoSearchMayReplaceItsSource) {
  line("GEOADD g 1 1 a 1 1 b");
  EXPECT_THAT(effects_of("GEORADIUSBYMEMBER g a 1 km COUNT 1 STOREDIST g"),
              testing::HasSubstr("0 DEL g; 0 ZADD g 0 a"));
}

TEST_F(AmbiguousWrites, AGeoSearchSendsItsResultOnlyAtATieOrAnEdge) {
  line("GEOADD g 1 1 centre 1 1.01 near 1 1.02 twin 1 1.02 other");
  const auto is_sent_as_it_is = [&](const std::string& options) {
    const std::string command = "GEOSEARCHSTORE d g FROMMEMBER centre " + options;
    return effects_of(command) == "0 " + command;
  };
  EXPECT_TRUE(is_sent_as_it_is("BYRADIUS 9 km"));
  EXPECT_TRUE(is_sent_as_it_is("BYBOX 9 9 km COUNT 2"));
  EXPECT_TRUE(is_sent_as_it_is("BYRADIUS 9 km COUNT 4"));
  EXPECT_FALSE(is_sent_as_it_is("BYRADIUS 9 km COUNT 3"));
  EXPECT_FALSE(is_sent_as_it_is("BYRADIUS 9 km COUNT 1 DESC"));
  EXPECT_FALSE(is_sent_as_it_is("BYRADIUS 9 km COUNT 2 ANY"));
  EXPECT_FALSE(is_sent_as_it_is("BYRADIUS 0 m"));
  EXPECT_FALSE(is_sent_as_it_is("BYRADIUS 0x10 km"));
  const std::string reply = run("GEODIST", "g", "centre", "near");
  const std::string distance = reply.substr(reply.find('\n') + 1, reply.size() - reply.find('\n') - 3);
  EXPECT_FALSE(is_sent_as_it_is("BYRADIUS " + distance + " m"));
}

TEST_F(AmbiguousWrites, SortByAlphaIsUnchangedWithoutTies) {
  line("RPUSH l 1 2 3");
  line("MSET w1 a w2 b w3 b");
  EXPECT_EQ(effects_of("SORT l BY w* ALPHA LIMIT 0 1 STORE d"), "0 SORT l BY w* ALPHA LIMIT 0 1 STORE d");
  EXPECT_THAT(effects_of("SORT l BY w* ALPHA LIMIT 0 2 STORE d"), testing::HasSubstr("0 RPUSH d 1 2"));
}

TEST_F(AmbiguousWrites, SortSendsItsResultUnlessTheOrderIsDefined) {
  line("RPUSH l 2 1");
  EXPECT_THAT(effects_of("SORT l BY w* ALPHA STORE d"), testing::HasSubstr("0 DEL d; 0 RPUSH d 2 1"));
  EXPECT_THAT(effects_of("SORT l BY nosort BY w* STORE d"), testing::HasSubstr("0 DEL d; 0 RPUSH d"));
  EXPECT_EQ(effects_of("SORT l BY w* STORE d"), "0 SORT l BY w* STORE d");
}

TEST_F(AmbiguousWrites, BitfieldSendsTheSaturatedValue) {
  const std::string command = "BITFIELD b GET i8 0 OVERFLOW SAT SET i8 0 ";
  EXPECT_EQ(effects_of(command + "-9223372036854775808"), "0 " + command + "-128");
  EXPECT_EQ(effects_of(command + "-9223372036854775808"), "");
}

}  // namespace
}  // namespace skein
