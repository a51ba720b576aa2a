// Words of Redis 8 and Valkey 9 that only a primary or an append-only file may say. What they leave behind is
// what they leave on the server that sends them.
#include <skein/base/text.h>
#include <skein/dispatch/stream_calls.h>

#include "../transcript.h"

namespace skein {
namespace {

class PrimaryWords : public TranscriptTest {
 protected:
  // The error; empty when it was carried out.
  std::string failure_of(const std::string& text) {
    const auto words = *split_words(text);
    const std::vector<std::string_view> views(words.begin(), words.end());
    Prepared request{.arguments = views};
    dispatcher.prepare_original(request, 0);
    if (request.command == nullptr || !request.command->takes(views.size())) return "no command";
    dispatcher.apply(link_.session, request);
    return dispatcher.failures().empty() ? "" : dispatcher.failures().front().error;
  }
  void hear(const std::string& text) { EXPECT_EQ(failure_of(text), "") << text; }
  // Of a call that fails.
  FailureVerdict verdict_on(const std::string& text) {
    EXPECT_NE(failure_of(text), "") << text;
    return dispatcher.failures().empty() ? FailureVerdict::kHarmless
                                         : classify_failure(dispatcher.failures().front());
  }

  // Entries 1 to 6. Group g has got four of them and h three; 2 and 4 are pending in g, 3 in h.
  void read_in_two_groups() {
    play(R"(
      (1..6) XADD s # f v
      XGROUP CREATE s g 0
      XGROUP CREATE s h 0
      XREADGROUP GROUP g ann COUNT 4 STREAMS s >
      XREADGROUP GROUP h bob COUNT 3 STREAMS s >
      XACK s g 1 3
      XACK s h 1 2
    )");
  }
  // The milliseconds of the ids in the reply.
  std::string ids_in(const std::string& request) {
    const std::string reply = line(request);
    std::string ids;
    for (std::size_t at = 0; (at = reply.find("-0\r\n", at)) != std::string::npos; ++at) ids += reply[at - 1];
    return ids;
  }
  std::string entries_and_pending() {
    return fmt::format("{} g:{} h:{}", ids_in("XRANGE s - +"), ids_in("XPENDING s g - + 9"),
                       ids_in("XPENDING s h - + 9"));
  }

 private:
  BedClient& link_ = connect();
};

TEST_F(PrimaryWords, ClientsHaveNoneOfThem) {
  EXPECT_EQ(
      line("XCFGSET s"),
      error(
          "ERR unknown command 'XCFGSET', with args beginning with: 's' (a command of Redis 8.6 that Skein does not have)"));
  play(R"(
    COMMAND INFO xcfgset xidmprecord -> [nil, nil]
    XADD s IDMPAUTO p * f v -> -ERR Invalid stream ID specified as stream command argument
    GEOSEARCHSTORE d g BYPOLYGON 3 0 0 0 5 5 0 -> -ERR syntax error
  )");
}

TEST_F(PrimaryWords, ConditionsHaveBeenMetAtThePrimary) {
  hear("SET a 1 IFEQ 0");
  hear("SET b 2 IFDNE short");
  hear("MSETEX 2 c 3 d 4 XX EX 10 PXAT 9000000000000");
  hear("DELEX d IFEQ 0");
  hear("HSETEX h FXX PXAT 9000000000000000 FIELDS 1 f 5");
  play(R"(
    HPEXPIRETIME h FIELDS 1 f -> [70368744177663]
    MGET a b c d -> ['1', '2', '3', nil]
    PEXPIRETIME c -> 9000000000000
  )");
}

TEST_F(PrimaryWords, AProducersDuplicateNeitherAddsNorTrims) {
  hear("XADD s IDMP p 1 1-0 f v");
  hear("XADD s IDMPAUTO p KEEPREF 2-0 f v");
  hear("XADD s IDMP p 1 MAXLEN 0 * f v");
  hear("XADD s IDMPAUTO p * f v");
  hear("XCFGSET s IDMP-DURATION 10 IDMP-MAXSIZE 5");
  hear("XIDMPRECORD s p 1 1-0");
  EXPECT_EQ(ids_in("XRANGE s - +"), "12");
}

TEST_F(PrimaryWords, EntriesLeaveByWhatGroupsKnowOfThem) {
  const std::pair<const char*, const char*> cases[] = {
      {"XDELEX s IDS 2 2 3", "1456 g:24 h:3"},
      {"XDELEX s DELREF IDS 2 2 3", "1456 g:4 h:"},
      {"XDELEX s IDS 4 1 2 5 9 ACKED", "23456 g:24 h:3"},
      {"XACKDEL s g IDS 3 1 2 3", "13456 g:4 h:3"},
      {"XACKDEL s g ACKED IDS 2 2 4", "13456 g: h:3"},
      {"XTRIM s MAXLEN = 3 KEEPREF", "456 g:24 h:3"},
      {"XTRIM s DELREF MAXLEN = 3", "456 g:4 h:"},
      {"XTRIM s MAXLEN = 0 ACKED", "23456 g:24 h:3"},
      {"XADD s DELREF MINID = 3 7 f v", "34567 g:4 h:3"},
  };
  for (const auto& [word, left] : cases) {
    line("FLUSHALL");
    read_in_two_groups();
    hear(word);
    EXPECT_EQ(entries_and_pending(), left) << word;
  }
}

TEST_F(PrimaryWords, AnEntryThatWasGivenBackIsTakenByTheNextClaim) {
  read_in_two_groups();
  hear("XNACK s g FAIL IDS 2 2 5");
  hear("XNACK s g SILENT IDS 2 6 9 FORCE RETRYCOUNT 7");
  play(R"(
    XPENDING s g -> [3, '2-0', '6-0', [['ann', '1']]]
    XAUTOCLAIM s g eve 100000 0 JUSTID -> ['0-0', ['2-0', '6-0'], []]
    XPENDING s g - + 9 eve -> [['2-0', 'eve', 0, 1], ['6-0', 'eve', 0, 7]]
  )");
}

TEST_F(PrimaryWords, BitsAreCombinedInFourMoreWays) {
  run("MSET", "a", "\x0f\xff\x01", "b", "\x33", "c", "\x55\x0f");
  const std::pair<std::string, std::string> cases[] = {{"DIFF", "\x08\xf0\x01"},
                                                       {"DIFF1", {"\x70\0\0", 3}},
                                                       {"ANDOR", {"\x07\x0f\0", 3}},
                                                       {"ONE", "\x68\xf0\x01"}};
  for (const auto& [operation, bits] : cases) {
    hear("BITOP " + operation + " d a b c");
    EXPECT_EQ(run("GET", "d"), bulk(bits)) << operation;
  }
}

TEST_F(PrimaryWords, MembersAreCountedByTheWeightsOfTheirSets) {
  play(R"(
    ZADD y 5 a
    ZADD z 1 a 7 b
  )");
  hear("ZUNIONSTORE d 2 z y WEIGHTS 2 3 AGGREGATE COUNT");
  play("ZRANGE d 0 -1 WITHSCORES -> ['b', '2', 'a', '5']");
}

TEST_F(PrimaryWords, PlacesInAPolygonAreMeasuredFromItsMiddle) {
  play("GEOADD g 1 1 a 2 2 b 3 3 outside");
  hear("GEOSEARCHSTORE d g BYPOLYGON 3 0 0 0 5 5 0 STOREDIST");
  play(R"(
    ZCARD d -> 2
    ZRANGEBYSCORE d 52215.92 52215.93 -> ['b']
  )");
}

TEST_F(PrimaryWords, WhatIsNotKnownOfThemFails) {
  read_in_two_groups();
  for (const char* word :
       {"XDELEX s SOMEREF IDS 1 1", "XDELEX s IDS 2 1", "XACKDEL s g IDS 1 2 LATER",
        "XNACK s g GENTLY IDS 1 2", "XNACK s g FAIL IDS 1 2 RETRYCOUNT", "XCFGSET s IDMP-SOON 1",
        "BITOP TWO d a b", "GEOSEARCHSTORE d g BYPOLYGON 4 0 0 0 5 5 0"})
    EXPECT_EQ(verdict_on(word), FailureVerdict::kNotUnderstood) << word;
  EXPECT_EQ(entries_and_pending(), "123456 g:24 h:3");
}

TEST_F(PrimaryWords, AnUnknownOptionIsToldInWhateverWordsItIsRefused) {
  read_in_two_groups();
  for (const char* word :
       {"SET a 1 SOON", "EXPIRE a 1 SOON", "XADD s SOON 9 f v", "XCLAIM s g ann SOON 0 2",
        "ZADD z SOON 1 a b", "LPOP l SOON", "HPERSIST h SOON FIELDS 1 a", "HPEXPIREAT h SOON 1 FIELDS 1 a",
        "HSETEX h SOON FIELDS 1 a 1", "BITFIELD b OVERFLOW SOON", "BITFIELD b SET f32 0 1",
        "ZUNIONSTORE d SOON 1 z", "GEOSEARCHSTORE d g FROMLONLAT 0 0 BYRADIUS 1 leagues",
        "RESTORE r 0 payload", "MOVE s 99", "SELECT 99", "FUNCTION LOAD SOON code",
        "FUNCTION RESTORE payload SOON", "FUNCTION RESTORE payload"})
    EXPECT_EQ(verdict_on(word), FailureVerdict::kNotUnderstood) << word;
}

TEST_F(PrimaryWords, AWriteThatItsKeysDoNotSuitIsUnderstood) {
  read_in_two_groups();
  play(R"(
    MSET text a most 9223372036854775807
    HSET h f a
    ZADD z inf a
    RPUSH l a
    XADD full 18446744073709551615-18446744073709551615 f v
  )");
  for (const char* word : {"LPUSH text a",
                           "INCR text",
                           "INCRBYFLOAT text 1",
                           "INCR most",
                           "DELEX h IFEQ a",
                           "HINCRBY h f 1",
                           "HINCRBYFLOAT h f 1",
                           "ZINCRBY z -inf a",
                           "LSET l 5 a",
                           "RENAME none a",
                           "SORT l STORE d",
                           "PFADD text a",
                           "PFDEBUG TODENSE none",
                           "GEOSEARCHSTORE d z FROMMEMBER b BYRADIUS 1 m",
                           "XADD s 1 f v",
                           "XADD full * f v",
                           "XSETID s 1",
                           "XSETID s 9 ENTRIESADDED 1",
                           "XGROUP CREATE s g 0",
                           "XGROUP CREATE none g 0",
                           "XCLAIM s none ann 0 2",
                           "RESTORE text 0 payload",
                           "FUNCTION DELETE none",
                           "FUNCTION LOAD '#!js name=a'"})
    EXPECT_EQ(verdict_on(word), FailureVerdict::kDataDiffer) << word;
}

TEST_F(PrimaryWords, StringsGrowAsThePrimaryHasLetThem) {
  ASSERT_EQ(line("CONFIG SET proto-max-bulk-len 1mb"), ok());
  hear("SETRANGE a 2000000 x");
  hear("APPEND a y");
  EXPECT_EQ(line("STRLEN a"), integer(2000002));
  EXPECT_EQ(line("APPEND a z"), error(errors::kStringTooLong));
  EXPECT_EQ(failure_of("SETRANGE a 4611686018427387904 x"), errors::kStringTooLong);
}

TEST_F(PrimaryWords, ALibraryOfValkeyMaySayServerForRedis) {
  hear(
      R"lua(FUNCTION LOAD "#!lua name=a\nserver.register_function('f', function() return server.call('incr', 'n') end)")lua");
  EXPECT_EQ(line("FCALL f 0"), integer(1));
  EXPECT_EQ(run("EVAL", "return server == redis and rawget(_G, 'server') == nil", "0"), integer(1));
}

}  // namespace
}  // namespace skein
