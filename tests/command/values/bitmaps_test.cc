// Strings as bits: single ones, counts, positions, BITOP and BITFIELD.
#include "transcript.h"

namespace skein {
namespace {

class BitmapCalls : public TranscriptTest {};

TEST_F(BitmapCalls, BitZeroIsTheHighestOfTheFirstByte) {
  play(R"(
    SETBIT b 1 1 -> 0
    SETBIT b 7 1 -> 0
    GET b -> 'A'
    SETBIT b 7 0 -> 1
    GETBIT b 1 -> 1
    GETBIT b 7 -> 0
    GETBIT b 4294967295 -> 0
    GETBIT none 0 -> 0
  )");
}

TEST_F(BitmapCalls, SettingABitBehindTheEndPadsWithZerosAndKeepsTheExpiry) {
  play(R"(
    SET b a EX 100
    SETBIT b 31 1 -> 0
    GET b -> 'a\x00\x00\x01'
    TTL b -> 100
  )");
}

TEST_F(BitmapCalls, ANumberIsChangedAsItsDigits) {
  play(R"(
    SET n 10
    BITCOUNT n -> 5
    GETBIT n 7 -> 1
    SETBIT n 14 1 -> 0
    INCR n -> 13
  )");
}

TEST_F(BitmapCalls, SetbitIsHeardOfIfABitOrTheLengthChanges) {
  play(R"(
    SETBIT b 0 0 => 0 | replicas: SETBIT b 0 0 | events: setbit b | watch: b
    SETBIT b 0 0 => 0 | nothing else
    SETBIT b 0 1 => 0 | replicas: SETBIT b 0 1 | events: setbit b | watch: b
    SETBIT b 0 1 => 1 | nothing else
    SETBIT b 8 0 => 0 | replicas: SETBIT b 8 0 | events: setbit b | watch: b
  )");
}

TEST_F(BitmapCalls, BadOffsetsAndBitsAreRefused) {
  play(R"(
    SETBIT b -1 1 -> -ERR bit offset is not an integer or out of range
    SETBIT b 4294967296 1 -> -ERR bit offset is not an integer or out of range
    GETBIT b 4294967296 -> -ERR bit offset is not an integer or out of range
    SETBIT b 0 2 -> -ERR bit is not an integer or out of range
    SETBIT b 0 x -> -ERR bit is not an integer or out of range
    EXISTS b -> 0
  )");
}

TEST_F(BitmapCalls, CountingTakesARangeOfBytesOrOfBits) {
  play(R"(
    SET b "\xff\x0f\x01"
    BITCOUNT b -> 13
    BITCOUNT b 1 1 -> 4
    BITCOUNT b -2 -1 BYTE -> 5
    BITCOUNT b -100 100 -> 13
    BITCOUNT b 2 1 -> 0
    BITCOUNT b 3 5 -> 0
    BITCOUNT b 6 13 BIT -> 4
    BITCOUNT b 2 4 bit -> 3
    BITCOUNT b -9 -1 BIT -> 2
    BITCOUNT none -> 0
  )");
}

TEST_F(BitmapCalls, LongStringsAreCountedAndSearchedToTheBit) {
  play(R"(
    SET b <w*1001>
    SETBIT sparse 70001 1
    BITCOUNT b -> 6006
    BITCOUNT b 3 -4 -> 5970
    BITCOUNT b 13 7001 BIT -> 5242
    BITPOS sparse 1 -> 70001
    BITPOS sparse 1 5 70000 BIT -> -1
  )");
}

TEST_F(BitmapCalls, PosCountsFromTheStartOfTheStringWhateverTheRange) {
  play(R"(
    SET b "\x00\xf0\x0f"
    BITPOS b 1 -> 8
    BITPOS b 0 -> 0
    BITPOS b 0 1 -> 12
    BITPOS b 1 -1 -> 20
    BITPOS b 1 0 0 -> -1
    BITPOS b 1 10 -1 BIT -> 10
    BITPOS b 1 12 19 BIT -> -1
    BITPOS b 0 8 12 BIT -> 12
    BITPOS b 1 2 1 -> -1
  )");
}

TEST_F(BitmapCalls, AZeroIsFoundBehindTheStringUnlessAnEndIsGiven) {
  play(R"(
    SET b "\xff\xff"
    SET empty ""
    BITPOS b 0 -> 16
    BITPOS b 0 1 -> 16
    BITPOS b 0 0 -1 -> -1
    BITPOS b 0 2 -> -1
    BITPOS none 0 -> 0
    BITPOS none 1 -> -1
    BITPOS empty 0 -> -1
  )");
}

TEST_F(BitmapCalls, BadRangesAreRefused) {
  play(R"(
    SET b a
    BITCOUNT b 0 -> -ERR syntax error
    BITCOUNT b 0 x -> -ERR value is not an integer or out of range
    BITCOUNT b 0 1 WORD -> -ERR syntax error
    BITPOS b 2 -> -ERR The bit argument must be 1 or 0.
    BITPOS b 1 0 1 WORD -> -ERR syntax error
    BITPOS b 1 0 1 BIT more -> -ERR syntax error
  )");
}

TEST_F(BitmapCalls, OperandsArePaddedWithZerosToTheLongest) {
  play(R"(
    SET a "\xf0\xff"
    SET b "\x9c"
    BITOP AND t a b -> 2
    GET t -> '\x90\x00'
    BITOP or t b a -> 2
    GET t -> '\xfc\xff'
    BITOP XOR t a b none -> 2
    GET t -> 'l\xff'
    BITOP AND t a none -> 2
    GET t -> '\x00\x00'
    BITOP NOT t a -> 2
    GET t -> '\x0f\x00'
  )");
}

TEST_F(BitmapCalls, LongOperandsAreCombinedToTheirLastByte) {
  play(R"(
    SET a <a*1003>
    SET b <c*517>
    BITOP XOR t a b -> 1003
    GETRANGE t 515 518 -> '\x02\x02aa'
    BITCOUNT t -> 1975
    BITOP AND t a b -> 1003
    BITCOUNT t -> 1551
    BITOP NOT t b -> 517
    BITCOUNT t -> 2068
  )");
}

TEST_F(BitmapCalls, OpReplacesAnyValueAndItsExpiry) {
  play(R"(
    SET a 1
    RPUSH t x
    EXPIRE t 100
    BITOP OR t a => 1 | replicas: BITOP OR t a | events: set t | watch: t
    TTL t -> -1
    BITOP XOR t t a => 1 | replicas: BITOP XOR t t a | events: set t | watch: t
    GET t -> '\x00'
  )");
}

TEST_F(BitmapCalls, OpOfNothingDeletesTheTarget) {
  play(R"(
    SET t v
    SET empty ""
    BITOP OR t none empty => 0 | replicas: BITOP OR t none empty | events: del t | watch: t
    BITOP NOT t none => 0 | nothing else
  )");
}

TEST_F(BitmapCalls, OpRefusesBadOperatorsAndOperands) {
  play(R"(
    RPUSH l a
    SET t kept
    BITOP NAND t a -> -ERR syntax error
    BITOP NOT t a b -> -ERR BITOP NOT must be called with a single source key.
    BITOP OR t none l -> -WRONGTYPE Operation against a key holding the wrong kind of value
    GET t -> 'kept'
  )");
}

TEST_F(BitmapCalls, FieldsAreReadAndWrittenInTheOrderOfTheCall) {
  play(R"(
    BITFIELD b SET u8 0 200 GET u8 0 GET i8 0 INCRBY u8 0 5 SET u8 0 1 GET u4 4 -> [0, 200, -56, 205, 205, 1]
    BITFIELD b -> []
  )");
}

TEST_F(BitmapCalls, AFieldMayLieAcrossBytes) {
  play(R"(
    BITFIELD b SET u12 6 4095 -> [0]
    GET b -> '\x03\xff\xc0'
    BITFIELD b SET i3 9 2 GET u12 6 GET i5 16 GET u16 100 -> [-1, 3775, -8, 0]
    STRLEN b -> 3
  )");
}

TEST_F(BitmapCalls, AHashSignCountsOffsetsInFields) {
  play(R"(
    BITFIELD b SET u8 #1 65 SET u8 #0 66 SET u4 #4 4 SET u4 #5 3 -> [0, 0, 0, 0]
    GET b -> 'BAC'
  )");
}

TEST_F(BitmapCalls, OverflowWrapsUnlessToldOtherwise) {
  play(R"(
    BITFIELD b SET u4 0 15 INCRBY u4 0 2 INCRBY u4 0 -3 -> [0, 1, 14]
    BITFIELD b SET i4 4 7 INCRBY i4 4 1 INCRBY i4 4 -1 -> [0, -8, 7]
    BITFIELD b SET u4 8 17 GET u4 8 SET i4 8 9 GET i4 8 -> [0, 1, 1, -7]
  )");
}

TEST_F(BitmapCalls, SatStopsAtTheEndsOfAField) {
  play(R"(
    BITFIELD b OVERFLOW SAT INCRBY u4 0 100 INCRBY u4 0 -100 -> [15, 0]
    BITFIELD b OVERFLOW SAT INCRBY i4 4 100 INCRBY i4 4 -100 -> [7, -8]
    BITFIELD b OVERFLOW SAT SET i8 8 1000 GET i8 8 -> [0, 127]
    BITFIELD b OVERFLOW SAT SET i8 8 -9223372036854775808 GET i8 8 -> [127, -128]
  )");
}

TEST_F(BitmapCalls, FailSkipsOneOperationAndHoldsUntilTheNextOverflow) {
  play(R"(
    BITFIELD b OVERFLOW FAIL INCRBY u2 0 3 INCRBY u2 0 1 SET u2 0 4 OVERFLOW WRAP INCRBY u2 0 1 ->
        [3, nil, nil, 0]
    HELLO 3
    BITFIELD b OVERFLOW FAIL INCRBY u2 0 -1 GET u2 0 -> [null, 0]
  )");
}

TEST_F(BitmapCalls, TheWidestFieldsOverflowAtTheEndsOf64Bits) {
  play(R"(
    BITFIELD b SET i64 0 9223372036854775807 INCRBY i64 0 1 -> [0, -9223372036854775808]
    BITFIELD b OVERFLOW SAT INCRBY i64 0 -1 OVERFLOW FAIL INCRBY i64 0 -1 -> [-9223372036854775808, nil]
    BITFIELD c OVERFLOW SAT INCRBY u63 1 9223372036854775807 INCRBY u63 1 1 ->
        [9223372036854775807, 9223372036854775807]
    BITFIELD c INCRBY u63 1 1 -> [0]
  )");
}

TEST_F(BitmapCalls, OneBadOperationRefusesTheWholeCall) {
  play(R"(
    BITFIELD b SET u8 0 1 GET u64 0 ->
        -ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.
    BITFIELD b SET u8 0 1 GET i0 0 ->
        -ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.
    BITFIELD b SET u8 0 1 GET u8 -1 -> -ERR bit offset is not an integer or out of range
    BITFIELD b SET u8 0 1 SET u8 0 x -> -ERR value is not an integer or out of range
    BITFIELD b SET u8 0 1 OVERFLOW NEVER -> -ERR Invalid OVERFLOW type specified
    BITFIELD b SET u8 0 1 INCRBY u8 0 -> -ERR syntax error
    EXISTS b -> 0
  )");
}

TEST_F(BitmapCalls, FieldsAreHeardOfOnlyWhereTheyChange) {
  play(R"(
    BITFIELD b GET u8 0 => [0] | nothing else
    BITFIELD b SET u8 0 7 SET u8 8 7 => [0, 0]
        | replicas: BITFIELD b SET u8 0 7 SET u8 8 7 | events: setbit b | watch: b
    BITFIELD b SET u8 0 7 => [7] | nothing else
    BITFIELD b OVERFLOW FAIL INCRBY u8 0 255 => [nil] | nothing else
    BITFIELD b INCRBY u8 0 1 => [8] | replicas: BITFIELD b INCRBY u8 0 1 | events: setbit b | watch: b
  )");
}

TEST_F(BitmapCalls, TheReadOnlyFormTakesOnlyGet) {
  play(R"(
    SET b A
    BITFIELD_RO b GET u8 0 GET i4 0 -> [65, 4]
    BITFIELD_RO none GET u8 0 -> [0]
    BITFIELD_RO b GET u8 0 SET u8 0 1 -> -ERR BITFIELD_RO only supports the GET subcommand
    BITFIELD_RO b INCRBY u8 0 1 -> -ERR BITFIELD_RO only supports the GET subcommand
  )");
}

}  // namespace
}  // namespace skein
