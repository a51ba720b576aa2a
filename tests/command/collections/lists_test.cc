// Lists: both ends, the middle, and moves between lists. Calls that wait are in clients/blocking_test.cc.
#include "transcript.h"

namespace skein {
namespace {

class ListCalls : public TranscriptTest {};

TEST_F(ListCalls, SeveralElementsArePushedOneAfterTheOther) {
  play(R"(
    LPUSH l a b c -> 3
    RPUSH l d e -> 5
    LRANGE l 0 -1 -> ['c', 'b', 'a', 'd', 'e']
    LLEN l -> 5
  )");
}

TEST_F(ListCalls, PushxNeedsAList) {
  play(R"(
    LPUSHX l a => 0 | nothing else
    RPUSHX l a => 0 | nothing else
    RPUSH l m => 1 | replicas: RPUSH l m | events: rpush l | watch: l
    LPUSHX l a b => 3 | replicas: LPUSHX l a b | events: lpush l | watch: l
    RPUSHX l y z => 5 | replicas: RPUSHX l y z | events: rpush l | watch: l
    LRANGE l 0 -1 -> ['b', 'a', 'm', 'y', 'z']
  )");
}

TEST_F(ListCalls, AMissingKeyReadsAsAnEmptyList) {
  play(R"(
    LLEN l -> 0
    LRANGE l 0 -1 -> []
    LINDEX l 0 -> nil
    LPOS l a -> nil
    LPOS l a COUNT 0 -> []
    LPOP l -> nil
    RPOP l 2 -> nil-array
    LREM l 0 a -> 0
    LINSERT l BEFORE a b -> 0
    LSET l 0 a -> -ERR no such key
    LTRIM l 0 1 -> +OK
  )");
}

TEST_F(ListCalls, ARangeIsCutToWhatTheListHas) {
  play(R"(
    RPUSH l a b c d
    LRANGE l 1 2 -> ['b', 'c']
    LRANGE l -2 -1 -> ['c', 'd']
    LRANGE l -100 0 -> ['a']
    LRANGE l 3 100 -> ['d']
    LRANGE l 4 5 -> []
    LRANGE l 2 1 -> []
    LRANGE l 0 -5 -> []
    LRANGE l -9223372036854775808 9223372036854775807 -> ['a', 'b', 'c', 'd']
    LRANGE l 0 x -> -ERR value is not an integer or out of range
  )");
}

TEST_F(ListCalls, AnIndexCountsFromEitherEnd) {
  play(R"(
    RPUSH l a b c
    LINDEX l 0 -> 'a'
    LINDEX l 2 -> 'c'
    LINDEX l 3 -> nil
    LINDEX l -3 -> 'a'
    LINDEX l -4 -> nil
    LINDEX l -9223372036854775808 -> nil
    LINDEX l x -> -ERR value is not an integer or out of range
  )");
}

TEST_F(ListCalls, SetReplacesOneElementThatIsThere) {
  play(R"(
    RPUSH l a b c
    LSET l 0 first => +OK | replicas: LSET l 0 first | events: lset l | watch: l
    LSET l -1 last => +OK | replicas: LSET l -1 last | events: lset l | watch: l
    LSET l 3 x => -ERR index out of range | nothing else
    LSET l -4 x => -ERR index out of range | nothing else
    LRANGE l 0 -1 -> ['first', 'b', 'last']
  )");
}

TEST_F(ListCalls, InsertGoesBesideTheFirstPivot) {
  play(R"(
    RPUSH l a p b p
    LINSERT l BEFORE p 1 => 5 | replicas: LINSERT l BEFORE p 1 | events: linsert l | watch: l
    LINSERT l after p 2 => 6 | replicas: LINSERT l after p 2 | events: linsert l | watch: l
    LINSERT l BEFORE none 3 => -1 | nothing else
    LINSERT l BESIDE p 4 => -ERR syntax error | nothing else
    LRANGE l 0 -1 -> ['a', '1', 'p', '2', 'b', 'p']
  )");
}

TEST_F(ListCalls, PoppingACountTellsElementsInTheOrderTheyLeft) {
  play(R"(
    RPUSH l a b c d e f
    LPOP l => 'a' | replicas: LPOP l | events: lpop l | watch: l
    RPOP l 2 => ['f', 'e'] | replicas: RPOP l 2 | events: rpop l | watch: l
    LPOP l 0 => [] | nothing else
    LPOP l 10 => ['b', 'c', 'd'] | replicas: LPOP l 10 | events: lpop l; del l | watch: l
  )");
}

TEST_F(ListCalls, PopsRefuseBadCounts) {
  play(R"(
    RPUSH l a
    LPOP l -1 -> -ERR value is out of range, must be positive
    RPOP l x -> -ERR value is out of range, must be positive
    LPOP l 1 1 -> -ERR wrong number of arguments for 'lpop' command
    LLEN l -> 1
  )");
}

TEST_F(ListCalls, TheSignOfACountTellsFromWhichEndToRemove) {
  play(R"(
    RPUSH l x 1 x 2 x 3 x 4 x
    LREM l 1 x -> 1
    LRANGE l 0 -1 -> ['1', 'x', '2', 'x', '3', 'x', '4', 'x']
    LREM l -2 x -> 2
    LRANGE l 0 -1 -> ['1', 'x', '2', 'x', '3', '4']
    LREM l 0 x -> 2
    LRANGE l 0 -1 -> ['1', '2', '3', '4']
  )");
}

TEST_F(ListCalls, RemovingComparesTextsAndNotNumbers) {
  play(R"(
    RPUSH l 1 01 1.0 1
    LREM l 0 +1 => 0 | nothing else
    LREM l 5 1 => 2 | replicas: LREM l 5 1 | events: lrem l | watch: l
    LREM l -5 01 => 1 | replicas: LREM l -5 01 | events: lrem l | watch: l
    LREM l 0 1.0 => 1 | replicas: LREM l 0 1.0 | events: lrem l; del l | watch: l
    RPUSH l a b a
    LREM l -9223372036854775808 a => 2 | replicas: LREM l 0 a | events: lrem l | watch: l
  )");
}

TEST_F(ListCalls, TrimKeepsARangeAndDeletesTheKeyForAnEmptyOne) {
  play(R"(
    RPUSH l a b c d e
    LTRIM l 1 -2 => +OK | replicas: LTRIM l 1 -2 | events: ltrim l | watch: l
    LRANGE l 0 -1 -> ['b', 'c', 'd']
    LTRIM l -100 100 => +OK | events: ltrim l | watch: l
    LTRIM l -2 100 -> +OK
    LRANGE l 0 -1 -> ['c', 'd']
    LTRIM l 2 1 => +OK | replicas: LTRIM l 2 1 | events: ltrim l; del l | watch: l
  )");
}

TEST_F(ListCalls, PosSkipsMatchesByRankFromEitherEnd) {
  play(R"(
    RPUSH l x a x b x
    LPOS l x -> 0
    LPOS l x RANK 2 -> 2
    LPOS l x RANK 4 -> nil
    LPOS l x RANK -1 -> 4
    LPOS l x COUNT 2 -> [0, 2]
    LPOS l x COUNT 0 RANK 2 -> [2, 4]
    LPOS l x RANK -2 COUNT 0 -> [2, 0]
    LPOS l none COUNT 1 -> []
  )");
}

TEST_F(ListCalls, PosLooksAtNoMoreThanMaxlenElements) {
  play(R"(
    RPUSH l x a x b x
    LPOS l b MAXLEN 3 -> nil
    LPOS l b MAXLEN 4 -> 3
    LPOS l x COUNT 0 MAXLEN 3 -> [0, 2]
    LPOS l x RANK -1 COUNT 0 MAXLEN 2 -> [4]
    LPOS l x COUNT 0 MAXLEN 0 -> [0, 2, 4]
  )");
}

TEST_F(ListCalls, PosRefusesBadOptions) {
  play(R"(
    LPOS l x RANK 0 ->
        -ERR RANK can't be zero: use 1 to start from the first match,
        2 from the second ... or use negative to start from the end of the list
    LPOS l x COUNT -1 -> -ERR COUNT can't be negative
    LPOS l x MAXLEN -1 -> -ERR MAXLEN can't be negative
    LPOS l x RANK -> -ERR syntax error
    LPOS l x FIRST 1 -> -ERR syntax error
  )");
}

TEST_F(ListCalls, MoveTakesAndGivesAtTheNamedEnds) {
  play(R"(
    RPUSH from a b c d e
    RPUSH to m
    LMOVE from to LEFT LEFT -> 'a'
    LMOVE from to LEFT RIGHT -> 'b'
    LMOVE from to RIGHT LEFT -> 'e'
    LMOVE from to right right -> 'd'
    RPOPLPUSH from to -> 'c'
    LRANGE to 0 -1 -> ['c', 'e', 'a', 'm', 'b', 'd']
    LMOVE to from UP LEFT -> -ERR syntax error
  )");
}

TEST_F(ListCalls, MoveIsHeardOfAsAPushAndThenAPop) {
  play(R"(
    RPUSH from a b
    LMOVE from to LEFT RIGHT => 'a'
        | replicas: LMOVE from to LEFT RIGHT | events: rpush to; lpop from | watch: from; to
    RPOPLPUSH from to => 'b'
        | replicas: RPOPLPUSH from to | events: lpush to; rpop from; del from | watch: from; to
    RPOPLPUSH from other => nil | nothing else
  )");
}

TEST_F(ListCalls, MoveWithinOneListTurnsItAndKeepsItsExpiry) {
  play(R"(
    RPUSH l a b c
    RPUSH one a
    EXPIRE one 100
    LMOVE l l LEFT RIGHT -> 'a'
    LMOVE l l LEFT LEFT -> 'b'
    LRANGE l 0 -1 -> ['b', 'c', 'a']
    RPOPLPUSH one one => 'a' | replicas: RPOPLPUSH one one | events: lpush one; rpop one | watch: one
    TTL one -> 100
  )");
}

TEST_F(ListCalls, MoveToAnotherTypeLosesNoElement) {
  play(R"(
    RPUSH l a
    SET text v
    LMOVE l text LEFT LEFT -> -WRONGTYPE Operation against a key holding the wrong kind of value
    LRANGE l 0 -1 -> ['a']
    LMOVE none text LEFT LEFT -> nil
  )");
}

TEST_F(ListCalls, MpopTakesFromTheFirstListThatHasAnything) {
  play(R"(
    RPUSH a 1 2 3
    RPUSH b 4
    LMPOP 3 none a b LEFT => ['a', ['1']] | replicas: LPOP a 1 | events: lpop a | watch: a
    LMPOP 2 a b RIGHT COUNT 5 => ['a', ['3', '2']] | replicas: RPOP a 2 | events: rpop a; del a | watch: a
    LMPOP 2 a none LEFT => nil-array | nothing else
    LLEN b -> 1
  )");
}

TEST_F(ListCalls, MpopMeetsAnotherTypeOnlyInFrontOfTheListItTakes) {
  play(R"(
    RPUSH l a
    SET text v
    LMPOP 2 text l LEFT -> -WRONGTYPE Operation against a key holding the wrong kind of value
    LMPOP 2 l text LEFT -> ['l', ['a']]
  )");
}

TEST_F(ListCalls, MpopRefusesBadCountsAndEnds) {
  play(R"(
    LMPOP 0 l LEFT -> -ERR numkeys should be greater than 0
    LMPOP 2 l LEFT -> -ERR syntax error
    LMPOP 1 l UP -> -ERR syntax error
    LMPOP 1 l LEFT COUNT 0 -> -ERR count should be greater than 0
    LMPOP 1 l LEFT COUNT 1 COUNT 1 -> -ERR syntax error
  )");
}

TEST_F(ListCalls, CallsThatNeedNotWaitReachReplicasAsPlainPops) {
  play(R"(
    RPUSH l a b c d
    BLPOP none l 0 => ['l', 'a'] | replicas: LPOP l | events: lpop l | watch: l
    BRPOP l 0.5 => ['l', 'd'] | replicas: RPOP l | events: rpop l | watch: l
    BLMPOP 0 1 l LEFT COUNT 9 => ['l', ['b', 'c']] | replicas: LPOP l 2 | events: lpop l; del l | watch: l
  )");
}

TEST_F(ListCalls, Resp3HasOneNullForEveryKindOfNothing) {
  play(R"(
    HELLO 3
    LPOP l -> null
    LPOP l 1 -> null
    LINDEX l 0 -> null
    LPOS l a -> null
    LMOVE l m LEFT LEFT -> null
    LMPOP 1 l LEFT -> null
  )");
}

TEST_F(ListCalls, AListOfManyBuffersIsReadAndChangedAcrossThem) {
  play(R"(
    (0..1999) RPUSH l element-number-#
    LINDEX l 1000 -> 'element-number-1000'
    LINDEX l -1999 -> 'element-number-1'
    LINSERT l AFTER element-number-999 new -> 2001
    LRANGE l 999 1001 -> ['element-number-999', 'new', 'element-number-1000']
    LSET l 500 <x*9000> -> +OK
    LPOS l <x*9000> RANK -1 -> 500
    LREM l 0 <x*9000> -> 1
    LRANGE l 499 500 -> ['element-number-499', 'element-number-501']
    LTRIM l 700 -700 -> +OK
    LLEN l -> 601
    LPOP l -> 'element-number-701'
    RPOP l 2 -> ['element-number-1300', 'element-number-1299']
  )");
}

}  // namespace
}  // namespace skein
