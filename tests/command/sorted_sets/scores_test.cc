// Sorted sets: adding, scores and ranks, and popping.
#include "transcript.h"

namespace skein {
namespace {

class ZsetScores : public TranscriptTest {};

TEST_F(ZsetScores, AddCountsNewMembersAndWithChChangedOnesToo) {
  play(R"(
    ZADD z 1 a 2 b -> 2
    ZADD z 5 a 3 c -> 1
    ZADD z CH 6 a 2 b 4 d -> 2
    ZADD z 7 e 0 e -> 1
    ZRANGE z 0 -1 WITHSCORES -> ['e', '0', 'b', '2', 'c', '3', 'd', '4', 'a', '6']
  )");
}

TEST_F(ZsetScores, NxOnlyAddsAndXxOnlyChanges) {
  play(R"(
    ZADD z 1 a
    ZADD z NX CH 5 a 2 b -> 1
    ZADD z XX CH 7 b 3 c -> 1
    ZRANGE z 0 -1 WITHSCORES -> ['a', '1', 'b', '7']
  )");
}

TEST_F(ZsetScores, GtAndLtMoveScoresOneWayAndStillAdd) {
  play(R"(
    ZADD z 5 a 5 b
    ZADD z GT CH 6 a 4 b 1 c -> 2
    ZADD z LT CH 7 a 3 b 9 d -> 2
    ZADD z GT XX CH 2 c 2 e -> 1
    ZRANGE z 0 -1 WITHSCORES -> ['c', '2', 'b', '3', 'a', '6', 'd', '9']
  )");
}

TEST_F(ZsetScores, IncrAnswersNilWhereAConditionHoldsItBack) {
  play(R"(
    ZADD z INCR 2 a -> '2'
    ZADD z INCR NX 1 a -> nil
    ZADD z INCR XX 1 b -> nil
    ZADD z INCR GT -1 a -> nil
    ZADD z INCR GT 0 a -> nil
    ZADD z INCR LT 0 a -> nil
    ZADD z INCR LT -0.5 a -> '1.5'
    ZADD z INCR 0 a -> '1.5'
    ZADD none INCR XX 1 a -> nil
  )");
}

TEST_F(ZsetScores, OptionsThatContradictEachOtherAreRefused) {
  play(R"(
    ZADD z NX XX 1 a -> -ERR XX and NX options at the same time are not compatible
    ZADD z GT LT 1 a -> -ERR GT, LT, and/or NX options at the same time are not compatible
    ZADD z NX GT 1 a -> -ERR GT, LT, and/or NX options at the same time are not compatible
    ZADD z INCR 1 a 2 b -> -ERR INCR option supports a single increment-element pair
    ZADD z 1 a 2 -> -ERR syntax error
    ZADD z NX CH -> -ERR syntax error
  )");
}

TEST_F(ZsetScores, OneBadScoreRefusesTheWholeCall) {
  play(R"(
    ZADD z 1 a x b -> -ERR value is not a valid float
    ZADD z 1 a nan b -> -ERR value is not a valid float
    ZADD z 1 a "" b -> -ERR value is not a valid float
    ZADD z 1 a " 2" b -> -ERR value is not a valid float
    ZADD z 1 a 1e999 b -> -ERR value is not a valid float
    ZINCRBY z x a -> -ERR value is not a valid float
    EXISTS z -> 0
  )");
}

TEST_F(ZsetScores, ScoresAreToldWithSeventeenDigits) {
  play(R"(
    ZADD z 0.1 tenth 3.0 whole 1e17 large 1e-5 small +inf top -inf bottom 9007199254740993 odd 0x10 hex
    ZMSCORE z tenth whole large small -> ['0.10000000000000001', '3', '1e+17', '1.0000000000000001e-05']
    ZMSCORE z top bottom odd hex none -> ['inf', '-inf', '9007199254740992', '16', nil]
    ZINCRBY z 0.2 tenth -> '0.30000000000000004'
  )");
}

TEST_F(ZsetScores, OppositeInfinitiesAreNotAdded) {
  play(R"(
    ZADD z inf a
    ZINCRBY z -inf a => -ERR resulting score is not a number (NaN) | nothing else
    ZADD z INCR -inf a => -ERR resulting score is not a number (NaN) | nothing else
    ZSCORE z a -> 'inf'
  )");
}

TEST_F(ZsetScores, EqualScoresAreOrderedByBytes) {
  play(R"(
    ZADD z 1 b 1 ab 1 a 1 B 1 10 1 9 1 "\xff" 1 ""
    ZRANGE z 0 -1 -> ['', '10', '9', 'B', 'a', 'ab', 'b', '\xff']
  )");
}

TEST_F(ZsetScores, RanksFollowAScoreThatChanges) {
  play(R"(
    ZADD z 1 a 2 b 3 c
    ZRANK z a -> 0
    ZREVRANK z a -> 2
    ZINCRBY z 1.5 a -> '2.5'
    ZRANK z a -> 1
    ZRANK z b -> 0
    ZREVRANK z c -> 0
    ZRANK z none -> nil
  )");
}

TEST_F(ZsetScores, AMissingKeyReadsAsAnEmptySortedSet) {
  play(R"(
    ZCARD z -> 0
    ZSCORE z a -> nil
    ZMSCORE z a b -> [nil, nil]
    ZREVRANK z a -> nil
    ZCOUNT z -inf +inf -> 0
    ZLEXCOUNT z - + -> 0
    ZRANGE z 0 -1 -> []
    ZRANDMEMBER z -> nil
    ZRANDMEMBER z 2 -> []
    ZPOPMIN z -> []
    ZREM z a -> 0
    ZREMRANGEBYSCORE z 0 1 -> 0
  )");
}

TEST_F(ZsetScores, OnlyARealChangeIsHeardOf) {
  play(R"(
    ZADD z 1 a 2 b => 2 | replicas: ZADD z 1 a 2 b | events: zadd z | watch: z
    ZADD z 1 a => 0 | nothing else
    ZADD z 3 a => 0 | replicas: ZADD z 3 a | events: zadd z | watch: z
    ZADD z GT 2 a => 0 | nothing else
    ZINCRBY z 1 a => '4' | replicas: ZINCRBY z 1 a | events: zincr z | watch: z
    ZADD z INCR 1 a => '5' | replicas: ZADD z INCR 1 a | events: zincr z | watch: z
    ZINCRBY z 0 a => '5' | nothing else
    ZREM z none => 0 | nothing else
    ZREM z a a => 1 | replicas: ZREM z a a | events: zrem z | watch: z
    ZREM z b => 1 | replicas: ZREM z b | events: zrem z; del z | watch: z
  )");
}

TEST_F(ZsetScores, PopsTakeTheLowestOrTheHighestFirst) {
  play(R"(
    ZADD z 1 a 2 b 2 c 4 d 5 e
    ZPOPMIN z => ['a', '1'] | replicas: ZPOPMIN z | events: zpopmin z | watch: z
    ZPOPMAX z 3 => ['e', '5', 'd', '4', 'c', '2'] | replicas: ZPOPMAX z 3 | events: zpopmax z | watch: z
    ZPOPMIN z 0 => [] | nothing else
    ZPOPMIN z 10 => ['b', '2'] | replicas: ZPOPMIN z 10 | events: zpopmin z; del z | watch: z
  )");
}

TEST_F(ZsetScores, MpopTakesFromTheFirstKeyThatHasAnything) {
  play(R"(
    ZADD y 1 a 2 b 3 c
    ZADD z 0 other
    ZMPOP 3 none y z MIN => ['y', [['a', '1']]] | replicas: ZPOPMIN y 1 | events: zpopmin y | watch: y
    ZMPOP 2 y z MAX COUNT 5 => ['y', [['c', '3'], ['b', '2']]]
        | replicas: ZPOPMAX y 2 | events: zpopmax y; del y | watch: y
    ZMPOP 1 y MIN => nil-array | nothing else
    ZCARD z -> 1
  )");
}

TEST_F(ZsetScores, PopsRefuseBadCountsAndEnds) {
  play(R"(
    ZPOPMIN z -1 -> -ERR value is out of range, must be positive
    ZPOPMAX z 1 1 -> -ERR syntax error
    ZMPOP 0 z MIN -> -ERR numkeys should be greater than 0
    ZMPOP 2 z MIN -> -ERR syntax error
    ZMPOP 1 z LEFT -> -ERR syntax error
    ZMPOP 1 z MIN COUNT 0 -> -ERR count should be greater than 0
    BZPOPMIN z -1 -> -ERR timeout is negative
    BZMPOP x 1 z MIN -> -ERR timeout is not a float or out of range
  )");
}

TEST_F(ZsetScores, WhoWaitsIsServedByOneAddInTheOrderOfWaiting) {
  play(R"(
    low: BZPOPMIN none z 0 -> (waits)
    high: BZMPOP 0 1 z MAX COUNT 2 -> (waits)
    late: BZPOPMAX z 0 -> (waits)
    ZADD z 1 a 2 b 3 c => 3
        | replicas: ZADD z 1 a 2 b 3 c; ZPOPMIN z; ZPOPMAX z 2 | events: zadd z; zpopmin z; zpopmax z; del z
        | watch: z
    low: -> ['z', 'a', '1']
    high: -> ['z', [['c', '3'], ['b', '2']]]
    late: -> (waits)
  )");
}

TEST_F(ZsetScores, ChangesOfMembersKeepTheExpiry) {
  play(R"(
    ZADD z 1 a 2 b 3 c 4 d
    PEXPIRE z 5000
    ZINCRBY z 10 a
    ZREM z b
    ZPOPMIN z
    ZREMRANGEBYSCORE z 4 4
    PTTL z -> 5000
  )");
}

TEST_F(ZsetScores, RandomMembersRepeatOnlyForANegativeCount) {
  play(R"(
    ZADD z 1 a 2 b
    ZADD one 1.5 a
    ZRANDMEMBER z 5 ~> ['a', 'b']
    ZRANDMEMBER z 0 -> []
    ZRANDMEMBER one -> 'a'
    ZRANDMEMBER one -2 WITHSCORES -> ['a', '1.5', 'a', '1.5']
    ZRANDMEMBER one 1 WITHVALUES -> -ERR syntax error
    ZRANDMEMBER one -9223372036854775807 WITHSCORES -> -ERR value is out of range
  )");
}

TEST_F(ZsetScores, Resp3HasDoublesForScores) {
  play(R"(
    HELLO 3
    ZINCRBY z 1.5 a -> double(1.5)
    ZADD z INCR inf b -> double(inf)
    ZADD z INCR NX 1 b -> null
    ZSCORE z a -> double(1.5)
    ZMSCORE z b none -> [double(inf), null]
    ZRANK z none -> null
  )");
}

TEST_F(ZsetScores, Resp3NestsPairsWhereACountIsGiven) {
  play(R"(
    ZADD z 1 a 2 b 3 c 4 d 5 e
    HELLO 3
    ZPOPMIN z -> ['a', double(1)]
    ZPOPMIN z 1 -> [['b', double(2)]]
    ZMPOP 1 z MAX -> ['z', [['e', double(5)]]]
    BZPOPMAX z 0 -> ['z', 'd', double(4)]
    ZRANDMEMBER z 1 WITHSCORES -> [['c', double(3)]]
    ZMPOP 1 none MAX -> null
    ZPOPMAX none -> []
  )");
}

TEST_F(ZsetScores, ALargeSortedSetKeepsRanksThroughChanges) {
  play(R"(
    (1..1000) ZADD z # m#
    ZRANK z m500 -> 499
    ZADD z CH 0 m1000 500 m1 -> 2
    ZRANK z m500 -> 500
    ZREVRANK z m1 -> 500
    ZREM z m2 m3 -> 2
    ZRANK z m999 -> 997
    ZPOPMIN z 2 -> ['m1000', '0', 'm4', '4']
    ZPOPMAX z -> ['m999', '999']
    ZCARD z -> 995
  )");
}

}  // namespace
}  // namespace skein
