// INCREX, and the operators that Redis 8 added to BITOP and to sorted set unions.
#include <gmock/gmock.h>

#include "../transcript.h"

namespace skein {
namespace {

using testing::ElementsAre;
using NewerValueCommands = TranscriptTest;

TEST_F(NewerValueCommands, IncrexStaysWithinItsBounds) {
  play(R"(
    INCREX n -> [1, 1]
    INCREX n BYINT 5 UBOUND 3 => [1, 0] | nothing else
    INCREX n BYINT 5 UBOUND 3 SATURATE -> [3, 2]
    INCREX n BYINT -9 LBOUND 0 SATURATE -> [0, -3]
    INCREX n BYFLOAT 1.5 -> ['1.5', '1.5']
    INCREX n LBOUND 2 UBOUND 1 => -ERR LBOUND can't be greater than UBOUND | nothing else
    SET most 9223372036854775807
    INCREX most => [9223372036854775807, 0] | nothing else
  )");
}

TEST_F(NewerValueCommands, IncrexIsReplicatedAsSet) {
  play(R"(
    INCREX n EX 10 ENX
    (1000 ms later)
    INCREX n EX 10 ENX
    TTL n -> 9
    INCREX n PERSIST
    TTL n -> -1
  )");
  line("INCREX n PX 5");
  EXPECT_THAT(take_effects(), testing::Contains("0 SET n 4 PXAT 1700000001005"));
  line("INCREX n");
  EXPECT_THAT(take_effects(), ElementsAre("0 SET n 5 KEEPTTL"));
}

TEST_F(NewerValueCommands, NewBitOperatorsAreReplicatedAsTheirResult) {
  play("MSET a c b a");
  take_effects();
  play("BITOP ANDOR d a b -> 1");
  EXPECT_THAT(take_effects(), ElementsAre("0 SET d a"));
  play("BITOP ONE d none -> 0");
  EXPECT_THAT(take_effects(), ElementsAre("0 DEL d"));
  play("BITOP DIFF d a => -ERR BITOP DIFF must be called with at least two source keys. | nothing else");
}

TEST_F(NewerValueCommands, AggregateCountIsReplicatedAsItsResult) {
  play(R"(
    ZADD y 5 a
    ZADD z 1 a 7 b
    ZINTER 2 y z AGGREGATE COUNT WITHSCORES -> ['a', '2']
  )");
  take_effects();
  play("ZUNIONSTORE d 2 y z AGGREGATE COUNT -> 2");
  EXPECT_THAT(take_effects(), testing::IsSupersetOf({"0 DEL d", "0 ZADD d 2 a 1 b"}));
}

}  // namespace
}  // namespace skein
