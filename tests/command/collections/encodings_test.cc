// What OBJECT ENCODING says at the default limits, and that a value which outgrows its form loses nothing.
#include "transcript.h"

namespace skein {
namespace {

class EncodingLimits : public TranscriptTest {};

TEST_F(EncodingLimits, AHashIsPackedUpTo512Fields) {
  play(R"(
    (1..512) HSET h f# #
    HSET h f512 again
    OBJECT ENCODING h -> 'listpack'
    HSET h f513 513 -> 1
    OBJECT ENCODING h -> 'hashtable'
    HMGET h f1 f512 f513 -> ['1', 'again', '513']
    HLEN h -> 513
  )");
}

TEST_F(EncodingLimits, AHashIsPackedWhileFieldsAndValuesHave64BytesAtMost) {
  play(R"(
    HSET value <f*64> <v*64>
    HSET field a 1
    OBJECT ENCODING value -> 'listpack'
    HSET value <f*64> <v*65> -> 0
    OBJECT ENCODING value -> 'hashtable'
    HSTRLEN value <f*64> -> 65
    HSETNX field <f*65> 1 -> 1
    OBJECT ENCODING field -> 'hashtable'
    HGET field a -> '1'
  )");
}

TEST_F(EncodingLimits, CountingMakesAHashOutgrowItsFormToo) {
  play(R"(
    (1..512) HSET h f# #
    HINCRBY h new 1 -> 1
    OBJECT ENCODING h -> 'hashtable'
    HINCRBY named <f*65> 1 -> 1
    OBJECT ENCODING named -> 'hashtable'
    HINCRBYFLOAT float <f*65> 1 -> '1'
    OBJECT ENCODING float -> 'hashtable'
  )");
}

TEST_F(EncodingLimits, ASetIsPackedUpTo512Numbers) {
  play(R"(
    (1..512) SADD s #
    SADD s 512
    OBJECT ENCODING s -> 'intset'
    SADD s 513 -> 1
    OBJECT ENCODING s -> 'hashtable'
    SMISMEMBER s 1 512 513 514 -> [1, 1, 1, 0]
    SCARD s -> 513
  )");
}

TEST_F(EncodingLimits, OneMemberThatIsNo64BitNumberUnpacksASet) {
  play(R"(
    SADD s 9223372036854775807
    SADD t 1
    SADD texts a
    OBJECT ENCODING s -> 'intset'
    SADD s 9223372036854775808 -> 1
    OBJECT ENCODING s -> 'hashtable'
    SMOVE texts t a -> 1
    OBJECT ENCODING t -> 'hashtable'
    SMEMBERS t ~> ['1', 'a']
  )");
}

TEST_F(EncodingLimits, AStoredSetIsPackedIfItsOwnMembersAllow) {
  play(R"(
    SADD a 1 2 x
    SADD b 1 2 y
    SADD c x
    SINTERSTORE common a b
    SDIFFSTORE rest a c
    SUNIONSTORE all a b
    OBJECT ENCODING common -> 'intset'
    OBJECT ENCODING rest -> 'intset'
    OBJECT ENCODING all -> 'hashtable'
  )");
}

TEST_F(EncodingLimits, ASortedSetIsPackedUpTo128Members) {
  play(R"(
    (1..128) ZADD z # m#
    ZADD z 0 m128
    OBJECT ENCODING z -> 'listpack'
    ZINCRBY z 1.5 new -> '1.5'
    OBJECT ENCODING z -> 'skiplist'
    ZRANGE z 0 3 WITHSCORES -> ['m128', '0', 'm1', '1', 'new', '1.5', 'm2', '2']
    ZCARD z -> 129
  )");
}

TEST_F(EncodingLimits, ASortedSetIsPackedWhileMembersHave64BytesAtMost) {
  play(R"(
    ZADD z 1 <m*64>
    OBJECT ENCODING z -> 'listpack'
    ZADD z 2 <m*65> -> 1
    OBJECT ENCODING z -> 'skiplist'
    ZMSCORE z <m*64> <m*65> -> ['1', '2']
  )");
}

TEST_F(EncodingLimits, AStoredSortedSetIsPackedIfItsOwnMembersAllow) {
  play(R"(
    (1..129) ZADD z # m#
    ZADD few 1 m1
    ZUNIONSTORE all 2 z few
    ZDIFFSTORE rest 2 z few
    ZRANGESTORE part z 0 127
    OBJECT ENCODING all -> 'skiplist'
    OBJECT ENCODING rest -> 'listpack'
    OBJECT ENCODING part -> 'listpack'
  )");
}

TEST_F(EncodingLimits, AValueThatShrinksIsNotPackedAgain) {
  play(R"(
    HSET h a 1 b <v*65>
    HDEL h b
    SADD s 1 x
    SREM s x
    ZADD z 1 a 2 <m*65>
    ZPOPMAX z
    OBJECT ENCODING h -> 'hashtable'
    OBJECT ENCODING s -> 'hashtable'
    OBJECT ENCODING z -> 'skiplist'
  )");
}

TEST_F(EncodingLimits, OutgrowingAFormKeepsTheExpiry) {
  play(R"(
    SADD s 1
    ZADD z 1 a
    PEXPIRE s 1000
    PEXPIRE z 2000
    SADD s x
    ZADD z 2 <m*65>
    PTTL s -> 1000
    PTTL z -> 2000
  )");
}

TEST_F(EncodingLimits, ACopyHasTheFormOfItsOriginal) {
  play(R"(
    HSET h a 1 b <v*65>
    HDEL h b
    SADD s 1
    ZADD z 1 a
    COPY h h2
    COPY s s2
    COPY z z2
    OBJECT ENCODING h2 -> 'hashtable'
    OBJECT ENCODING s2 -> 'intset'
    OBJECT ENCODING z2 -> 'listpack'
  )");
}

TEST_F(EncodingLimits, ListsAndStreamsHaveOneFormAndOtherValuesThatOfTheirType) {
  play(R"(
    RPUSH l a
    XADD x 1 f v
    SETBIT bits 0 1
    PFADD counter a
    GEOADD places 0 0 a
    OBJECT ENCODING l -> 'quicklist'
    OBJECT ENCODING x -> 'stream'
    OBJECT ENCODING bits -> 'raw'
    OBJECT ENCODING counter -> 'raw'
    OBJECT ENCODING places -> 'listpack'
    TYPE counter -> +string
    TYPE places -> +zset
    OBJECT REFCOUNT l -> 1
  )");
}

}  // namespace
}  // namespace skein
