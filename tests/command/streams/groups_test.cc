// Groups of consumers: making them, reading, acknowledging, and what is told about them.
#include "transcript.h"

namespace skein {
namespace {

class StreamGroups : public TranscriptTest {};

TEST_F(StreamGroups, AGroupNeedsAStreamUnlessItMayMakeOne) {
  play(R"(
    XGROUP CREATE x g $ ->
        -ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the
        MKSTREAM option to create an empty stream automatically.
    XGROUP CREATE x g $ MKSTREAM => +OK
        | replicas: XGROUP CREATE x g $ MKSTREAM | events: xgroup-create x | watch: x
    XLEN x -> 0
    XGROUP CREATE x g 0 -> -BUSYGROUP Consumer Group name already exists
    XGROUP CREATE x h bad -> -ERR Invalid stream ID specified as stream command argument
    XGROUP CREATE x h 0 ENTRIESREAD -2 -> -ERR value for ENTRIESREAD must be positive or -1
  )");
}

TEST_F(StreamGroups, AGroupBeginsBehindTheIdItIsGiven) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x middle 2
    XGROUP CREATE x end $
    XREADGROUP GROUP middle c STREAMS x > -> [['x', [['3-0', ['f', 'v']]]]]
    XREADGROUP GROUP end c STREAMS x > -> nil-array
  )");
}

TEST_F(StreamGroups, EachEntryGoesToOneConsumerOfEveryGroup) {
  play(R"(
    (1..2) XADD x # f v
    XGROUP CREATE x g 0
    XGROUP CREATE x h 0
    XREADGROUP GROUP g ann COUNT 1 STREAMS x > -> [['x', [['1-0', ['f', 'v']]]]]
    XREADGROUP GROUP g bob STREAMS x > -> [['x', [['2-0', ['f', 'v']]]]]
    XREADGROUP GROUP g ann STREAMS x > -> nil-array
    XREADGROUP GROUP h ann STREAMS x > -> [['x', [['1-0', ['f', 'v']], ['2-0', ['f', 'v']]]]]
    XPENDING x g -> [2, '1-0', '2-0', [['ann', '1'], ['bob', '1']]]
  )");
}

TEST_F(StreamGroups, AnIdReadsTheConsumersOwnPendingEntriesAgain) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann COUNT 2 STREAMS x >
    XREADGROUP GROUP g bob STREAMS x >
    (40 ms later)
    XREADGROUP GROUP g ann STREAMS x 1 -> [['x', [['2-0', ['f', 'v']]]]]
    XREADGROUP GROUP g new STREAMS x 0 -> [['x', []]]
    XPENDING x g - + 10 -> [['1-0', 'ann', 40, 1], ['2-0', 'ann', 0, 2], ['3-0', 'bob', 40, 1]]
  )");
}

TEST_F(StreamGroups, APendingEntryThatWasDeletedIsReadWithoutFields) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g c STREAMS x >
    XDEL x 1
    XREADGROUP GROUP g c STREAMS x 0 -> [['x', [['1-0', nil-array]]]]
    XACK x g 1 -> 1
  )");
}

TEST_F(StreamGroups, NoackLeavesNothingPending) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g c NOACK STREAMS x > -> [['x', [['1-0', ['f', 'v']]]]]
    XPENDING x g -> [0, nil, nil, nil-array]
    XREADGROUP GROUP g c STREAMS x > -> nil-array
  )");
}

TEST_F(StreamGroups, AckCountsEntriesThatWerePendingAndLeavesThemInTheStream) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g c COUNT 2 STREAMS x >
    XACK x g 1 1 3 => 1 | replicas: XACK x g 1 1 3
    XACK x g 1 => 0 | nothing else
    XACK x g 2 bad => -ERR Invalid stream ID specified as stream command argument | nothing else
    XACK x none 2 -> 0
    XACK none g 2 -> 0
    XPENDING x g -> [1, '2-0', '2-0', [['c', '1']]]
    XLEN x -> 3
  )");
}

TEST_F(StreamGroups, PendingEntriesArePickedByRangeConsumerAndIdleTime) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann COUNT 2 STREAMS x >
    (100 ms later)
    XREADGROUP GROUP g bob STREAMS x >
    XPENDING x g (1 + 1 -> [['2-0', 'ann', 100, 1]]
    XPENDING x g - + 10 bob -> [['3-0', 'bob', 0, 1]]
    XPENDING x g - + 10 nobody -> []
    XPENDING x g IDLE 100 - + 10 -> [['1-0', 'ann', 100, 1], ['2-0', 'ann', 100, 1]]
    XPENDING x g IDLE 101 - + 10 -> []
    XPENDING x g - + -1 -> []
    XPENDING x g - + -> -ERR syntax error
  )");
}

TEST_F(StreamGroups, SetidLetsAGroupReadEntriesAnewForAnotherConsumer) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g ann STREAMS x >
    XGROUP SETID x g 0 => +OK | replicas: XGROUP SETID x g 0 | events: xgroup-setid x
    XREADGROUP GROUP g bob STREAMS x > -> [['x', [['1-0', ['f', 'v']]]]]
    XPENDING x g - + 10 -> [['1-0', 'bob', 0, 1]]
  )");
}

TEST_F(StreamGroups, ADeletedConsumerTakesItsPendingEntriesAlong) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XGROUP CREATECONSUMER x g ann => 1
        | replicas: XGROUP CREATECONSUMER x g ann | events: xgroup-createconsumer x
    XGROUP CREATECONSUMER x g ann => 0 | nothing else
    XREADGROUP GROUP g ann COUNT 2 STREAMS x >
    XREADGROUP GROUP g bob STREAMS x >
    XGROUP DELCONSUMER x g ann => 2 | replicas: XGROUP DELCONSUMER x g ann | events: xgroup-delconsumer x
    XGROUP DELCONSUMER x g ann => 0 | nothing else
    XPENDING x g -> [1, '3-0', '3-0', [['bob', '1']]]
  )");
}

TEST_F(StreamGroups, DestroyingAGroupLeavesTheStreamAndItsExpiry) {
  play(R"(
    XADD x 1 f v
    EXPIRE x 100
    XGROUP CREATE x g 0
    XGROUP DESTROY x g => 1 | replicas: XGROUP DESTROY x g | events: xgroup-destroy x
    XGROUP DESTROY x g => 0 | nothing else
    XINFO GROUPS x -> []
    TTL x -> 100
  )");
}

TEST_F(StreamGroups, EachCommandHasItsOwnWordsForAMissingGroup) {
  play(R"(
    XADD x 1 f v
    XREADGROUP GROUP g c STREAMS x > ->
        -NOGROUP No such key 'x' or consumer group 'g' in XREADGROUP with GROUP option
    XPENDING x g -> -NOGROUP No such key 'x' or consumer group 'g'
    XCLAIM x g c 0 1 -> -NOGROUP No such key 'x' or consumer group 'g'
    XAUTOCLAIM x g c 0 0 -> -NOGROUP No such key 'x' or consumer group 'g'
    XGROUP SETID x g 0 -> -NOGROUP No such consumer group 'g' for key name 'x'
    XINFO CONSUMERS x g -> -NOGROUP No such consumer group 'g' for key name 'x'
    XINFO GROUPS none -> -ERR no such key
  )");
}

TEST_F(StreamGroups, OneMissingGroupRefusesAReadOfSeveralStreams) {
  play(R"(
    XADD x 1 f v
    XADD y 1 f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g c STREAMS x y > > =>
        -NOGROUP No such key 'y' or consumer group 'g' in XREADGROUP with GROUP option | nothing else
    XPENDING x g -> [0, nil, nil, nil-array]
  )");
}

TEST_F(StreamGroups, OptionsOfGroupsAndOfPlainReadsAreNotMixed) {
  play(R"(
    XGROUP CREATE x g 0 MKSTREAM
    XREADGROUP GROUP g c STREAMS x $ ->
        -ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this
        consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an
        empty result set.
    XREADGROUP COUNT 1 NOACK STREAMS x > -> -ERR Missing GROUP option for XREADGROUP
    XREAD GROUP g c STREAMS x 0 ->
        -ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.
    XREAD NOACK STREAMS x 0 ->
        -ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.
  )");
}

TEST_F(StreamGroups, OneEntryServesOneWaitingConsumerAndEveryPlainReader) {
  play(R"(
    XGROUP CREATE x g $ MKSTREAM
    ann: XREADGROUP GROUP g ann BLOCK 0 STREAMS x > -> (waits)
    bob: XREADGROUP GROUP g bob BLOCK 0 STREAMS x > -> (waits)
    reader: XREAD BLOCK 0 STREAMS x $ -> (waits)
    XADD x 1 f v -> '1-0'
    ann: -> [['x', [['1-0', ['f', 'v']]]]]
    bob: -> (waits)
    reader: -> [['x', [['1-0', ['f', 'v']]]]]
    XPENDING x g -> [1, '1-0', '1-0', [['ann', '1']]]
  )");
}

TEST_F(StreamGroups, AWaitingConsumerIsToldWhenItsGroupOrStreamGoes) {
  play(R"(
    XGROUP CREATE x g $ MKSTREAM
    XGROUP CREATE x h $
    ann: XREADGROUP GROUP g ann BLOCK 0 STREAMS x > -> (waits)
    bob: XREADGROUP GROUP h bob BLOCK 0 STREAMS x > -> (waits)
    XGROUP DESTROY x g -> 1
    ann: -> -NOGROUP the consumer group this client was blocked on no longer exists
    bob: -> (waits)
    DEL x -> 1
    bob: -> -UNBLOCKED the stream key no longer exists
  )");
}

TEST_F(StreamGroups, InfoTellsHowFarEachGroupAndConsumerHasGot) {
  play(R"(
    (1..3) XADD x # f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g bob COUNT 2 STREAMS x >
    (30 ms later)
    XGROUP CREATECONSUMER x g ann
    XINFO GROUPS x ->
        [['name', 'g', 'consumers', 2, 'pending', 2, 'last-delivered-id', '2-0', 'entries-read', 2, 'lag', 1]]
    XINFO CONSUMERS x g ->
        [['name', 'ann', 'pending', 0, 'idle', 0], ['name', 'bob', 'pending', 2, 'idle', 30]]
  )");
}

TEST_F(StreamGroups, Resp3HasMapsForGroupsAndConsumers) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    HELLO 3
    XPENDING x g -> [0, null, null, null]
    XINFO GROUPS x ->
        [{'name': 'g', 'consumers': 0, 'pending': 0, 'last-delivered-id': '0-0', 'entries-read': null,
        'lag': 1}]
    XREADGROUP GROUP g c STREAMS x > -> {'x': [['1-0', ['f', 'v']]]}
    XREADGROUP GROUP g c STREAMS x > -> null
    XINFO CONSUMERS x g -> [{'name': 'c', 'pending': 1, 'idle': 0}]
  )");
}

TEST_F(StreamGroups, ACopyOfAStreamHasGroupsOfItsOwn) {
  play(R"(
    XADD x 1 f v
    XGROUP CREATE x g 0
    XREADGROUP GROUP g c STREAMS x >
    COPY x y
    XACK x g 1 -> 1
    XPENDING y g - + 10 -> [['1-0', 'c', 0, 1]]
  )");
}

}  // namespace
}  // namespace skein
