// Numbers that later servers refuse are propagated in decimal, and all others as the client spelt them.
#include <gmock/gmock.h>

#include "fixture.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class OddSpellings : public CommandTest {
 protected:
  OddSpellings() {
    run("ZADD", "z", "1", "a", "16", "b", "17", "c");
    run("GEOADD", "g", "1", "1", "a");
  }
  template <typename... Words>
  std::vector<std::string> effects_of(Words... words) {
    take_effects();
    run(words...);
    return take_effects();
  }
};

TEST_F(OddSpellings, OfScoresAndWeights) {
  EXPECT_THAT(effects_of("zadd", "0x1", "CH", "0x10", "0x2", "+.50", "b", "-0X1p-2", "c"),
              ElementsAre("0 ZADD 0x1 CH 16 0x2 +.50 b -0.25 c"));
  EXPECT_THAT(effects_of("ZINCRBY", "z", "0x1.0000000000001", "a"),
              ElementsAre("0 ZINCRBY z 1.0000000000000002 a"));
  EXPECT_THAT(effects_of("ZINTERSTORE", "d", "2", "z", "z", "WEIGHTS", "1e0", "0x2"),
              ElementsAre("0 ZINTERSTORE d 2 z z WEIGHTS 1e0 2"));
}

TEST_F(OddSpellings, OfRanges) {
  EXPECT_THAT(effects_of("ZRANGESTORE", "d", "z", " inf", "(0x10", "BYSCORE", "REV"),
              ElementsAre("0 ZRANGESTORE d z inf (16 BYSCORE REV"));
  EXPECT_THAT(effects_of("ZREMRANGEBYSCORE", "z", "", "(\t2"), ElementsAre("0 ZREMRANGEBYSCORE z 0 (2"));
  run("ZREM", "z", "c");
  EXPECT_THAT(effects_of("ZREMRANGEBYLEX", "z", "(0x", "+"), ElementsAre("0 ZREMRANGEBYLEX z (0x +"));
}

TEST_F(OddSpellings, OfPlaces) {
  EXPECT_THAT(effects_of("GEOADD", "g", "0x2", "0x1", "0x"), ElementsAre("0 GEOADD g 2 1 0x"));
  EXPECT_THAT(effects_of("GEOSEARCHSTORE", "d", "g", "FROMMEMBER", "0x", "BYBOX", "0x1", "0x2", "m",
                         "STOREDIST"),
              testing::Contains("0 ZADD d 0 0x"));
}

TEST_F(OddSpellings, AmongWhatIsSortedBringTheResultItself) {
  run("RPUSH", "l", "20", "3");
  EXPECT_THAT(effects_of("SORT", "l", "STORE", "d"), ElementsAre("0 SORT l STORE d"));
  run("RPUSH", "l", "0x10");
  EXPECT_THAT(effects_of("SORT", "l", "STORE", "d"), testing::Contains("0 RPUSH d 3 0x10 20"));
}

TEST_F(OddSpellings, ThatChangeNothingAreNotPropagated) {
  EXPECT_THAT(effects_of("ZADD", "z", "0x10", "b"), IsEmpty());
  EXPECT_THAT(effects_of("ZREMRANGEBYSCORE", "z", "0x20", "0x30"), IsEmpty());
  EXPECT_THAT(effects_of("ZUNION", "1", "z", "WEIGHTS", "0x2"), IsEmpty());
}

TEST_F(OddSpellings, ThatStoreNothingArePropagatedOnlyWhereTheyRemoveAKey) {
  run("RPUSH", "l", "0x10");
  EXPECT_THAT(effects_of("ZRANGESTORE", "d", "z", "0x20", "0x30", "BYSCORE"), IsEmpty());
  EXPECT_THAT(effects_of("ZINTERSTORE", "d", "2", "z", "none", "WEIGHTS", "1", "0x2"), IsEmpty());
  EXPECT_THAT(effects_of("GEORADIUS", "g", "0x10", "0x10", "1", "km", "STORE", "d"), IsEmpty());
  EXPECT_THAT(effects_of("SORT", "l", "LIMIT", "5", "1", "STORE", "d"), IsEmpty());
  EXPECT_THAT(effects_of("ZRANGESTORE", "l", "z", "0x20", "0x30", "BYSCORE"),
              ElementsAre("0 ZRANGESTORE l z 32 48 BYSCORE"));
}

}  // namespace
}  // namespace skein
