// Sorted sets: ranges of ranks, scores and names, to read, count, store and remove.
#include "transcript.h"

namespace skein {
namespace {

class ZsetRanges : public TranscriptTest {};

TEST_F(ZsetRanges, ARangeOfRanksIsCutToWhatThereIs) {
  play(R"(
    ZADD z 1 a 2 b 3 c 4 d
    ZRANGE z 1 2 -> ['b', 'c']
    ZRANGE z -2 100 -> ['c', 'd']
    ZRANGE z -100 0 WITHSCORES -> ['a', '1']
    ZRANGE z 4 5 -> []
    ZRANGE z 2 1 -> []
    ZRANGE z 0 -5 -> []
    ZRANGE z 0 1 REV -> ['d', 'c']
    ZREVRANGE z -2 -1 WITHSCORES -> ['b', '2', 'a', '1']
  )");
}

TEST_F(ZsetRanges, AParenthesisLeavesOutAScore) {
  play(R"(
    ZADD z 1 a 2 b 2 c 3 d
    ZRANGEBYSCORE z 1 2 -> ['a', 'b', 'c']
    ZRANGEBYSCORE z (1 3 -> ['b', 'c', 'd']
    ZRANGEBYSCORE z 1 (2 WITHSCORES -> ['a', '1']
    ZRANGEBYSCORE z 2 2 -> ['b', 'c']
    ZRANGEBYSCORE z (2 2 -> []
    ZRANGEBYSCORE z 3 1 -> []
    ZCOUNT z (1 (3 -> 2
    ZCOUNT z 3 1 -> 0
  )");
}

TEST_F(ZsetRanges, InfiniteScoresAreInARangeUnlessLeftOut) {
  play(R"(
    ZADD z -inf low 0 zero +inf high
    ZRANGE z -inf +inf BYSCORE -> ['low', 'zero', 'high']
    ZRANGE z (-inf (+inf BYSCORE -> ['zero']
    ZRANGE z inf inf BYSCORE -> ['high']
    ZCOUNT z -inf (0 -> 1
  )");
}

TEST_F(ZsetRanges, AReversedRangeNamesItsHighEndFirst) {
  play(R"(
    ZADD z 1 a 2 b 2 c 3 d
    ZREVRANGEBYSCORE z 3 (1 -> ['d', 'c', 'b']
    ZREVRANGEBYSCORE z 1 3 -> []
    ZRANGE z (3 1 BYSCORE REV WITHSCORES -> ['c', '2', 'b', '2', 'a', '1']
  )");
}

TEST_F(ZsetRanges, ALimitCountsFromWhereTheRangeBegins) {
  play(R"(
    ZADD z 1 a 2 b 3 c 4 d 5 e
    ZRANGEBYSCORE z 2 5 LIMIT 1 2 -> ['c', 'd']
    ZRANGEBYSCORE z 2 4 LIMIT 1 -1 -> ['c', 'd']
    ZRANGEBYSCORE z 2 4 LIMIT 3 1 -> []
    ZRANGEBYSCORE z 2 4 LIMIT 0 0 -> []
    ZRANGEBYSCORE z 2 4 LIMIT -1 2 -> []
    ZREVRANGEBYSCORE z 4 1 LIMIT 1 2 -> ['c', 'b']
    ZRANGE z 4 2 BYSCORE REV LIMIT 2 10 -> ['b']
  )");
}

TEST_F(ZsetRanges, NamesAreBoundedByBracketsParenthesesAndSigns) {
  play(R"(
    ZADD z 0 a 0 aa 0 b 0 c
    ZRANGEBYLEX z - + -> ['a', 'aa', 'b', 'c']
    ZRANGEBYLEX z [a (b -> ['a', 'aa']
    ZRANGEBYLEX z (a [b -> ['aa', 'b']
    ZRANGEBYLEX z [ab + -> ['b', 'c']
    ZRANGEBYLEX z + - -> []
    ZRANGEBYLEX z [ (aa -> ['a']
    ZRANGEBYLEX z (b (b -> []
    ZLEXCOUNT z (a + -> 3
    ZLEXCOUNT z - - -> 0
  )");
}

TEST_F(ZsetRanges, NamesAreReversedAndLimitedAsScoresAre) {
  play(R"(
    ZADD z 0 a 0 b 0 c 0 d
    ZREVRANGEBYLEX z [c - -> ['c', 'b', 'a']
    ZREVRANGEBYLEX z + (a LIMIT 1 5 -> ['c', 'b']
    ZRANGE z [b + BYLEX LIMIT 1 1 -> ['c']
    ZRANGE z (d [b BYLEX REV -> ['c', 'b']
    ZRANGE z [b (d BYLEX REV -> []
  )");
}

TEST_F(ZsetRanges, BadBoundsAreRefusedEvenWithoutAKey) {
  play(R"(
    ZRANGE z 0 1.5 -> -ERR value is not an integer or out of range
    ZRANGEBYSCORE z x 1 -> -ERR min or max is not a float
    ZCOUNT z 0 nan -> -ERR min or max is not a float
    ZCOUNT z [1 2 -> -ERR min or max is not a float
    ZRANGEBYLEX z a b -> -ERR min or max not valid string range item
    ZLEXCOUNT z -a + -> -ERR min or max not valid string range item
    ZREMRANGEBYLEX z "" + -> -ERR min or max not valid string range item
    ZREMRANGEBYSCORE z 0 x -> -ERR min or max is not a float
    ZREMRANGEBYRANK z 0 x -> -ERR value is not an integer or out of range
  )");
}

TEST_F(ZsetRanges, OptionsThatDoNotFitTheKindOfRangeAreRefused) {
  play(R"(
    ZRANGE z 0 1 LIMIT 0 1 ->
        -ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX
    ZRANGE z - + BYLEX WITHSCORES -> -ERR syntax error, WITHSCORES not supported in combination with BYLEX
    ZRANGE z 0 1 BYSCORE BYLEX -> -ERR syntax error
    ZRANGE z 0 1 BYSCORE LIMIT 0 -> -ERR syntax error
    ZRANGEBYSCORE z 0 1 REV -> -ERR syntax error
    ZREVRANGE z 0 1 BYSCORE -> -ERR syntax error
    ZRANGESTORE t z 0 1 WITHSCORES -> -ERR syntax error
  )");
}

TEST_F(ZsetRanges, AStoredRangeKeepsItsScores) {
  play(R"(
    ZADD z 1 a 2 b 3 c 4 d
    ZADD names 0 a 0 b 0 c
    ZRANGESTORE t z 0 1 REV -> 2
    ZRANGE t 0 -1 WITHSCORES -> ['c', '3', 'd', '4']
    ZRANGESTORE t z (1 +inf BYSCORE LIMIT 0 2 -> 2
    ZRANGE t 0 -1 WITHSCORES -> ['b', '2', 'c', '3']
    ZRANGESTORE t names (a + BYLEX -> 2
    ZRANGE t 0 -1 WITHSCORES -> ['b', '0', 'c', '0']
  )");
}

TEST_F(ZsetRanges, AStoredRangeReplacesAnyValueAndItsExpiry) {
  play(R"(
    ZADD z 1 a 2 b
    SET t v EX 100
    ZRANGESTORE t z 0 -1 => 2 | replicas: ZRANGESTORE t z 0 -1 | events: zrangestore t | watch: t
    TTL t -> -1
    ZRANGESTORE z z 1 1 => 1 | replicas: ZRANGESTORE z z 1 1 | events: zrangestore z | watch: z
    ZRANGE z 0 -1 -> ['b']
  )");
}

TEST_F(ZsetRanges, StoringAnEmptyRangeDeletesTheTarget) {
  play(R"(
    ZADD z 1 a
    MSET t v u v
    ZRANGESTORE t z 5 6 => 0 | replicas: ZRANGESTORE t z 5 6 | events: del t | watch: t
    ZRANGESTORE u none 0 -1 => 0 | replicas: ZRANGESTORE u none 0 -1 | events: del u | watch: u
    ZRANGESTORE t z 5 6 => 0 | nothing else
  )");
}

TEST_F(ZsetRanges, EachKindOfRangeIsRemovedUnderItsOwnName) {
  play(R"(
    ZADD z 1 a 2 b 3 c 4 d 5 e 5 f 5 g
    ZREMRANGEBYRANK z 1 -6 => 1 | replicas: ZREMRANGEBYRANK z 1 -6 | events: zremrangebyrank z | watch: z
    ZREMRANGEBYSCORE z (1 4 => 2 | replicas: ZREMRANGEBYSCORE z (1 4 | events: zremrangebyscore z | watch: z
    ZRANGE z 0 -1 -> ['a', 'e', 'f', 'g']
    ZREM z a
    ZREMRANGEBYLEX z (e [f => 1 | replicas: ZREMRANGEBYLEX z (e [f | events: zremrangebylex z | watch: z
    ZRANGE z 0 -1 -> ['e', 'g']
  )");
}

TEST_F(ZsetRanges, RemovingAnEmptyRangeIsNotHeardOf) {
  play(R"(
    ZADD z 1 a
    ZREMRANGEBYRANK z 1 5 => 0 | nothing else
    ZREMRANGEBYSCORE z (1 5 => 0 | nothing else
    ZREMRANGEBYLEX z (a + => 0 | nothing else
  )");
}

TEST_F(ZsetRanges, RemovingTheWholeRangeDeletesTheKey) {
  play(R"(
    ZADD y 1 a 2 b
    ZADD z 0 a 0 <b*65>
    ZREMRANGEBYSCORE y -inf +inf => 2
        | replicas: ZREMRANGEBYSCORE y -inf +inf | events: zremrangebyscore y; del y | watch: y
    ZREMRANGEBYLEX z - + => 2 | replicas: ZREMRANGEBYLEX z - + | events: zremrangebylex z; del z | watch: z
  )");
}

TEST_F(ZsetRanges, Resp3PairsEachMemberWithItsScore) {
  play(R"(
    ZADD z 1 a 2.5 b
    HELLO 3
    ZRANGE z 0 -1 -> ['a', 'b']
    ZRANGE z 0 -1 WITHSCORES -> [['a', double(1)], ['b', double(2.5)]]
    ZREVRANGEBYSCORE z +inf 2 WITHSCORES -> [['b', double(2.5)]]
    ZRANGE none 0 -1 WITHSCORES -> []
  )");
}

TEST_F(ZsetRanges, ScoresOfALargeSortedSetAreFoundFromBothEnds) {
  play(R"(
    (1..1000) ZADD z # m#
    ZRANGE z 499 501 -> ['m500', 'm501', 'm502']
    ZREVRANGE z 700 701 -> ['m300', 'm299']
    ZRANGEBYSCORE z (998 +inf -> ['m999', 'm1000']
    ZRANGEBYSCORE z 100 900 LIMIT 500 2 -> ['m600', 'm601']
    ZREVRANGEBYSCORE z (900 100 LIMIT 500 2 -> ['m399', 'm398']
    ZCOUNT z (100 900 -> 800
    ZREMRANGEBYSCORE z 3 (999 -> 996
    ZRANGE z 0 -1 -> ['m1', 'm2', 'm999', 'm1000']
  )");
}

TEST_F(ZsetRanges, NamesOfALargeSortedSetAreFoundFromBothEnds) {
  play(R"(
    (1000..1999) ZADD z 0 m#
    ZLEXCOUNT z [m12 (m15 -> 300
    ZRANGEBYLEX z (m1500 + LIMIT 100 2 -> ['m1601', 'm1602']
    ZREVRANGEBYLEX z (m1500 [m1498 -> ['m1499', 'm1498']
    ZREMRANGEBYLEX z (m1000 [m1500 -> 500
    ZREMRANGEBYRANK z 2 -2 -> 497
    ZRANGE z 0 -1 -> ['m1000', 'm1501', 'm1999']
  )");
}

}  // namespace
}  // namespace skein
