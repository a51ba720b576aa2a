// Fields of hashes that expire. Replies and refusals are those of Redis 8.8.
#include "transcript.h"

namespace skein {
namespace {

class FieldExpiry : public TranscriptTest {};

TEST_F(FieldExpiry, EachFieldHasItsAnswer) {
  play(R"(
    HSET h a 1 b 2 c 3
    HPEXPIREAT h 4000000000001 FIELDS 2 a x => [1, -2] | replicas: HPEXPIREAT h 4000000000001 FIELDS 1 a
      | events: hexpire h | watch: h
    OBJECT ENCODING h -> 'listpackex'
    HEXPIRETIME h FIELDS 3 a b x -> [4000000001, -1, -2]
    HPEXPIREAT h 4000000000001 GT FIELDS 2 a b => [0, 0] | nothing else
    HPEXPIRE h 10400 FIELDS 2 a b NX -> [0, 1]
    HTTL h FIELDS 1 b -> [11]
    HPEXPIRE h 500 XX LT FIELDS 3 a b c -> [1, 1, 0]
    HPERSIST h FIELDS 4 a b b x => [1, 1, -1, -2] | replicas: HPERSIST h FIELDS 2 a b | events: hpersist h | watch: h
    OBJECT ENCODING h -> 'listpack'
    HEXPIRE h 0 FIELDS 2 a a => [2, -2] | replicas: HDEL h a | events: hdel h | watch: h
    HEXPIRE none 5 FIELDS 2 a b => [-2, -2] | nothing else
  )");
}

TEST_F(FieldExpiry, RefusalsChangeNothing) {
  play(R"(
    HSET h a 1
    SET s v
    HEXPIRE s x FIELDS 1 a -> -WRONGTYPE Operation against a key holding the wrong kind of value
    HEXPIRE h -1 FIELDS 1 a => -ERR invalid expire time, must be >= 0 | nothing else
    HPEXPIREAT h 70368744177664 FIELDS 1 a -> -ERR invalid expire time in 'hpexpireat' command
    HEXPIRE h 9 NX XX FIELDS 1 a -> -ERR Multiple condition flags specified
    HEXPIRE h 9 FIELDS 2 a -> -ERR wrong number of arguments
    HEXPIRE h 9 FIELDS 1 a b -> -ERR unknown argument: b
    HTTL h FIELDS 2 a -> -ERR The `numfields` parameter must match the number of arguments
    HGETEX h FIELDS 1 a EX -> -ERR missing expire time
    HSETEX h FNX FXX FIELDS 1 a 2 => -ERR Only one of FXX or FNX arguments can be specified | nothing else
    HTTL h FIELDS 1 a -> [-1]
  )");
}

TEST_F(FieldExpiry, AnExpiredFieldGoesBeforeTheCallThatMeetsIt) {
  play(R"(
    HSET h a 1 b 2
    HPEXPIRE h 100 FIELDS 1 a
    (100 ms later)
    HLEN h -> 2
    (1 ms later)
    HINCRBY h a 5 -> 5
    HTTL h FIELDS 1 a -> [-1]
    HPEXPIRE h 100 FIELDS 2 a b
    PEXPIRE h 9000
    (101 ms later)
    HSETNX h a 1 -> 1
    TTL h -> -1
  )");
  run("HPEXPIRE", "h", "10", "FIELDS", "1", "a");
  run("HSET", "h", "b", "2");
  advance(milliseconds{11});
  take_effects();
  run("HGET", "h", "b");
  EXPECT_EQ(take_effects(), std::vector<std::string>{"0 HDEL h a"});
}

TEST_F(FieldExpiry, AllWhoListenAreToldOfAFieldsEnd) {
  play(R"(
    HSETEX h PX 10 FIELDS 1 a 1
    HSETEX h PX 20 FIELDS 1 b 2
    (11 ms later)
    HLEN h => 1 | replicas: HDEL h a | events: hexpired h | watch: h
    (10 ms later)
    HLEN h => 0 | replicas: HDEL h b | events: hexpired h; del h | watch: h
  )");
}

TEST_F(FieldExpiry, AHashThatIsBeingMigratedLosesNoField) {
  play(R"(
    HSET h a 1
    HSETEX h PX 10 FIELDS 1 b 2
    (11 ms later)
  )");
  const KeyRef flying[] = {keyspace.db(0).ref("h")};
  keyspace.context().flying.add(1, 0, flying);
  EXPECT_FALSE(keyspace.db(0).expire_some_fields());
  EXPECT_NE(keyspace.db(0).find(flying[0], Use::kRead), nullptr);
  EXPECT_EQ(keyspace.context().counters.expired_fields, 0U);
}

TEST_F(FieldExpiry, ReplicasGetTheValueWithTheExpiryThatItKeeps) {
  play(R"(
    HSETEX h PXAT 4000000000000 FIELDS 2 a 1 b 2
    HINCRBY h a 1 => 2 | replicas: HSET h a 2; HPEXPIREAT h 4000000000000 FIELDS 1 a | events: hincrby h | watch: h
    HSETEX h KEEPTTL FIELDS 1 a 3 => 1 | replicas: HSET h a 3; HPEXPIREAT h 4000000000000 FIELDS 1 a
      | events: hset h | watch: h
    HSETEX h EX 0 FIELDS 1 b 4 => 1 | replicas: HDEL h b | events: hset h; hdel h | watch: h
  )");
}

TEST_F(FieldExpiry, CountingKeepsTheExpiryAndSettingDoesNot) {
  play(R"(
    HSETEX h PX 5000 FIELDS 4 a 1 b 2 c 3 d 4 -> 1
    HINCRBY h a 1000000 -> 1000001
    HINCRBYFLOAT h b 0.5 -> '2.5'
    HSET h c x
    HSETEX h KEEPTTL FIELDS 2 d y e z -> 1
    HPTTL h FIELDS 5 a b c d e -> [5000, 5000, -1, 5000, -1]
    HSETEX h FNX FIELDS 2 a 1 n 2 => 0 | nothing else
    HSETEX h NX FIELDS 1 n 2 => 0 | nothing else
    HSETEX h FXX FIELDS 1 a 7 => 1 | replicas: HSET h a 7 | events: hset h | watch: h
    HGETEX h PERSIST FIELDS 3 a b x => ['7', '2.5', nil] | replicas: HPERSIST h FIELDS 1 b | events: hpersist h | watch: h
    HGETDEL h FIELDS 3 d d e => ['y', nil, 'z'] | replicas: HDEL h d e | events: hdel h | watch: h
    HSETEX n EX 0 FIELDS 1 a 1 -> 1
    EXISTS n -> 0
  )");
}

TEST_F(FieldExpiry, AReplicaHidesWhatHasExpiredAndRemovesNothing) {
  play(R"(
    HSET small a 1 b 2
    HSET large a 1 b <x*70>
    HSET gone a 1
    HPEXPIRE small 10 FIELDS 1 b
    HPEXPIRE large 10 FIELDS 1 b
    HPEXPIRE gone 10 FIELDS 1 a
  )");
  keyspace.context().rules.delete_expired = false;
  play(R"(
    (11 ms later)
    HGETALL small => ['a', '1'] | nothing else
    HGETALL large -> ['a', '1']
    HLEN large -> 1
    HGET large b -> nil
    HPTTL small FIELDS 1 b -> [-2]
    HRANDFIELD small -3 -> ['a', 'a', 'a']
    HRANDFIELD large -3 -> ['a', 'a', 'a']
    HSCAN large 0 -> ['0', ['a', '1']]
    EXISTS gone -> 0
    DBSIZE -> 3
  )");
  EXPECT_EQ(keyspace.expiring_hashes(), 3U);
}

// A replica hides no field from its primary's calls, and one call does not remove so many.
TEST_F(FieldExpiry, ReplicasGetTheListThatWasSortedOutOfExpiredFields) {
  play(R"(
    RPUSH l h
    HSET h stays 1
    (1..1500) HSETEX h PX 10 FIELDS 1 f# v
    HSETEX h PX 11 FIELDS 1 last v
    (12 ms later)
  )");
  take_effects();
  line("SORT l BY nosort GET *->last STORE d");
  EXPECT_THAT(take_effects(), testing::Contains("0 RPUSH d "));
}

TEST_F(FieldExpiry, ExpiriesGoWhereTheKeyGoes) {
  play(R"(
    HSETEX h PX 10 FIELDS 1 a 1
    HSETEX large PX 10 FIELDS 1 a <x*70>
    COPY h copy
    COPY large over
    COPY large other DB 1
    SET over text
    RENAME h <r*300>
    EXPIRE copy 100
    MOVE large 2
    SWAPDB 2 3
    (11 ms later)
  )");
  EXPECT_EQ(keyspace.expiring_hashes(), 4U);
  for (int db = 0; db < 4; ++db) EXPECT_EQ(keyspace.db(db).expire_some_fields(), db != 2);
  EXPECT_EQ(keyspace.expiring_hashes(), 0U);
  EXPECT_EQ(keyspace.total_keys(), 1U);
}

}  // namespace
}  // namespace skein
