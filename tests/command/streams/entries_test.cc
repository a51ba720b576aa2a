// Streams: ids, ranges, trimming, and reading without a group.
#include "transcript.h"

namespace skein {
namespace {

class StreamEntries : public TranscriptTest {};

TEST_F(StreamEntries, IdsFollowTheClockAndNeverGoBack) {
  play(R"(
    XADD x * f v -> '1700000000000-0'
    XADD x * f v -> '1700000000000-1'
    (5 ms later)
    XADD x * f v => '1700000000005-0' | replicas: XADD x 1700000000005-0 f v | events: xadd x | watch: x
    XADD x 1800000000000-7 f v -> '1800000000000-7'
    XADD x * f v -> '1800000000000-8'
    XADD x 1800000000000-* f v -> '1800000000000-9'
  )");
}

TEST_F(StreamEntries, AnIdHasToBeAboveTheLastOneEvenIfThatWasDeleted) {
  play(R"(
    XADD x 0-0 f v -> -ERR The ID specified in XADD must be greater than 0-0
    XADD x 0-* f v -> '0-1'
    XADD x 5-5 f v -> '5-5'
    XDEL x 5-5 -> 1
    XADD x 5-5 f v -> -ERR The ID specified in XADD is equal or smaller than the target stream top item
    XADD x 4-* f v -> -ERR The ID specified in XADD is equal or smaller than the target stream top item
    XADD x 5-x f v -> -ERR Invalid stream ID specified as stream command argument
    XADD x 6 f v g -> -ERR wrong number of arguments for 'xadd' command
  )");
}

TEST_F(StreamEntries, AFullMillisecondCarriesOverAndTheLastOfAllIdsEndsAStream) {
  play(R"(
    XADD x 1800000000000-18446744073709551615 f v -> '1800000000000-18446744073709551615'
    XADD x * f v -> '1800000000001-0'
    XADD x 18446744073709551615-18446744073709551615 f v -> '18446744073709551615-18446744073709551615'
    XADD x * f v -> -ERR The stream has exhausted the last possible ID, unable to add more items
  )");
}

TEST_F(StreamEntries, NomkstreamAddsOnlyToAStreamThatIsThere) {
  play(R"(
    XADD x NOMKSTREAM 1 f v => nil | nothing else
    XADD x 1 f v => '1-0' | replicas: XADD x 1 f v | events: xadd x | watch: x
    XADD x NOMKSTREAM 2 f v => '2-0' | replicas: XADD x NOMKSTREAM 2 f v | events: xadd x | watch: x
  )");
}

TEST_F(StreamEntries, EntriesKeepTheirOwnFieldsInOrder) {
  play(R"(
    XADD x 1 b 1 a 2
    XADD x 2 b 3 a 4
    XADD x 3 a 5 a 6 c ""
    XRANGE x - + ->
        [['1-0', ['b', '1', 'a', '2']], ['2-0', ['b', '3', 'a', '4']], ['3-0', ['a', '5', 'a', '6', 'c', '']]]
  )");
}

TEST_F(StreamEntries, AnIdWithoutASequenceCoversItsWholeMillisecond) {
  play(R"(
    XADD x 1-1 f a
    XADD x 2-0 f b
    XADD x 2-9 f c
    XADD x 3-0 f d
    XRANGE x 2 2 -> [['2-0', ['f', 'b']], ['2-9', ['f', 'c']]]
    XRANGE x (2-0 (3-0 -> [['2-9', ['f', 'c']]]
    XREVRANGE x 2 - COUNT 2 -> [['2-9', ['f', 'c']], ['2-0', ['f', 'b']]]
    XRANGE x 3 2 -> []
    XRANGE x - + COUNT 0 -> nil-array
    XRANGE none - + -> []
    XRANGE x (- + -> -ERR Invalid stream ID specified as stream command argument
    XRANGE x - (0-0 -> -ERR invalid end ID for the interval
  )");
}

TEST_F(StreamEntries, DeletingCountsEntriesThatWereThere) {
  play(R"(
    XADD x 1 f a
    XADD x 2 f b
    XDEL x 1 1 9 => 1 | replicas: XDEL x 1 1 9 | events: xdel x | watch: x
    XDEL x 1 => 0 | nothing else
    XDEL x 2 bad => -ERR Invalid stream ID specified as stream command argument | nothing else
    XRANGE x - + -> [['2-0', ['f', 'b']]]
  )");
}

TEST_F(StreamEntries, TrimmingTakesTheOldestByLengthOrById) {
  play(R"(
    (1..6) XADD x # f v
    XTRIM x MAXLEN 5 => 1 | replicas: XTRIM x MAXLEN 5 | events: xtrim x | watch: x
    XTRIM x MAXLEN 5 => 0 | nothing else
    XTRIM x MINID 4 => 2 | replicas: XTRIM x MINID 4 | events: xtrim x | watch: x
    XADD x MAXLEN 2 7 f v => '7-0' | replicas: XADD x MAXLEN 2 7 f v | events: xadd x; xtrim x | watch: x
    XRANGE x - + -> [['6-0', ['f', 'v']], ['7-0', ['f', 'v']]]
    XTRIM x MAXLEN 0 -> 2
    EXISTS x -> 1
  )");
}

TEST_F(StreamEntries, RoughTrimmingTakesWholeNodesAndReachesReplicasExactly) {
  play(R"(
    (1..350) XADD x # f v
    XTRIM x MAXLEN ~ 300 => 0 | nothing else
    XTRIM x MAXLEN ~ 10 LIMIT 150 => 100
        | replicas: XTRIM x MAXLEN = 250 LIMIT 150 | events: xtrim x | watch: x
    XTRIM x MINID ~ 250 => 100 | replicas: XTRIM x MINID = 201-0 | events: xtrim x | watch: x
    XLEN x -> 150
  )");
}

TEST_F(StreamEntries, RoughTrimmingThatLeavesNothingLeavesNothingOnReplicas) {
  play(R"(
    XADD x 1 f v -> '1-0'
    XTRIM x MINID ~ 5 => 1
        | replicas: XTRIM x MINID = 18446744073709551615-18446744073709551615 | events: xtrim x | watch: x
    XADD x MINID ~ 5 2 f v => '2-0'
        | replicas: XADD x MINID = 18446744073709551615-18446744073709551615 2-0 f v
        | events: xadd x; xtrim x | watch: x
  )");
}

TEST_F(StreamEntries, BadTrimmingIsRefused) {
  play(R"(
    XADD x 1 f v
    XTRIM x MAXLEN -1 -> -ERR The MAXLEN argument must be >= 0.
    XTRIM x MAXLEN 1 LIMIT 5 -> -ERR syntax error, LIMIT cannot be used without the special ~ option
    XTRIM x MAXLEN 1 MINID 1 ->
        -ERR syntax error, MAXLEN and MINID options at the same time are not compatible
    XTRIM x MAXLEN ~ 1 LIMIT -1 -> -ERR The LIMIT argument must be >= 0.
    XTRIM x LIMIT 5 -> -ERR syntax error, LIMIT cannot be used without specifying a trimming strategy
  )");
}

TEST_F(StreamEntries, SetidMovesTheLastIdButNotBelowAnEntry) {
  play(R"(
    XADD x 5 f v
    XSETID x 9-9 => +OK | replicas: XSETID x 9-9 | events: xsetid x
    XADD x 9-* f v -> '9-10'
    XSETID x 6 -> -ERR The ID specified in XSETID is smaller than the target stream top item
    XSETID x 10 ENTRIESADDED 1 ->
        -ERR The entries_added specified in XSETID is smaller than the target stream length
    XSETID x 10 MAXDELETEDID 11 ->
        -ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id
    XSETID none 1 -> -ERR no such key
  )");
}

TEST_F(StreamEntries, ReadTellsOnlyStreamsThatHaveSomethingNewer) {
  play(R"(
    XADD x 1 f a
    XADD x 2 f b
    XADD y 1 f c
    XREAD STREAMS x y none 1 1 0 -> [['x', [['2-0', ['f', 'b']]]]]
    XREAD COUNT 1 STREAMS x y 0 0 -> [['x', [['1-0', ['f', 'a']]]], ['y', [['1-0', ['f', 'c']]]]]
    XREAD STREAMS x $ -> nil-array
    XREAD STREAMS x y 0 ->
        -ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.
    XREAD STREAMS x > ->
        -ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.
  )");
}

TEST_F(StreamEntries, Resp3MapsStreamsToTheirEntries) {
  play(R"(
    XADD x 1 f v
    HELLO 3
    XREAD STREAMS x 0 -> {'x': [['1-0', ['f', 'v']]]}
    XREAD STREAMS x 1 -> null
    XRANGE x - + -> [['1-0', ['f', 'v']]]
    XADD none NOMKSTREAM * f v -> null
  )");
}

}  // namespace
}  // namespace skein
