// XCLAIM and XAUTOCLAIM: entries that one consumer takes over from another.
#include "transcript.h"

namespace skein {
namespace {

class StreamClaims : public TranscriptTest {};

TEST_F(StreamClaims, OnlyAnEntryThatHasLainLongEnoughIsClaimed) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    (100 ms later)
    XCLAIM x g bob 101 1 -> []
    XCLAIM x g bob 100 1 -> [['1-0', ['f', 'v']]]
    XCLAIM x g eve 100 1 -> []
    XPENDING x g - + 10 -> [['1-0', 'bob', 0, 2]]
    XREADGROUP GROUP g ann STREAMS x 0 -> [['x', []]]
  )");
}

TEST_F(StreamClaims, AClaimReachesReplicasWithItsTimeAndCount) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    (100 ms later)
    XCLAIM x g bob 50 1-0 => [['1-0', ['f', 'v']]]
        | replicas: XCLAIM x g bob 0 1-0 TIME 1700000000100 RETRYCOUNT 2 FORCE JUSTID LASTID 1-0
        | events: xgroup-createconsumer x
    XCLAIM x g ann 50 1-0 => [] | nothing else
    XAUTOCLAIM x g ann 0 0 => ['0-0', [['1-0', ['f', 'v']]], []]
        | replicas: XCLAIM x g ann 0 1-0 TIME 1700000000100 RETRYCOUNT 3 FORCE JUSTID LASTID 1-0
  )");
}

TEST_F(StreamClaims, JustidCountsNoDelivery) {
  play(R"(
    (1..2) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    XCLAIM x g bob 0 1 JUSTID -> ['1-0']
    XAUTOCLAIM x g eve 0 2 JUSTID -> ['0-0', ['2-0'], []]
    XPENDING x g - + 10 -> [['1-0', 'bob', 0, 1], ['2-0', 'eve', 0, 1]]
  )");
}

TEST_F(StreamClaims, OptionsSetIdleTimeAndCountButNoTimeAhead) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    XCLAIM x g bob 0 1 IDLE 500 RETRYCOUNT 7
    XCLAIM x g bob 0 2 TIME 1699999999000
    XCLAIM x g bob 0 3 TIME 1800000000000
    XPENDING x g - + 10 -> [['1-0', 'bob', 500, 7], ['2-0', 'bob', 1000, 2], ['3-0', 'bob', 0, 2]]
  )");
}

TEST_F(StreamClaims, ForceClaimsWhatNobodyHasReadIfTheStreamHasIt) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    XCLAIM x g c 0 1 -> []
    XCLAIM x g c 0 1 2 FORCE -> [['1-0', ['f', 'v']]]
    XPENDING x g -> [1, '1-0', '1-0', [['c', '1']]]
  )");
}

TEST_F(StreamClaims, LastidMovesAGroupOnlyForward) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XCLAIM x g c 0 9 LASTID 2
    XCLAIM x g c 0 9 LASTID 1
    XREADGROUP GROUP g c STREAMS x > -> [['x', [['3-0', ['f', 'v']]]]]
  )");
}

TEST_F(StreamClaims, ClaimingADeletedEntryDropsItFromThePendingOnes) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    XDEL x 1 2
    XCLAIM x g bob 0 1 -> []
    XAUTOCLAIM x g bob 0 0 -> ['0-0', [['3-0', ['f', 'v']]], ['2-0']]
    XPENDING x g -> [1, '3-0', '3-0', [['bob', '1']]]
  )");
}

TEST_F(StreamClaims, AutoclaimTellsWhereToGoOn) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    (100 ms later)
    XAUTOCLAIM x g bob 101 - JUSTID -> ['0-0', [], []]
    XAUTOCLAIM x g bob 100 - COUNT 2 JUSTID -> ['3-0', ['1-0', '2-0'], []]
    XAUTOCLAIM x g bob 100 3-0 COUNT 2 JUSTID -> ['0-0', ['3-0'], []]
    XAUTOCLAIM x g eve 0 (2-0 JUSTID -> ['0-0', ['3-0'], []]
  )");
}

TEST_F(StreamClaims, AutoclaimLooksAtTenEntriesForEachThatIsAskedFor) {
  play(R"(
    (1..25) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    XAUTOCLAIM x g bob 1000 0 COUNT 1 -> ['11-0', [], []]
    XAUTOCLAIM x g bob 1000 0 COUNT 2 -> ['21-0', [], []]
  )");
}

TEST_F(StreamClaims, BadTimesCountsAndOptionsAreRefused) {
  play(R"(
    XGROUP CREATE x g 0 MKSTREAM
    XCLAIM x g c soon 1 -> -ERR Invalid min-idle-time argument for XCLAIM
    XCLAIM x g c 0 1 IDLE x -> -ERR Invalid IDLE option argument for XCLAIM
    XCLAIM x g c 0 1 RETRYCOUNT x -> -ERR Invalid RETRYCOUNT option argument for XCLAIM
    XCLAIM x g c 0 1 QUICKLY -> -ERR Unrecognized XCLAIM option 'QUICKLY'
    XAUTOCLAIM x g c soon 0 -> -ERR Invalid min-idle-time argument for XAUTOCLAIM
    XAUTOCLAIM x g c 0 0 COUNT 0 -> -ERR COUNT must be > 0
    XAUTOCLAIM x g c 0 0 FORCE -> -ERR syntax error
  )");
}

}  // namespace
}  // namespace skein
