// Strings that are set or removed by what they hold, and MSETEX. Replies are those of Redis 8.8, and of
// Valkey 9.1 for DELIFEQ; replicas are sent words of 7.0.
#include "../transcript.h"

namespace skein {
namespace {

class StringConditions : public TranscriptTest {};

TEST_F(StringConditions, SetComparesValues) {
  play(R"(
    SET a 1 IFEQ 0 => nil | nothing else
    SET a 1 IFNE 0 => +OK | replicas: SET a 1 | events: set a | watch: a
    SET a 2 IFNE 1 => nil | nothing else
    SET a 2 IFEQ 01 GET => '1' | nothing else
    SET a 2 ifeq 1 GET KEEPTTL => '1' | replicas: SET a 2 KEEPTTL | events: set a | watch: a
    SET a 3 IFEQ 2 PXAT 9000000000000
    PEXPIRETIME a -> 9000000000000
    RPUSH l x
    SET l 1 IFNE x -> -WRONGTYPE Operation against a key holding the wrong kind of value
    SET a 1 IFEQ 3 IFNE 4 -> -ERR syntax error
    SET a 1 XX IFEQ 3 -> -ERR syntax error
    SET a 1 IFEQ -> -ERR syntax error
    GET a -> '3'
  )");
}

TEST_F(StringConditions, SetComparesDigests) {
  play(R"(
    DIGEST a -> nil
    SET a 3 IFDEQ short -> nil
    SET a 3 IFDNE short -> +OK
    DIGEST a -> '7324dc1e7e9474f0'
    SET a abc IFDNE 7324dc1e7e9474f0 -> nil
    SET a abc IFDEQ short GET => -ERR must be exactly 16 hexadecimal characters | nothing else
    SET a abc IFDEQ 7324DC1E7E9474F0 => +OK | replicas: SET a abc | events: set a | watch: a
    DIGEST a -> '78af5f94892f3950'
  )");
}

TEST_F(StringConditions, AKeyIsRemovedByWhatItHolds) {
  play(R"(
    MSET a 1 b 3 c 1
    RPUSH l x
    DELEX a IFNE 1 => 0 | nothing else
    DELEX a IFEQ 1 => 1 | replicas: DEL a | events: del a | watch: a
    DELEX a IFSOON 1 -> 0
    DELEX b IFSOON 1 -> -ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE
    DELEX b IFEQ -> -ERR wrong number of arguments for 'delex' command
    DELEX b IFDEQ 7324dc1e7e9474f0 -> 1
    DELEX l IFEQ x -> -ERR Key should be of string type if conditions are specified
    DELIFEQ l x -> -WRONGTYPE Operation against a key holding the wrong kind of value
    DELEX l => 1 | replicas: DEL l | events: del l | watch: l
    DELIFEQ c 2 => 0 | nothing else
    DELIFEQ c 1 => 1 | replicas: DEL c | events: del c | watch: c
  )");
}

TEST_F(StringConditions, MsetexSetsAllOrNone) {
  play(R"(
    SET a 0
    MSETEX 2 a 1 b 2 NX => 0 | nothing else
    MSETEX 2 a 1 b 2 XX => 0 | nothing else
    MSETEX 0 a 1 -> -ERR invalid numkeys value
    MSETEX 2 a 1 -> -ERR wrong number of key-value pairs
    MSETEX 1 a 1 EX 0 -> -ERR invalid expire time in 'msetex' command
    MSETEX 1 a 1 EX 1 KEEPTTL -> -ERR syntax error
    MGET a b -> ['0', nil]
  )");
  take_effects();
  EXPECT_EQ(line("MSETEX 2 a 1 b 2 EXAT 9000000000"), integer(1));
  EXPECT_EQ(take_effects(), (std::vector<std::string>{"MULTI", "0 SET a 1 PXAT 9000000000000",
                                                      "0 SET b 2 PXAT 9000000000000", "EXEC"}));
  play(R"(
    MSETEX 1 a 3 KEEPTTL XX -> 1
    MSETEX 1 b 4 -> 1
    PEXPIRETIME a -> 9000000000000
    PEXPIRETIME b -> -1
    MGET a b -> ['3', '4']
  )");
}

}  // namespace
}  // namespace skein
