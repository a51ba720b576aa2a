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
