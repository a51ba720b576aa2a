// Users: what becomes of their sessions, what is told of refusals, and where Skein differs from redis-server.
// Rules and verdicts are compared with that in tests/integration/users.
#include "fixture.h"

namespace skein {
namespace {

class UsersTest : public CommandTest {
 protected:
  BedClient& user_with(const std::string& rules, const std::string& name = "u") {
    EXPECT_EQ(line("ACL SETUSER " + name + " on >pw " + rules), ok());
    BedClient& client = connect();
    EXPECT_EQ(client.run("AUTH", name, "pw"), ok());
    return client;
  }
  void use_file() { ASSERT_TRUE(config.set("aclfile", "users.acl")); }
};

TEST_F(UsersTest, OneWhoMayDoEverythingIsNotAskedAboutUntilThatChanges) {
  BedClient& user = user_with("~* &* +@all");
  EXPECT_EQ(user.session.gates(), 0U);
  line("ACL SETUSER u -get");
  EXPECT_EQ(user.line("GET k"), error("NOPERM this user has no permissions to run the 'get' command"));
  line("ACL SETUSER u +get");
  EXPECT_EQ(user.session.gates(), 0U);
}

TEST_F(UsersTest, AWrongRuleChangesNothing) {
  BedClient& user = user_with("~* +get");
  for (const char* rule :
       {"%", "%~", "%RR~a", "(%~)", "(~a", "(+get (+set))", "\"(~a ~\\\"b)\"", "\"+select|a b\"", "+nosuch"})
    EXPECT_TRUE(line(std::string("ACL SETUSER u -get ") + rule).starts_with("-ERR ")) << rule;
  EXPECT_EQ(user.line("GET k"), null());
}

TEST_F(UsersTest, ARemovedUserDoesNothingMoreEvenInItsOwnTransaction) {
  BedClient& user = user_with("~* &* +@all");
  BedClient& second = user_with("");
  for (const char* call : {"MULTI", "ACL DELUSER u", "SET k v"}) user.line(call);
  EXPECT_THAT(user.line("EXEC"), testing::StartsWith("*2\r\n:1\r\n-NOPERM"));
  EXPECT_TRUE(user.closed_after_replies);
  EXPECT_TRUE(second.closed && !second.closed_after_replies);
  EXPECT_EQ(line("EXISTS k"), integer(0));
}

TEST_F(UsersTest, OffAndANewPasswordCloseNobodyButALostChannelDoes) {
  BedClient& listener = user_with("+@all &a* &b");
  BedClient& other = user_with("");
  listener.line("SUBSCRIBE a1");
  other.line("PSUBSCRIBE a*");
  line("ACL SETUSER u off resetpass resetchannels &a1 (&a*)");
  EXPECT_FALSE(listener.closed || other.closed);
  line("ACL SETUSER u clearselectors");
  EXPECT_FALSE(listener.closed);
  EXPECT_TRUE(other.closed);
}

TEST_F(UsersTest, AWaitingCallIsJudgedAgain) {
  BedClient& user = user_with("+@all ~list");
  EXPECT_EQ(user.line("BLPOP list 0"), "");
  line("ACL SETUSER u resetkeys");
  line("RPUSH list secret");
  EXPECT_THAT(user.suspended() ? user.resume() : user.take_output(), testing::StartsWith("-NOPERM"));
  EXPECT_EQ(line("LLEN list"), integer(1));
}

TEST_F(UsersTest, LoadClosesOnlyThoseWhoseUserIsGone) {
  use_file();
  BedClient& stays = user_with("+@all ~*", "stays");
  BedClient& goes = user_with("+@all ~*", "goes");
  actions.user_file = "user stays on nopass +get ~a\nuser bad +nosuch\n";
  EXPECT_THAT(line("ACL LOAD"), testing::StartsWith("-ERR users.acl:2: "));
  EXPECT_FALSE(goes.closed);
  actions.user_file = "user stays on nopass +get ~a\n";
  EXPECT_EQ(line("ACL LOAD"), ok());
  EXPECT_TRUE(goes.closed);
  EXPECT_FALSE(stays.closed || client().closed);
  EXPECT_EQ(stays.line("GET a"), null());
  EXPECT_THAT(stays.line("GET b"), testing::StartsWith("-NOPERM"));
}

TEST_F(UsersTest, WhatIsSavedIsLoadedAsItWas) {
  use_file();
  ASSERT_EQ(run("ACL", "SETUSER", "u", "%RW~*", "~it's", "%R", "+@all", "-select", "+select|0",
                R"x(("~a)" "&\"" +get))x"),
            ok());
  const std::string before = line("ACL LIST");
  ASSERT_EQ(line("ACL SAVE"), ok());
  ASSERT_EQ(line("ACL LOAD"), ok()) << actions.user_file;
  EXPECT_EQ(line("ACL LIST"), before);
}

TEST_F(UsersTest, RulesThatAreGivenAgainDoNotAddUp) {
  for (int i = 0; i < 3; ++i)
    line("ACL SETUSER u +@read -get +config|get -@read +get -config +select|0 -select");
  EXPECT_THAT(line("ACL LIST"), testing::HasSubstr(" -@all -@read +get -config -select\r\n"));
}

TEST_F(UsersTest, KeysAreFilteredByDefault) {
  BedClient& user = user_with("+@all %W~written (%R~own*)");
  for (int i = 0; i < 500; ++i) run("SET", "other" + std::to_string(i), "v");
  line("MSET own v written v");
  EXPECT_EQ(user.line("KEYS *"), bulks({"own"}));
  EXPECT_EQ(user.line("SCAN 0 COUNT 10000"), array({bulk("0"), bulks({"own"})}));
  EXPECT_EQ(user.line("RANDOMKEY"), bulk("own"));
  line("DEL own");
  EXPECT_EQ(user.line("RANDOMKEY"), null());
  EXPECT_EQ(texts_of(line("KEYS *")).size(), 501U);
  ASSERT_EQ(line("CONFIG SET acl-filter-keys no"), ok());
  EXPECT_EQ(texts_of(user.line("KEYS *")).size(), 501U);
}

TEST_F(UsersTest, AReaderOfAllKeysAlsoSeesTheEmptyName) {
  BedClient& user = user_with("+@read %R~*");
  run("SET", "", "v");
  EXPECT_EQ(user.line("KEYS *"), bulks({""}));
}

TEST_F(UsersTest, RefusalsAreToldWithoutPasswords) {
  line("CONFIG SET slowlog-log-slower-than 0");
  stats.traffic.configure({.slow = 0});
  BedClient& user = user_with("+get >Secret");
  for (const char* call :
       {"AUTH u SecretToo", "HELLO 2 AUTH nobody Secret", "CONFIG SET requirepass Secret", "GET k"})
    user.line(call);
  line("ACL DRYRUN u AUTH u Secret");
  EXPECT_THAT(audit_lines, testing::ElementsAre(testing::HasSubstr("\"u\" gave a wrong password"),
                                                testing::HasSubstr("no such user"),
                                                testing::HasSubstr("lacks +config|set"),
                                                testing::HasSubstr("the key \"k\"")));
  for (const char* call : {"ACL LOG", "SLOWLOG GET 100", "ACL LIST"})
    EXPECT_THAT(line(call), testing::Not(testing::HasSubstr("Secret"))) << call;
}

TEST_F(UsersTest, TheLogOfRefusalsIsBounded) {
  line("CONFIG SET acllog-max-len 3");
  BedClient& user = user_with("+get");
  for (char letter = 'a'; letter < 'k'; ++letter) user.run("GET", std::string(1'000'000, letter));
  EXPECT_EQ(access.refusals().entries().size(), 3U);
  EXPECT_LT(line("ACL LOG").size(), 20'000U);
  user.run("GET", std::string(1'000'000, 'i'));
  EXPECT_EQ(access.refusals().entries().front().count, 2U);
  advance(seconds{61});
  user.run("GET", std::string(1'000'000, 'i'));
  EXPECT_EQ(access.refusals().entries().front().count, 1U);
}

TEST_F(UsersTest, OnlyAnUnrestrictedNopassLineYieldsToRequirepass) {
  use_file();
  ASSERT_TRUE(config.set("requirepass", "secret"));
  actions.user_file = "user default on nopass ~* &* +@all -flushall\n";
  EXPECT_EQ(line("ACL LOAD"), ok());
  EXPECT_EQ(connect().line("GET k"), null());
  actions.user_file = "user default on nopass sanitize-payload ~* &* +@all\n";
  EXPECT_EQ(line("ACL LOAD"), ok());
  BedClient& late = connect();
  EXPECT_THAT(late.line("GET k"), testing::StartsWith("-NOAUTH"));
  EXPECT_EQ(late.line("AUTH secret"), ok());
}

TEST_F(UsersTest, PublishingAHelloNeedsPermissionToChangeTheRole) {
  const std::string hello = "PUBLISH __sentinel__:hello text";
  BedClient& user = user_with("&* +@all -@admin");
  EXPECT_THAT(user.line(hello), testing::StartsWith("-NOPERM"));
  EXPECT_EQ(user.line("PUBLISH other text"), ":0\r\n");
  for (const std::string rules :
       {"+slaveof", "-slaveof +replicaof", "-replicaof (+slaveof)", "clearselectors +@all"}) {
    ASSERT_EQ(line("ACL SETUSER u " + rules), ok());
    EXPECT_EQ(user.line(hello), ":0\r\n") << rules;
  }
  ASSERT_EQ(line("ACL SETUSER u resetchannels"), ok());
  EXPECT_THAT(user.line(hello), testing::StartsWith("-NOPERM"));
}

}  // namespace
}  // namespace skein
