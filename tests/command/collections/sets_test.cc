// Sets: members, moves, draws, and what is made of several sets.
#include "transcript.h"

namespace skein {
namespace {

class SetCalls : public TranscriptTest {};

TEST_F(SetCalls, AddingAndRemovingCountEachMemberOnce) {
  play(R"(
    SADD s a b a -> 2
    SADD s b c -> 1
    SCARD s -> 3
    SREM s a a none -> 1
    SMEMBERS s ~> ['b', 'c']
  )");
}

TEST_F(SetCalls, AMissingKeyReadsAsAnEmptySet) {
  play(R"(
    SMEMBERS s -> []
    SCARD s -> 0
    SISMEMBER s a -> 0
    SMISMEMBER s a b -> [0, 0]
    SRANDMEMBER s -> nil
    SRANDMEMBER s -2 -> []
    SPOP s -> nil
    SPOP s 2 -> []
    SREM s a -> 0
  )");
}

TEST_F(SetCalls, NumbersAreToldInRisingOrderWhateverTheirWidth) {
  play(R"(
    SADD s 5 -3
    SADD s 70000
    SADD s -9223372036854775808 9223372036854775807 0
    SMEMBERS s -> ['-9223372036854775808', '-3', '0', '5', '70000', '9223372036854775807']
  )");
}

TEST_F(SetCalls, ASetOfNumbersHoldsNoOtherSpellingOfThem) {
  play(R"(
    SADD s 0 7
    SMISMEMBER s 7 07 +7 7.0 -0 0 -> [1, 0, 0, 0, 0, 1]
    SREM s 07 -> 0
    SADD s 07 -> 1
    SMISMEMBER s 7 07 0 -> [1, 1, 1]
  )");
}

TEST_F(SetCalls, OnlyARealChangeIsHeardOf) {
  play(R"(
    SADD s a b => 2 | replicas: SADD s a b | events: sadd s | watch: s
    SADD s a => 0 | nothing else
    SADD s a c => 1 | replicas: SADD s a c | events: sadd s | watch: s
    SREM s none => 0 | nothing else
    SREM s a none => 1 | replicas: SREM s a none | events: srem s | watch: s
    SREM s b c => 2 | replicas: SREM s b c | events: srem s; del s | watch: s
  )");
}

TEST_F(SetCalls, MoveIsHeardOfAtBothKeys) {
  play(R"(
    SADD from a b
    SMOVE from to a => 1 | replicas: SMOVE from to a | events: srem from; sadd to | watch: from; to
    SMOVE from to none => 0 | nothing else
    SMOVE from to b => 1 | replicas: SMOVE from to b | events: srem from; del from; sadd to | watch: from; to
    SMEMBERS to ~> ['a', 'b']
  )");
}

TEST_F(SetCalls, MoveToASetThatHasTheMemberOnlyRemovesIt) {
  play(R"(
    SADD from a b
    SADD to a
    SMOVE from to a => 1 | replicas: SMOVE from to a | events: srem from | watch: from
    SMEMBERS from -> ['b']
    SMEMBERS to -> ['a']
  )");
}

TEST_F(SetCalls, MoveToTheSameSetChangesNothing) {
  play(R"(
    SADD s a
    SMOVE s s a => 1 | nothing else
    SMOVE s s b => 0 | nothing else
    SMEMBERS s -> ['a']
  )");
}

TEST_F(SetCalls, MoveToAnotherTypeLosesNoMember) {
  play(R"(
    SADD s a
    SET text v
    SMOVE s text a -> -WRONGTYPE Operation against a key holding the wrong kind of value
    SMEMBERS s -> ['a']
    SMOVE none text a -> 0
  )");
}

TEST_F(SetCalls, MoveLeavesEachKeyItsOwnExpiry) {
  play(R"(
    SADD from a b c
    SADD to 1
    EXPIRE from 100
    EXPIRE to 200
    SMOVE from to a
    SMOVE from new b
    TTL from -> 100
    TTL to -> 200
    TTL new -> -1
  )");
}

TEST_F(SetCalls, PoppingAllMembersReachesReplicasAsADeletion) {
  play(R"(
    SADD s a
    SPOP s 0 => [] | nothing else
    SPOP s 5 => ['a'] | replicas: DEL s | events: spop s; del s | watch: s
    EXISTS s -> 0
  )");
}

TEST_F(SetCalls, DrawingLeavesTheSetAsItIs) {
  play(R"(
    SADD s a b c
    SADD one a
    SRANDMEMBER s 3 ~> ['a', 'b', 'c']
    SRANDMEMBER s 10 ~> ['a', 'b', 'c']
    SRANDMEMBER s 0 -> []
    SRANDMEMBER one => 'a' | nothing else
    SRANDMEMBER one -3 => ['a', 'a', 'a'] | nothing else
  )");
}

TEST_F(SetCalls, DrawsRefuseBadCounts) {
  play(R"(
    SADD s a
    SPOP s -1 -> -ERR value is out of range, must be positive
    SPOP s x -> -ERR value is out of range, must be positive
    SPOP s 1 2 -> -ERR syntax error
    SRANDMEMBER s x -> -ERR value is not an integer or out of range
    SRANDMEMBER s 1 2 -> -ERR syntax error
    SRANDMEMBER s -9223372036854775808 ->
        -ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807
  )");
}

TEST_F(SetCalls, UnionIntersectionAndDifferenceMixNumbersWithTexts) {
  play(R"(
    SADD a 1 2 3 4
    SADD b 3 4 5 x
    SADD c 4 x y
    SUNION a b c ~> ['1', '2', '3', '4', '5', 'x', 'y']
    SINTER a b ~> ['3', '4']
    SINTER b c a ~> ['4']
    SDIFF a b ~> ['1', '2']
    SDIFF b a ~> ['5', 'x']
    SDIFF b a c ~> ['5']
  )");
}

TEST_F(SetCalls, AMissingKeyIsAnEmptyOperand) {
  play(R"(
    SADD a 1 2
    SUNION none a ~> ['1', '2']
    SINTER a none ~> []
    SDIFF a none ~> ['1', '2']
    SDIFF none a ~> []
    SINTERCARD 2 a none ~> 0
  )");
}

TEST_F(SetCalls, ASetMayBeNamedTwice) {
  play(R"(
    SADD a x y
    SUNION a a ~> ['x', 'y']
    SINTER a a ~> ['x', 'y']
    SDIFF a a ~> []
    SDIFF a none a ~> []
  )");
}

TEST_F(SetCalls, AnOperandOfAnotherTypeIsRefusedEvenBehindAMissingOne) {
  play(R"(
    SET text v
    SADD target kept
    SINTER none text -> -WRONGTYPE Operation against a key holding the wrong kind of value
    SDIFF none text -> -WRONGTYPE Operation against a key holding the wrong kind of value
    SINTERCARD 2 none text -> -WRONGTYPE Operation against a key holding the wrong kind of value
    SUNIONSTORE target none text -> -WRONGTYPE Operation against a key holding the wrong kind of value
    SMEMBERS target -> ['kept']
  )");
}

TEST_F(SetCalls, StoringReplacesAnyValueAndItsExpiry) {
  play(R"(
    SADD a 1 2 3
    SADD b 2 3 4
    SET t v EX 100
    SINTERSTORE t a b => 2 | replicas: SINTERSTORE t a b | events: sinterstore t | watch: t
    SMEMBERS t -> ['2', '3']
    TTL t -> -1
    SUNIONSTORE t a b => 4 | replicas: SUNIONSTORE t a b | events: sunionstore t | watch: t
    SMEMBERS t -> ['1', '2', '3', '4']
    SDIFFSTORE t a b => 1 | replicas: SDIFFSTORE t a b | events: sdiffstore t | watch: t
    SMEMBERS t -> ['1']
  )");
}

TEST_F(SetCalls, StoringNothingDeletesTheTarget) {
  play(R"(
    SADD a 1
    SADD b 2
    MSET t v u v w v
    SINTERSTORE t a b => 0 | replicas: SINTERSTORE t a b | events: del t | watch: t
    SDIFFSTORE u a a => 0 | replicas: SDIFFSTORE u a a | events: del u | watch: u
    SUNIONSTORE w none => 0 | replicas: SUNIONSTORE w none | events: del w | watch: w
    SINTERSTORE t a b => 0 | nothing else
    EXISTS t u w -> 0
  )");
}

TEST_F(SetCalls, TheTargetMayBeAnOperand) {
  play(R"(
    SADD a 1 2 3
    SADD b 3 4
    SUNIONSTORE a a b -> 4
    SDIFFSTORE b a b -> 2
    SMEMBERS b -> ['1', '2']
    SINTERSTORE a b a -> 2
    SMEMBERS a -> ['1', '2']
  )");
}

TEST_F(SetCalls, AStoredCopyIsASetOfItsOwn) {
  play(R"(
    (1..600) SADD a m#
    SUNIONSTORE copy a -> 600
    SREM a m1 -> 1
    SADD copy other -> 1
    SMISMEMBER copy m1 other -> [1, 1]
    SMISMEMBER a m1 other -> [0, 0]
  )");
}

TEST_F(SetCalls, LargeSetsAreCombinedWithSmallOnes) {
  play(R"(
    (1..700) SADD large #
    (3..900) SADD larger #
    SADD small 2 700 701 x
    SINTER large small ~> ['2', '700']
    SDIFF small large ~> ['701', 'x']
    SDIFF large larger ~> ['1', '2']
    SDIFF large larger small ~> ['1']
    SUNIONSTORE t large larger small -> 901
    SINTERCARD 2 large larger -> 698
  )");
}

TEST_F(SetCalls, IntercardRefusesBadCountsAndLimits) {
  play(R"(
    SADD a 1 2 3
    SINTERCARD 1 a LIMIT 0 -> 3
    SINTERCARD 0 a -> -ERR numkeys should be greater than 0
    SINTERCARD x a -> -ERR numkeys should be greater than 0
    SINTERCARD 2 a -> -ERR Number of keys can't be greater than number of args
    SINTERCARD 1 a a -> -ERR syntax error
    SINTERCARD 1 a LIMIT -> -ERR syntax error
    SINTERCARD 1 a LIMIT -1 -> -ERR LIMIT can't be negative
  )");
}

TEST_F(SetCalls, Resp3HasSetsWhereNoMemberCanRepeat) {
  play(R"(
    SADD s 1
    HELLO 3
    SMEMBERS s -> set['1']
    SMEMBERS none -> set[]
    SINTER s s -> set['1']
    SINTER s none -> set[]
    SUNION s -> set['1']
    SDIFF s -> set['1']
    SRANDMEMBER s 1 -> ['1']
    SRANDMEMBER none -> null
    SMISMEMBER s 1 2 -> [1, 0]
    SPOP s 0 -> set[]
    SPOP s 1 -> set['1']
    SPOP s 1 -> set[]
    SPOP s -> null
  )");
}

}  // namespace
}  // namespace skein
