// SORT and SORT_RO: orders, patterns that look into other keys, and storing.
#include "transcript.h"

namespace skein {
namespace {

class SortCalls : public TranscriptTest {};

TEST_F(SortCalls, ElementsAreNumbersUnlessAlphaIsAskedFor) {
  play(R"(
    RPUSH l 10 9 -1.5 1e2 9
    SORT l -> ['-1.5', '9', '9', '10', '1e2']
    SORT l DESC -> ['1e2', '10', '9', '9', '-1.5']
    SORT l ALPHA -> ['-1.5', '10', '1e2', '9', '9']
    SORT l ALPHA DESC -> ['9', '9', '1e2', '10', '-1.5']
    SORT l DESC ASC -> ['-1.5', '9', '9', '10', '1e2']
    LRANGE l 0 -1 -> ['10', '9', '-1.5', '1e2', '9']
  )");
}

TEST_F(SortCalls, EqualNumbersAreOrderedByTheirTexts) {
  play(R"(
    RPUSH l 1.0 1 01
    SORT l -> ['01', '1', '1.0']
    SORT l DESC -> ['1.0', '1', '01']
  )");
}

TEST_F(SortCalls, OneElementThatIsNoNumberRefusesTheCall) {
  play(R"(
    RPUSH l 1 x
    RPUSH nan nan
    SET t kept
    SORT l -> -ERR One or more scores can't be converted into double
    SORT nan -> -ERR One or more scores can't be converted into double
    SORT l STORE t => -ERR One or more scores can't be converted into double | nothing else
    GET t -> 'kept'
  )");
}

TEST_F(SortCalls, SetsAndSortedSetsAreSortedByTheirMembers) {
  play(R"(
    SADD s 3 1 2.5
    ZADD z 1 30 2 20 3 10
    HSET h a 1
    SORT s -> ['1', '2.5', '3']
    SORT z -> ['10', '20', '30']
    SORT none -> []
    SORT h -> -WRONGTYPE Operation against a key holding the wrong kind of value
  )");
}

TEST_F(SortCalls, ALimitIsCutToWhatThereIs) {
  play(R"(
    RPUSH l 4 2 3 1
    SORT l LIMIT 1 2 -> ['2', '3']
    SORT l LIMIT 1 2 DESC -> ['3', '2']
    SORT l LIMIT 2 -1 -> ['3', '4']
    SORT l LIMIT -5 1 -> ['1']
    SORT l LIMIT 3 10 -> ['4']
    SORT l LIMIT 4 1 -> []
    SORT l LIMIT 0 0 -> []
  )");
}

TEST_F(SortCalls, ByTakesWeightsFromOtherKeysAndZeroForMissingOnes) {
  play(R"(
    RPUSH l a b c d
    MSET w_a 3 w_b -1 w_c 2
    SORT l BY w_* -> ['b', 'd', 'c', 'a']
    SORT l BY w_* DESC LIMIT 0 2 -> ['a', 'c']
    SET w_d x
    SORT l BY w_* -> -ERR One or more scores can't be converted into double
  )");
}

TEST_F(SortCalls, ByWithAlphaPutsMissingWeightsFirst) {
  play(R"(
    RPUSH l a b c
    MSET w_a 9 w_b 10
    SORT l BY w_* ALPHA -> ['c', 'b', 'a']
    SORT l BY w_* ALPHA DESC -> ['a', 'b', 'c']
  )");
}

TEST_F(SortCalls, APatternWithAnArrowLooksIntoHashes) {
  play(R"(
    RPUSH l 1 2 3
    HSET user:1 age 40 name ann
    HSET user:2 age 30 name bob
    SET user:3 text
    SORT l BY user:*->age GET user:*->name -> [nil, 'bob', 'ann']
    SORT l GET user:*->none -> [nil, nil, nil]
    SORT l GET user:* -> [nil, nil, 'text']
  )");
}

TEST_F(SortCalls, AnArrowWithoutAFieldIsPartOfTheKey) {
  play(R"(
    RPUSH l 1
    SET k1-> found
    SORT l GET k*-> -> ['found']
  )");
}

TEST_F(SortCalls, OnlyTheFirstStarStandsForTheElement) {
  play(R"(
    RPUSH l 1
    MSET a1b* literal a1b1 both plain v
    SORT l GET a*b* -> ['literal']
    SORT l GET plain -> [nil]
  )");
}

TEST_F(SortCalls, EachGetAddsAColumn) {
  play(R"(
    RPUSH l 2 1
    MSET name_1 one name_2 two size_2 large
    SORT l GET # GET name_* GET size_* -> ['1', 'one', nil, '2', 'two', 'large']
    SORT l GET name_* GET # LIMIT 1 1 -> ['two', '2']
  )");
}

TEST_F(SortCalls, ByWithoutAStarKeepsTheValuesOwnOrder) {
  play(R"(
    RPUSH l c a b
    ZADD z 1 c 2 a 3 b
    SORT l BY nosort -> ['c', 'a', 'b']
    SORT l BY nosort DESC -> ['b', 'a', 'c']
    SORT l BY nosort LIMIT 1 2 -> ['a', 'b']
    SORT l BY nosort DESC LIMIT 1 2 -> ['a', 'c']
    SORT z BY nosort -> ['c', 'a', 'b']
    SORT z BY nosort DESC LIMIT 0 2 -> ['b', 'a']
  )");
}

TEST_F(SortCalls, ASetIsStoredInOrderEvenUnsortedSoThatReplicasAgree) {
  play(R"(
    SADD s pear fig apple quince date
    SORT s BY nosort STORE t -> 5
    LRANGE t 0 -1 -> ['apple', 'date', 'fig', 'pear', 'quince']
  )");
}

TEST_F(SortCalls, StoreReplacesAnyValueAndItsExpiryWithAList) {
  play(R"(
    SADD s 2 1
    SET t v EX 100
    SORT s DESC STORE t => 2 | replicas: SORT s DESC STORE t | events: sortstore t | watch: t
    LRANGE t 0 -1 -> ['2', '1']
    TTL t -> -1
    SORT t STORE t => 2 | replicas: SORT t STORE t | events: sortstore t | watch: t
    LRANGE t 0 -1 -> ['1', '2']
  )");
}

TEST_F(SortCalls, StoreWritesAnEmptyTextForWhatGetDoesNotFind) {
  play(R"(
    RPUSH l 1 2
    SET name_2 two
    SORT l GET name_* GET # STORE t -> 4
    LRANGE t 0 -1 -> ['', '1', 'two', '2']
  )");
}

TEST_F(SortCalls, StoringNothingDeletesTheTarget) {
  play(R"(
    SET t v
    SORT none STORE t => 0 | replicas: SORT none STORE t | events: del t | watch: t
    SORT none STORE t => 0 | nothing else
  )");
}

TEST_F(SortCalls, WithoutStoreNobodyHearsOfASort) {
  play(R"(
    RPUSH l 2 1
    SORT l => ['1', '2'] | nothing else
    SORT_RO l DESC GET # => ['2', '1'] | nothing else
    SORT_RO l STORE t => -ERR syntax error | nothing else
  )");
}

TEST_F(SortCalls, AnExpiredWeightIsAMissingOne) {
  play(R"(
    RPUSH l a b
    SET w_a 1
    SET w_b 2 PX 100
    SORT l BY w_* -> ['a', 'b']
    (101 ms later)
    SORT l BY w_* GET # GET w_* -> ['b', nil, 'a', '1']
  )");
}

TEST_F(SortCalls, TiesInASetArePropagatedAsTheStoredList) {
  run("SADD", "ties", "a", "b");
  take_effects();
  run("SORT", "ties", "ALPHA", "BY", "missing*", "STORE", "d");
  EXPECT_THAT(take_effects(), testing::Contains("0 RPUSH d a b"));
}

TEST_F(SortCalls, BadOptionsAreRefused) {
  play(R"(
    SORT l LIMIT 0 -> -ERR syntax error
    SORT l LIMIT x 1 -> -ERR value is not an integer or out of range
    SORT l BY -> -ERR syntax error
    SORT l GET -> -ERR syntax error
    SORT l STORE -> -ERR syntax error
    SORT l UP -> -ERR syntax error
  )");
}

TEST_F(SortCalls, Resp3HasANullForWhatGetDoesNotFind) {
  play(R"(
    SADD s 1
    HELLO 3
    SORT s GET # GET none_* -> ['1', null]
  )");
}

}  // namespace
}  // namespace skein
