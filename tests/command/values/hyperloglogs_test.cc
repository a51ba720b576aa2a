// HyperLogLogs: estimates and bytes are redis's, as either server may be the other's replica.
#include "transcript.h"

namespace skein {
namespace {

class HyperLogLogCalls : public TranscriptTest {};

TEST_F(HyperLogLogCalls, AddTellsWhetherTheEstimateMayHaveChanged) {
  play(R"(
    PFADD p a b c => 1 | replicas: PFADD p a b c | events: pfadd p | watch: p
    PFADD p a b => 0 | nothing else
    PFADD p a d => 1 | replicas: PFADD p a d | events: pfadd p | watch: p
    PFCOUNT p -> 4
  )");
}

TEST_F(HyperLogLogCalls, AddWithoutElementsMakesAnEmptyCounterOnce) {
  play(R"(
    PFADD p => 1 | replicas: PFADD p | events: pfadd p | watch: p
    PFADD p => 0 | nothing else
    PFCOUNT p -> 0
    GET p -> 'HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x7f\xff'
  )");
}

TEST_F(HyperLogLogCalls, ACountThatRenewsTheCachedEstimateReachesReplicas) {
  play(R"(
    PFADD p a b
    PFCOUNT p => 2 | replicas: PFCOUNT p | watch: p
    PFCOUNT p => 2 | nothing else
    PFCOUNT none => 0 | nothing else
  )");
}

TEST_F(HyperLogLogCalls, TheEstimateIsCachedInTheHeaderUntilTheNextChange) {
  play(R"(
    PFADD p a b
    PFCOUNT p
    GETRANGE p 8 15 -> '\x02\x00\x00\x00\x00\x00\x00\x00'
    PFADD p c
    GETRANGE p 8 15 -> '\x02\x00\x00\x00\x00\x00\x00\x80'
    PFCOUNT p -> 3
  )");
}

TEST_F(HyperLogLogCalls, SeveralKeysAreCountedAsTheirUnionAndLeftAlone) {
  play(R"(
    PFADD p a b c
    PFADD q c d
    PFCOUNT p q none => 4 | nothing else
    PFCOUNT p -> 3
  )");
}

TEST_F(HyperLogLogCalls, MergeAddsToWhatTheTargetHasAndKeepsItsExpiry) {
  play(R"(
    PFADD t a
    EXPIRE t 100
    PFADD p b c
    PFADD q c d
    PFMERGE t p q none => +OK | replicas: PFMERGE t p q none | events: pfadd t | watch: t
    PFCOUNT t -> 4
    TTL t -> 100
    PFCOUNT p -> 2
  )");
}

TEST_F(HyperLogLogCalls, MergeOfNothingMakesAnEmptyCounter) {
  play(R"(
    PFMERGE t none => +OK | replicas: PFMERGE t none | events: pfadd t | watch: t
    PFCOUNT t -> 0
    STRLEN t -> 18
  )");
}

TEST_F(HyperLogLogCalls, ACounterTurnsDenseAsItGrows) {
  play(R"(
    (1..1000) PFADD p element-#
    PFCOUNT p -> 994
    STRLEN p -> 1870
    (1001..2500) PFADD p element-#
    PFCOUNT p -> 2499
    STRLEN p -> 12304
    PFADD p element-1 -> 0
  )");
}

TEST_F(HyperLogLogCalls, SparseAndDenseCountersAreMerged) {
  play(R"(
    (1..2500) PFADD dense element-#
    (2401..2700) PFADD sparse element-#
    PFCOUNT sparse dense -> 2694
    PFMERGE sparse dense -> +OK
    PFCOUNT sparse -> 2694
    STRLEN sparse -> 12304
  )");
}

TEST_F(HyperLogLogCalls, TheBytesOfACounterAreACounterUnderAnyKey) {
  play(R"(
    PFADD p a
    GET p -> 'HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80q\xa6\x84NW'
    SET q "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80q\xa6\x84NW"
    PFCOUNT q -> 1
    PFADD q a -> 0
  )");
}

TEST_F(HyperLogLogCalls, AStringThatIsNoCounterIsRefused) {
  play(R"(
    SET text hello
    PFADD p a
    SET short "HYLL\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00a"
    PFADD text a -> -WRONGTYPE Key is not a valid HyperLogLog string value.
    PFCOUNT text -> -WRONGTYPE Key is not a valid HyperLogLog string value.
    PFCOUNT p text -> -WRONGTYPE Key is not a valid HyperLogLog string value.
    PFMERGE text p -> -WRONGTYPE Key is not a valid HyperLogLog string value.
    PFMERGE t p text -> -WRONGTYPE Key is not a valid HyperLogLog string value.
    PFCOUNT short -> -WRONGTYPE Key is not a valid HyperLogLog string value.
    EXISTS t -> 0
  )");
}

TEST_F(HyperLogLogCalls, ACounterWithTooManyRegistersIsCalledCorrupt) {
  play(R"(
    PFADD p a
    APPEND p more
    PFCOUNT p -> -INVALIDOBJ Corrupted HLL object detected
    PFCOUNT p none -> -INVALIDOBJ Corrupted HLL object detected
    PFMERGE t p -> -INVALIDOBJ Corrupted HLL object detected
  )");
}

}  // namespace
}  // namespace skein
