// Hashes: replies, refusals, and who hears of a change.
#include "transcript.h"

namespace skein {
namespace {

class HashCalls : public TranscriptTest {};

TEST_F(HashCalls, SettingCountsOnlyNewFieldsAndTheLastValueWins) {
  play(R"(
    HSET h a 1 b 2 -> 2
    HSET h b 3 c 4 c 5 -> 1
    HMSET h a 6 d 7 -> +OK
    HGETALL h -> ['a', '6', 'b', '3', 'c', '5', 'd', '7']
    HLEN h -> 4
  )");
}

TEST_F(HashCalls, AFieldWithoutAValueRefusesTheWholeCall) {
  play(R"(
    HSET h a 1 b => -ERR wrong number of arguments for 'hset' command | nothing else
    HMSET h a 1 b => -ERR wrong number of arguments for 'hmset' command | nothing else
    EXISTS h -> 0
  )");
}

TEST_F(HashCalls, SetnxLeavesAFieldThatIsThere) {
  play(R"(
    HSETNX h a 1 => 1 | replicas: HSETNX h a 1 | events: hset h | watch: h
    HSETNX h a 2 => 0 | nothing else
    HSETNX h b 3 => 1 | replicas: HSETNX h b 3 | events: hset h | watch: h
    HMGET h a b -> ['1', '3']
  )");
}

TEST_F(HashCalls, FieldsKeepTheOrderTheyCameInWhileTheHashIsSmall) {
  play(R"(
    HSET h z 1 a 2 m 3
    HSET h z a-longer-value
    HDEL h a
    HSET h a 4
    HKEYS h -> ['z', 'm', 'a']
    HVALS h -> ['a-longer-value', '3', '4']
  )");
}

TEST_F(HashCalls, AMissingKeyReadsAsAnEmptyHash) {
  play(R"(
    HGET h a -> nil
    HMGET h a b -> [nil, nil]
    HGETALL h -> []
    HKEYS h -> []
    HVALS h -> []
    HLEN h -> 0
    HEXISTS h a -> 0
    HSTRLEN h a -> 0
    HRANDFIELD h -> nil
    HRANDFIELD h -3 -> []
  )");
}

TEST_F(HashCalls, AValueIsNotTakenForAField) {
  play(R"(
    HSET h a b b c
    HGET h b -> 'c'
    HEXISTS h c -> 0
    HDEL h c -> 0
    HMGET h c a a -> [nil, 'b', 'b']
  )");
}

TEST_F(HashCalls, FieldsAndValuesHoldAnyBytes) {
  play(R"(
    HSET h "" empty "a\x00b" "\xff\r\n" a "" -> 3
    HGET h "" -> 'empty'
    HGET h "a\x00b" -> '\xff\x0d\x0a'
    HGET h a -> ''
    HSTRLEN h "a\x00b" -> 3
    HEXISTS h a -> 1
  )");
}

TEST_F(HashCalls, TextsThatAreTheSameNumberAreDifferentFields) {
  play(R"(
    HSET h 1 plain 01 padded +1 signed -0 007 0 -12345 -> 5
    HMGET h 1 01 +1 -0 0 -> ['plain', 'padded', 'signed', '007', '-12345']
    HSTRLEN h 0 -> 6
    HSTRLEN h -0 -> 3
  )");
}

TEST_F(HashCalls, IncrbyBeginsAtZeroAndStopsAtTheEndsOf64Bits) {
  play(R"(
    HINCRBY h n -5 -> -5
    HINCRBY h n 9223372036854775807 -> 9223372036854775802
    HINCRBY h n 5 -> 9223372036854775807
    HINCRBY h n 1 -> -ERR increment or decrement would overflow
    HINCRBY h low -9223372036854775808 -> -9223372036854775808
    HINCRBY h low -1 -> -ERR increment or decrement would overflow
    HMGET h n low -> ['9223372036854775807', '-9223372036854775808']
  )");
}

TEST_F(HashCalls, IncrbyTellsABadStepFromABadValue) {
  play(R"(
    HSET h text abc spaced " 1" fraction 1.5
    HINCRBY h text 1 -> -ERR hash value is not an integer
    HINCRBY h spaced 1 -> -ERR hash value is not an integer
    HINCRBY h fraction 1 -> -ERR hash value is not an integer
    HINCRBY h text x -> -ERR value is not an integer or out of range
    HINCRBY none n 1.0 -> -ERR value is not an integer or out of range
    EXISTS none -> 0
  )");
}

TEST_F(HashCalls, IncrbyfloatWritesNoExponentAndNoTrailingZeros) {
  play(R"(
    HINCRBYFLOAT h n 10.50 -> '10.5'
    HINCRBYFLOAT h n 5e3 -> '5010.5'
    HINCRBYFLOAT h n -0.5 -> '5010'
    HINCRBY h n 1 -> 5011
    HINCRBYFLOAT h n -5011 -> '0'
    HINCRBYFLOAT h large 1e18 -> '1000000000000000000'
  )");
}

TEST_F(HashCalls, IncrbyfloatRefusesWhatIsNoFiniteNumber) {
  play(R"(
    HSET h text abc endless inf
    HINCRBYFLOAT h text 1 -> -ERR hash value is not a float
    HINCRBYFLOAT h n x -> -ERR value is not a valid float
    HINCRBYFLOAT h n nan -> -ERR value is not a valid float
    HINCRBYFLOAT h endless 1 -> -ERR increment would produce NaN or Infinity
    HINCRBYFLOAT none n inf -> -ERR value is NaN or Infinity
    EXISTS none -> 0
  )");
}

TEST_F(HashCalls, EachChangeIsHeardUnderItsOwnName) {
  play(R"(
    HSET h a 1 b 2 => 2 | replicas: HSET h a 1 b 2 | events: hset h | watch: h
    HSET h a 1 => 0 | replicas: HSET h a 1 | events: hset h | watch: h
    HMSET h c 3 => +OK | replicas: HMSET h c 3 | events: hset h | watch: h
    HINCRBY h a 2 => 3 | replicas: HINCRBY h a 2 | events: hincrby h | watch: h
    HINCRBYFLOAT h a 0.25 => '3.25' | replicas: HSET h a 3.25 | events: hincrbyfloat h | watch: h
    HDEL h a none => 1 | replicas: HDEL h a none | events: hdel h | watch: h
    HDEL h none => 0 | nothing else
    HINCRBY h b x => -ERR value is not an integer or out of range | nothing else
  )");
}

TEST_F(HashCalls, TheLastFieldTakesTheKeyAndItsExpiryAlong) {
  play(R"(
    HSET h a 1 b 2
    EXPIRE h 100
    HDEL h a a b c => 2 | replicas: HDEL h a a b c | events: hdel h; del h | watch: h
    HSET h a 1
    TTL h -> -1
  )");
}

TEST_F(HashCalls, AnExpiryOutlivesEveryChangeOfFields) {
  play(R"(
    HSET h a 1
    PEXPIRE h 5000
    HSETNX h b 1
    HINCRBY h a 1000000
    HINCRBYFLOAT h b 0.5
    HDEL h a
    HSET h long <v*100>
    PTTL h -> 5000
  )");
}

TEST_F(HashCalls, AWriteToAnExpiredHashBeginsANewOne) {
  play(R"(
    HSET h old 1 n 10
    PEXPIRE h 100
    (101 ms later)
    HINCRBY h n 1 => 1 | replicas: DEL h; HINCRBY h n 1 | events: expired h; hincrby h | watch: h
    HGETALL h -> ['n', '1']
    TTL h -> -1
  )");
}

TEST_F(HashCalls, APositiveCountOfRandomFieldsRepeatsNone) {
  play(R"(
    HSET h a 1 b 2 c 3
    HRANDFIELD h 3 ~> ['a', 'b', 'c']
    HRANDFIELD h 100 ~> ['a', 'b', 'c']
    HRANDFIELD h 0 -> []
  )");
}

TEST_F(HashCalls, ANegativeCountOfRandomFieldsIsAlwaysFilled) {
  play(R"(
    HSET h a 1
    HRANDFIELD h -> 'a'
    HRANDFIELD h -3 -> ['a', 'a', 'a']
    HRANDFIELD h -2 WITHVALUES -> ['a', '1', 'a', '1']
  )");
}

TEST_F(HashCalls, RandfieldRefusesBadCountsAndOptions) {
  play(R"(
    HSET h a 1
    HRANDFIELD h x -> -ERR value is not an integer or out of range
    HRANDFIELD h 1 WITHSCORES -> -ERR syntax error
    HRANDFIELD h 1 WITHVALUES more -> -ERR syntax error
    HRANDFIELD h -9223372036854775808 ->
        -ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807
    HRANDFIELD h -9223372036854775807 WITHVALUES -> -ERR value is out of range
  )");
}

TEST_F(HashCalls, Resp3HasMapsPairsAndOneNull) {
  play(R"(
    HSET h a 1
    HELLO 3
    HGETALL h -> {'a': '1'}
    HGETALL none -> {}
    HKEYS h -> ['a']
    HMGET h a b -> ['1', null]
    HGET h b -> null
    HRANDFIELD h -2 WITHVALUES -> [['a', '1'], ['a', '1']]
    HRANDFIELD h 5 WITHVALUES -> [['a', '1']]
    HRANDFIELD none -> null
    HINCRBYFLOAT h a 0.5 -> '1.5'
  )");
}

TEST_F(HashCalls, ALargeHashAnswersAsASmallOneDoes) {
  play(R"(
    (1..600) HSET h f# #
    HSET h f1 one new 2 -> 1
    HSETNX h f600 x -> 0
    HINCRBY h f300 1 -> 301
    HINCRBYFLOAT h f301 0.5 -> '301.5'
    HDEL h f2 f2 f601 -> 1
    HMGET h f1 f2 f600 -> ['one', nil, '600']
    HSTRLEN h f599 -> 3
    HEXISTS h f2 -> 0
    HLEN h -> 600
    (3..600) HDEL h f#
    HKEYS h ~> ['f1', 'new']
    HVALS h ~> ['2', 'one']
    HDEL h f1 new => 2 | replicas: HDEL h f1 new | events: hdel h; del h | watch: h
  )");
}

}  // namespace
}  // namespace skein
