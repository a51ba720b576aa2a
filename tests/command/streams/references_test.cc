// The stream commands of Redis 8 that take consumer groups into account. Replicas must get only commands that
// Redis 7.0 knows.
#include <gmock/gmock.h>

#include "../transcript.h"

namespace skein {
namespace {

using testing::ElementsAre;

// The stream has the entries 1 to 4. Entries 1 and 2 are pending in group g, and entry 1 in group h.
class StreamReferences : public TranscriptTest {
 protected:
  StreamReferences() {
    play(R"(
      (1..4) XADD s # f v
      XGROUP CREATE s g 0
      XGROUP CREATE s h 0
      XREADGROUP GROUP g ann COUNT 2 STREAMS s >
      XREADGROUP GROUP h bob COUNT 1 STREAMS s >
    )");
    take_effects();
  }
};

TEST_F(StreamReferences, XdelexKeepsOrDeletesPendingEntries) {
  play("XDELEX s IDS 2 2 9 -> [1, -1]");
  EXPECT_THAT(take_effects(), ElementsAre("MULTI", "0 XDEL s 2-0", "EXEC"));
  play(R"(
    XPENDING s g -> [2, '1-0', '2-0', [['ann', '2']]]
    XDELEX s DELREF IDS 1 1 -> [1]
    XPENDING s g -> [1, '2-0', '2-0', [['ann', '1']]]
    XPENDING s h -> [0, nil, nil, nil-array]
    XLEN s -> 2
  )");
}

TEST_F(StreamReferences, AckedDeletesOnlyWhatEveryGroupHasAcknowledged) {
  play(R"(
    XDELEX s ACKED IDS 2 1 4 => [2, 2] | nothing else
    XACKDEL s g ACKED IDS 3 1 2 3 -> [2, 2, -1]
    XACKDEL s h ACKED IDS 1 1 -> [1]
    XRANGE s - + COUNT 1 -> [['2-0', ['f', 'v']]]
  )");
}

TEST_F(StreamReferences, TrimmingRespectsTheSameOptions) {
  play(R"(
    XTRIM s MAXLEN 0 ACKED -> 0
    XACK s g 1
    XACK s h 1
    XTRIM s MAXLEN 0 ACKED -> 1
    XADD s DELREF MAXLEN 2 5 f v -> '5-0'
    XPENDING s g -> [0, nil, nil, nil-array]
    XLEN s -> 2
  )");
}

// A node holds 100 entries.
TEST_F(StreamReferences, TrimmingStopsAtTheFirstNodeThatIsNotWhollyDue) {
  play(R"(
    (1..201) XADD t # f v
    XGROUP CREATE t g 0
    XREADGROUP GROUP g ann STREAMS t >
    XACK t g 101 201
    XTRIM t MAXLEN 102 ACKED -> 0
    XTRIM t MAXLEN 101 ACKED -> 2
  )");
}

TEST_F(StreamReferences, ABadArgumentDeletesNothing) {
  play(R"(
    XDELEX s IDS 2 1 x => -ERR Invalid stream ID specified as stream command argument | nothing else
    XDELEX s IDS 3 1 2 => -ERR The `numids` parameter must match the number of arguments | nothing else
    XACKDEL s g KEEPREF DELREF IDS 1 1 => -ERR syntax error | nothing else
    XNACK s g FAIL IDS 2 1 x => -ERR Invalid stream ID specified as stream command argument | nothing else
    XLEN s -> 4
  )");
}

TEST_F(StreamReferences, AReleasedEntryIsClaimedWithoutWaiting) {
  play(R"(
    XNACK s g SILENT IDS 2 2 3 -> 1
    XPENDING s g -> [2, '1-0', '2-0', [['ann', '1']]]
    XREADGROUP GROUP g eve COUNT 1 CLAIM 60000 STREAMS s > -> [['s', [['2-0', ['f', 'v'], 1700000000000, 0]]]]
    XPENDING s g - + 9 eve -> [['2-0', 'eve', 0, 1]]
  )");
}

TEST_F(StreamReferences, TheDeliveryCountOfAFatalEntryDoesNotOverflow) {
  play(R"(
    XNACK s g FATAL IDS 1 1 -> 1
    XCLAIM s g eve 0 1
    XREADGROUP GROUP g eve STREAMS s 0
    XPENDING s g - + 9 eve -> [['1-0', 'eve', 0, 9223372036854775807]]
  )");
}

TEST_F(StreamReferences, ClaimReturnsIdleEntriesBeforeNewOnes) {
  play(R"(
    XREADGROUP GROUP h eve COUNT 1 CLAIM 100 STREAMS s > -> [['s', [['2-0', ['f', 'v'], 0, 0]]]]
    XACK s h 2
    (150 ms later)
    XREADGROUP GROUP h eve COUNT 2 CLAIM 100 STREAMS s >
      -> [['s', [['1-0', ['f', 'v'], 150, 1], ['3-0', ['f', 'v'], 0, 0]]]]
  )");
}

TEST_F(StreamReferences, ReplicasGetOnlyCommandsOfRedis70) {
  for (const char* request :
       {"XNACK s g FAIL IDS 1 2", "XREADGROUP GROUP g eve CLAIM 0 STREAMS s >", "XACKDEL s g DELREF IDS 1 1",
        "XTRIM s DELREF MAXLEN 2", "XADD s ACKED MAXLEN 0 9 f v"}) {
    ASSERT_NE(line(request)[0], '-') << request;
    const auto sent = take_effects();
    EXPECT_THAT(sent, testing::Contains(testing::StartsWith("0 X"))) << request;
    EXPECT_THAT(sent,
                testing::Each(testing::Not(testing::ContainsRegex("XNACK|XACKDEL|REF|ACKED|XREADGROUP"))));
  }
}

}  // namespace
}  // namespace skein
