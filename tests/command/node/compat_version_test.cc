// The replies that depend on `redis-compat-version`, and the options that Redis 7.2 and 7.4 added.
#include <gmock/gmock.h>

#include "../transcript.h"

namespace skein {
namespace {

using testing::HasSubstr;
using testing::Not;

class CompatVersions : public TranscriptTest {
 protected:
  void select_7_4() { ASSERT_TRUE(config.set("redis-compat-version", "7.4")); }
};

TEST_F(CompatVersions, TheReportedVersionFollowsTheDirective) {
  EXPECT_THAT(line("HELLO 2"), HasSubstr("7.0.15"));
  select_7_4();
  EXPECT_THAT(line("HELLO 2"), HasSubstr("7.4.7"));
  EXPECT_THAT(line("INFO server"), HasSubstr("redis_version:7.4.7\r\n"));
}

TEST_F(CompatVersions, ScoresAreShortOnlyUnder74) {
  play(R"(
    ZADD z 0.1 a 1e-7 b 1e17 c 1e21 d
    ZMSCORE z a b c d -> ['0.10000000000000001', '9.9999999999999995e-08', '1e+17', '1e+21']
  )");
  const std::string digest = line("DEBUG DIGEST");
  select_7_4();
  play("ZMSCORE z a b c d -> ['0.1', '1e-7', '100000000000000000', '1e+21']");
  EXPECT_NE(line("DEBUG DIGEST"), digest);
}

TEST_F(CompatVersions, ZscanShortensOnlyTheScoresOfAListpack) {
  select_7_4();
  play("ZADD z 0.1 a");
  play("ZSCAN z 0 -> ['0', ['a', '0.1']]");
  line("ZADD z 1 " + std::string(100, 'x'));
  play("ZSCAN z 0 MATCH a -> ['0', ['a', '0.10000000000000001']]");
}

TEST_F(CompatVersions, ALuaNumberIsReplicatedAsItWasStored) {
  select_7_4();
  run("EVAL", "redis.call('set', 'k', 0.1)", "0");
  EXPECT_THAT(take_effects(), testing::Contains("0 set k 0.1"));
  play("GET k -> '0.1'");
}

TEST_F(CompatVersions, RepliesHaveNoFieldsBeyondTheSelectedVersion) {
  play(R"(
    XGROUP CREATE s g 0 MKSTREAM
    XGROUP CREATECONSUMER s g ann
  )");
  line("AUTH nobody wrong");
  const auto fields =
      std::to_array<std::pair<const char*, const char*>>({{"CLIENT INFO", " watch="},
                                                          {"CLIENT LIST", " lib-name="},
                                                          {"XINFO CONSUMERS s g", "inactive"},
                                                          {"XINFO STREAM s FULL", "active-time"},
                                                          {"ACL LOG", "entry-id"},
                                                          {"INFO keyspace", "subexpiry"}});
  for (const auto& [request, field] : fields) EXPECT_THAT(line(request), Not(HasSubstr(field)));
  select_7_4();
  for (const auto& [request, field] : fields) EXPECT_THAT(line(request), HasSubstr(field));
  EXPECT_THAT(line("CLIENT INFO"), Not(HasSubstr("tot-cmds")));
}

TEST_F(CompatVersions, AnEmptyReadCreatesItsConsumerOnlyUnder74) {
  play(R"(
    XGROUP CREATE s g 0 MKSTREAM
    XREADGROUP GROUP g ann STREAMS s > => nil-array | nothing else
    XINFO CONSUMERS s g -> []
  )");
  select_7_4();
  line("XREADGROUP GROUP g ann STREAMS s >");
  EXPECT_THAT(take_effects(), testing::Contains("0 XGROUP CREATECONSUMER s g ann"));
}

TEST_F(CompatVersions, Version74RefusesSomeArgumentsThat70Accepts) {
  play(R"(
    XADD s 5 f v
    XDEL s 5
    RPUSH l a
  )");
  const auto requests = std::to_array({"XSETID s 4", "LPOS l a RANK -9223372036854775808",
                                       "LREM l -9223372036854775808 b", "BITCOUNT none x y", "SCAN -1"});
  for (const char* request : requests) EXPECT_NE(line(request)[0], '-') << request;
  select_7_4();
  for (const char* request : requests) EXPECT_EQ(line(request)[0], '-') << request;
}

TEST_F(CompatVersions, HelloAndResetFollowTheSelectedVersion) {
  const auto info_after_failed_hello = [&] {
    line("CLIENT NO-EVICT on");
    line("RESET");
    EXPECT_EQ(line("HELLO 2 SETNAME kept AUTH nobody wrong")[0], '-');
    return line("CLIENT INFO");
  };
  EXPECT_THAT(info_after_failed_hello(), testing::ContainsRegex("name=kept .* flags=e "));
  select_7_4();
  EXPECT_THAT(info_after_failed_hello(), testing::ContainsRegex("name= .* flags=N "));
}

TEST_F(CompatVersions, SmallListsAndSetsAreListpacksUnder74) {
  play(R"(
    RPUSH l a
    SADD s a
    OBJECT ENCODING l -> 'quicklist'
    OBJECT ENCODING s -> 'hashtable'
  )");
  select_7_4();
  play(R"(
    OBJECT ENCODING l -> 'listpack'
    OBJECT ENCODING s -> 'listpack'
  )");
}

TEST_F(CompatVersions, OnlyVersion74LimitsTheNumberOfEvalScripts) {
  const auto evaluate_many = [&](int first) {
    for (int i = first; i < first + 600; ++i) run("EVAL", fmt::format("return {}", i), "0");
    return line("INFO memory");
  };
  EXPECT_THAT(evaluate_many(0), HasSubstr("number_of_cached_scripts:600\r\n"));
  line("SCRIPT FLUSH");
  select_7_4();
  run("SCRIPT", "LOAD", "return 'loaded'");
  EXPECT_THAT(evaluate_many(0), HasSubstr("number_of_cached_scripts:501\r\n"));
}

TEST_F(CompatVersions, CommandGetkeysTakesACommandWithoutArgumentsUnder74) {
  const CommandTable table(all_command_specs(), compat_of(CompatVersion::kRedis74));
  EXPECT_TRUE(table.find_full("command|getkeys")->takes(3));
  EXPECT_FALSE(commands.find_full("command|getkeys")->takes(3));
}

TEST_F(CompatVersions, EveryOverriddenCommandExists) {
  for (const CommandTips& row : kTipsOfRedis74)
    EXPECT_NE(commands.find_full(row.command), nullptr) << row.command;
}

TEST_F(CompatVersions, NewerOptionsWorkWithoutTheDirective) {
  play(R"(
    ZADD z 1.5 a 2 b
    ZRANK z b WITHSCORE -> [1, '2']
    ZREVRANK z none WITHSCORE -> nil-array
    ZSCAN z 0 NOSCORES -> ['0', ['a', 'b']]
    HSET h f v
    HSCAN h 0 NOVALUES -> ['0', ['f']]
    SSCAN z 0 NOVALUES -> -WRONGTYPE Operation against a key holding the wrong kind of value
    (1..2) XADD s # f v
    XREAD STREAMS s + -> [['s', [['2-0', ['f', 'v']]]]]
  )");
}

TEST_F(CompatVersions, ScriptShowReturnsTheSource) {
  const std::string sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
  EXPECT_THAT(run("SCRIPT", "SHOW", sha), testing::StartsWith("-NOSCRIPT"));
  EXPECT_THAT(run("SCRIPT", "LOAD", "return 1"), HasSubstr(sha));
  EXPECT_EQ(run("SCRIPT", "SHOW", sha), bulk("return 1"));
}

TEST_F(CompatVersions, BlockingCommandsReturnAtOnceInScripts) {
  for (const char* call :
       {"'blpop', 'l', 0", "'bzpopmin', 'z', 0", "'xread', 'block', 0, 'streams', 's', '$'"})
    EXPECT_EQ(run("EVAL", fmt::format("return redis.call({})", call), "0"), null()) << call;
  EXPECT_EQ(run("EVAL", "return redis.call('wait', 1, 0)", "0"), integer(0));
}

}  // namespace
}  // namespace skein
