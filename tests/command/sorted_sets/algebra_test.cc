// Sorted sets: unions, intersections and differences.
#include "transcript.h"

namespace skein {
namespace {

class ZsetAlgebra : public TranscriptTest {};

TEST_F(ZsetAlgebra, ScoresAreSummedAndTheResultIsInTheirOrder) {
  play(R"(
    ZADD a 1 x 2 y 9 only-a
    ZADD b 10 x 3 y 4 only-b
    ZUNION 2 a b -> ['only-b', 'y', 'only-a', 'x']
    ZUNION 2 a b WITHSCORES -> ['only-b', '4', 'y', '5', 'only-a', '9', 'x', '11']
    ZINTER 2 a b WITHSCORES -> ['y', '5', 'x', '11']
    ZINTERCARD 2 a b -> 2
  )");
}

TEST_F(ZsetAlgebra, AggregateTakesTheLeastOrTheGreatestInstead) {
  play(R"(
    ZADD a 1 x 5 y
    ZADD b 3 x 2 y 4 z
    ZUNION 2 a b AGGREGATE MIN WITHSCORES -> ['x', '1', 'y', '2', 'z', '4']
    ZUNION 2 a b AGGREGATE max WITHSCORES -> ['x', '3', 'z', '4', 'y', '5']
    ZINTER 2 a b AGGREGATE MIN WITHSCORES -> ['x', '1', 'y', '2']
    ZINTER 2 a b AGGREGATE SUM WITHSCORES -> ['x', '4', 'y', '7']
  )");
}

TEST_F(ZsetAlgebra, EachWeightStaysWithItsKeyWhateverTheSizes) {
  play(R"(
    ZADD large 1 x 2 y 3 z
    ZADD small 1 y
    ZINTER 2 large small WEIGHTS 10 0.5 WITHSCORES -> ['y', '20.5']
    ZINTER 2 small large WEIGHTS 10 0.5 WITHSCORES -> ['y', '11']
    ZUNION 2 large small WEIGHTS -1 100 WITHSCORES -> ['z', '-3', 'x', '-1', 'y', '98']
    ZUNION 2 large small WEIGHTS 2 5 AGGREGATE MAX WITHSCORES -> ['x', '2', 'y', '5', 'z', '6']
  )");
}

TEST_F(ZsetAlgebra, MembersOfPlainSetsScoreOne) {
  play(R"(
    ZADD z 5 1 7 x
    SADD numbers 1 2
    SADD texts x
    ZUNION 3 z numbers texts WITHSCORES -> ['2', '1', '1', '6', 'x', '8']
    ZINTER 2 numbers z WEIGHTS 3 1 WITHSCORES -> ['1', '8']
    ZDIFF 2 numbers z WITHSCORES -> ['2', '1']
    ZDIFF 2 z texts -> ['1']
    ZINTERCARD 2 z texts -> 1
  )");
}

TEST_F(ZsetAlgebra, OppositeInfinitiesSumToZero) {
  play(R"(
    ZADD a inf x
    ZADD b -inf x
    ZUNION 2 a b WITHSCORES -> ['x', '0']
    ZINTER 2 a b WITHSCORES -> ['x', '0']
    ZUNION 1 a WEIGHTS 0 WITHSCORES -> ['x', '0']
  )");
}

TEST_F(ZsetAlgebra, ADifferenceKeepsTheScoresOfTheFirstKey) {
  play(R"(
    ZADD a 3 x 2 y 1 z 0 w
    ZADD b 100 y
    ZADD c 100 w 100 other
    ZDIFF 3 a b c WITHSCORES -> ['z', '1', 'x', '3']
    ZDIFF 1 b WITHSCORES -> ['y', '100']
    ZDIFF 2 b a -> []
  )");
}

TEST_F(ZsetAlgebra, AMissingKeyIsAnEmptyOperand) {
  play(R"(
    ZADD a 1 x
    ZUNION 2 none a WEIGHTS 5 2 WITHSCORES -> ['x', '2']
    ZINTER 2 a none -> []
    ZDIFF 2 a none -> ['x']
    ZDIFF 2 none a -> []
    ZINTERCARD 2 none a -> 0
  )");
}

TEST_F(ZsetAlgebra, AKeyThatIsNamedTwiceCountsTwice) {
  play(R"(
    ZADD a 2 x
    ZUNION 2 a a WITHSCORES -> ['x', '4']
    ZINTER 2 a a WEIGHTS 1 10 WITHSCORES -> ['x', '22']
    ZDIFF 2 a a -> []
  )");
}

TEST_F(ZsetAlgebra, StoringReplacesAnyValueAndItsExpiry) {
  play(R"(
    ZADD a 1 x 2 y
    ZADD b 5 y
    SET t v EX 100
    ZUNIONSTORE t 2 a b => 2 | replicas: ZUNIONSTORE t 2 a b | events: zunionstore t | watch: t
    ZRANGE t 0 -1 WITHSCORES -> ['x', '1', 'y', '7']
    TTL t -> -1
    ZINTERSTORE t 2 a b AGGREGATE MAX => 1
        | replicas: ZINTERSTORE t 2 a b AGGREGATE MAX | events: zinterstore t | watch: t
    ZRANGE t 0 -1 WITHSCORES -> ['y', '5']
    ZDIFFSTORE t 2 a b => 1 | replicas: ZDIFFSTORE t 2 a b | events: zdiffstore t | watch: t
    ZRANGE t 0 -1 WITHSCORES -> ['x', '1']
  )");
}

TEST_F(ZsetAlgebra, StoringNothingDeletesTheTarget) {
  play(R"(
    ZADD a 1 x
    MSET t v u v w v
    ZINTERSTORE t 2 a none => 0 | replicas: ZINTERSTORE t 2 a none | events: del t | watch: t
    ZDIFFSTORE u 2 a a => 0 | replicas: ZDIFFSTORE u 2 a a | events: del u | watch: u
    ZUNIONSTORE w 1 none => 0 | replicas: ZUNIONSTORE w 1 none | events: del w | watch: w
    ZUNIONSTORE w 1 none => 0 | nothing else
  )");
}

TEST_F(ZsetAlgebra, TheTargetMayBeAnOperand) {
  play(R"(
    ZADD total 1 x
    ZADD day 2 x 3 y
    ZUNIONSTORE total 2 total day -> 2
    ZINTERSTORE total 2 day total -> 2
    ZRANGE total 0 -1 WITHSCORES -> ['x', '5', 'y', '6']
  )");
}

TEST_F(ZsetAlgebra, AStoredResultServesWhoWaitsForIt) {
  play(R"(
    ZADD a 1 x 2 y
    waiter: BZPOPMAX t 0 -> (waits)
    ZUNIONSTORE t 1 a -> 2
    waiter: -> ['t', 'y', '2']
    ZRANGE t 0 -1 -> ['x']
  )");
}

TEST_F(ZsetAlgebra, AnOperandOfAnotherTypeLeavesTheTargetAlone) {
  play(R"(
    RPUSH l a
    ZADD t 1 kept
    ZINTERSTORE t 2 none l -> -WRONGTYPE Operation against a key holding the wrong kind of value
    ZDIFF 2 none l -> -WRONGTYPE Operation against a key holding the wrong kind of value
    ZRANGE t 0 -1 -> ['kept']
  )");
}

TEST_F(ZsetAlgebra, TheNumberOfKeysHasToBeRight) {
  play(R"(
    ZUNION 0 a -> -ERR at least 1 input key is needed for 'zunion' command
    ZINTERSTORE t 0 a -> -ERR at least 1 input key is needed for 'zinterstore' command
    ZINTERCARD -1 a -> -ERR at least 1 input key is needed for 'zintercard' command
    ZDIFF x a -> -ERR value is not an integer or out of range
    ZUNION 2 a -> -ERR syntax error
    ZUNION 1 a b -> -ERR syntax error
  )");
}

TEST_F(ZsetAlgebra, EachCommandTakesOnlyItsOwnOptions) {
  play(R"(
    ZUNION 2 a b WEIGHTS 1 -> -ERR syntax error
    ZUNION 1 a WEIGHTS x -> -ERR weight value is not a float
    ZUNION 1 a AGGREGATE AVG -> -ERR syntax error
    ZINTER 1 a LIMIT 1 -> -ERR syntax error
    ZUNIONSTORE t 1 a WITHSCORES -> -ERR syntax error
    ZDIFF 1 a WEIGHTS 1 -> -ERR syntax error
    ZDIFF 1 a AGGREGATE MIN -> -ERR syntax error
    ZINTERCARD 1 a WITHSCORES -> -ERR syntax error
    ZINTERCARD 1 a LIMIT -1 -> -ERR LIMIT can't be negative
  )");
}

TEST_F(ZsetAlgebra, Resp3PairsEachMemberWithItsScore) {
  play(R"(
    ZADD a 1 x 2.5 y
    ZADD b 1 x
    HELLO 3
    ZUNION 2 a b -> ['x', 'y']
    ZUNION 2 a b WITHSCORES -> [['x', double(2)], ['y', double(2.5)]]
    ZINTER 2 a b WITHSCORES -> [['x', double(2)]]
    ZDIFF 2 a b WITHSCORES -> [['y', double(2.5)]]
  )");
}

TEST_F(ZsetAlgebra, LargeOperandsGiveAResultInOrder) {
  play(R"(
    (1..600) ZADD a # m#
    (401..1000) ZADD b -# m#
    ZUNIONSTORE t 2 a b -> 1000
    ZRANGE t 0 0 WITHSCORES -> ['m1000', '-1000']
    ZCOUNT t 0 0 -> 200
    ZINTERSTORE t 2 a b WEIGHTS 1 2 -> 200
    ZRANGE t 0 1 WITHSCORES -> ['m600', '-600', 'm599', '-599']
    ZDIFFSTORE t 2 a b -> 400
    ZRANGE t -1 -1 WITHSCORES -> ['m400', '400']
  )");
}

}  // namespace
}  // namespace skein
