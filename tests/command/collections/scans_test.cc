// HSCAN, SSCAN and ZSCAN where one call tells all. Walks of many calls are in chance_test.cc.
#include "transcript.h"

namespace skein {
namespace {

class MemberScans : public TranscriptTest {};

TEST_F(MemberScans, APackedValueIsToldWholeWhateverCountAndCursor) {
  play(R"(
    HSET h a 1 b 2
    SADD s 3 1 2
    ZADD z 2 a 1.5 b
    HSCAN h 0 COUNT 1 -> ['0', ['a', '1', 'b', '2']]
    SSCAN s 0 COUNT 1 -> ['0', ['1', '2', '3']]
    ZSCAN z 0 COUNT 1 -> ['0', ['b', '1.5', 'a', '2']]
    SSCAN s 12345 -> ['0', ['1', '2', '3']]
  )");
}

TEST_F(MemberScans, APatternIsMatchedWithNamesAndNotWithValues) {
  play(R"(
    HSET h ab x x ab 12 y
    SADD s 1 12 21
    ZADD z 1 a 2 1b
    HSCAN h 0 MATCH a* -> ['0', ['ab', 'x']]
    HSCAN h 0 MATCH 1? -> ['0', ['12', 'y']]
    SSCAN s 0 MATCH 1* -> ['0', ['1', '12']]
    ZSCAN z 0 MATCH 1* -> ['0', ['1b', '2']]
    ZSCAN z 0 MATCH [^a1]* -> ['0', []]
  )");
}

TEST_F(MemberScans, APatternFiltersAnUnpackedValueToo) {
  play(R"(
    HSET h a 1 b <a*65>
    SADD s a b
    ZADD z 0.5 a 2 <b*65>
    HSCAN h 0 MATCH a* COUNT 1000 -> ['0', ['a', '1']]
    SSCAN s 0 COUNT 1000 MATCH b -> ['0', ['b']]
    ZSCAN z 0 MATCH a COUNT 1000 -> ['0', ['a', '0.5']]
  )");
}

TEST_F(MemberScans, AMissingKeyEndsTheWalkBeforeOptionsAreRead) {
  play(R"(
    HSCAN none 7 -> ['0', []]
    SSCAN none 0 COUNT 0 -> ['0', []]
    ZSCAN none 0 NONSENSE -> ['0', []]
    ZSCAN none x -> -ERR invalid cursor
  )");
}

TEST_F(MemberScans, BadCursorsAndOptionsAreRefused) {
  play(R"(
    SADD s a
    SSCAN s x -> -ERR invalid cursor
    SSCAN s 18446744073709551616 -> -ERR invalid cursor
    SSCAN s 0 COUNT 0 -> -ERR syntax error
    SSCAN s 0 COUNT x -> -ERR value is not an integer or out of range
    SSCAN s 0 MATCH -> -ERR syntax error
    SSCAN s 0 TYPE set -> -ERR syntax error
  )");
}

TEST_F(MemberScans, Resp3ChangesNothingInAWalk) {
  play(R"(
    HSET h a 1
    SADD s a
    ZADD z 1.5 a
    HELLO 3
    HSCAN h 0 -> ['0', ['a', '1']]
    SSCAN s 0 -> ['0', ['a']]
    ZSCAN z 0 -> ['0', ['a', '1.5']]
  )");
}

TEST_F(MemberScans, ScanPicksKeysByTheNameOfEachType) {
  play(R"(
    SET text v
    HSET h a 1
    SADD s a
    RPUSH l a
    ZADD z 1 a
    XADD x 1 f v
    SCAN 0 COUNT 1000 TYPE hash -> ['0', ['h']]
    SCAN 0 COUNT 1000 TYPE set -> ['0', ['s']]
    SCAN 0 COUNT 1000 TYPE LIST -> ['0', ['l']]
    SCAN 0 COUNT 1000 TYPE zset -> ['0', ['z']]
    SCAN 0 COUNT 1000 TYPE stream -> ['0', ['x']]
    SCAN 0 COUNT 1000 TYPE hash MATCH s -> ['0', []]
  )");
}

}  // namespace
}  // namespace skein
