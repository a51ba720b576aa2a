// MONITOR: what it shows of the calls of all clients, and what it hides.
#include "fixture.h"

namespace skein {
namespace {

class Monitor : public CommandTest {
 protected:
  Monitor() { EXPECT_EQ(watcher.run("MONITOR"), ok()); }

  // A call as it is shown, its words parted by blanks; of `client()` unless told otherwise.
  static std::string shown(std::string_view words, int db = 0, std::string_view address = "127.0.0.1:50001") {
    std::string quoted;
    for (const char c : words) c == ' ' ? quoted += "\" \"" : quoted += c;
    return fmt::format("+1700000000.000000 [{} {}] \"{}\"\r\n", db, address, quoted);
  }
  std::string shown_of(std::string_view line) {
    client().line(line);
    return watcher.take_output();
  }

  BedClient& watcher = connect();
};

TEST_F(Monitor, ShowsCallsAsTheyWereMade) {
  EXPECT_EQ(client().session.address, "127.0.0.1:50001");
  EXPECT_EQ(shown_of("GeT k"), shown("GeT k"));
  run("SET", "k", std::string_view("a\"\\\n\r\t\a\b\x01\xff\0", 11));
  EXPECT_EQ(watcher.take_output(), shown(R"(SET k a\"\\\n\r\t\a\b\x01\xff\x00)"));
  EXPECT_EQ(shown_of("CLIENT ID"), shown("CLIENT ID"));
  EXPECT_EQ(shown_of("INCR k"), shown("INCR k")) << "it has failed, and has run";
  EXPECT_EQ(shown_of("SELECT 3"), shown("SELECT 3", 3));
  EXPECT_EQ(shown_of("PING"), shown("PING", 3));
}

TEST_F(Monitor, ShowsNothingThatHasNotRun) {
  EXPECT_EQ(shown_of("GET"), "");
  EXPECT_EQ(shown_of("NOSUCH k"), "");
  ASSERT_EQ(run("CONFIG", "SET", "requirepass", "secret"), ok());
  client().run("RESET");
  watcher.take_output();
  EXPECT_EQ(client().run("GET", "k"), error("NOAUTH Authentication required."));
  EXPECT_EQ(watcher.take_output(), "");
}

TEST_F(Monitor, HidesSecrets) {
  EXPECT_EQ(shown_of("AUTH pw"), shown("AUTH (redacted)"));
  EXPECT_EQ(shown_of("auth default pw"), shown("auth (redacted) (redacted)"));
  EXPECT_EQ(shown_of("HELLO 2 AUTH default pw SETNAME me"),
            shown("HELLO 2 AUTH (redacted) (redacted) SETNAME me"));
  EXPECT_EQ(shown_of("HELLO 2 SETNAME auth AUTH default pw"),
            shown("HELLO 2 SETNAME auth AUTH (redacted) (redacted)"));
  EXPECT_EQ(shown_of("MIGRATE 127.0.0.1 1 k 0 100 AUTH pw"),
            shown("MIGRATE 127.0.0.1 1 k 0 100 AUTH (redacted)"));
  EXPECT_EQ(shown_of("MIGRATE 127.0.0.1 1 \"\" 0 100 AUTH2 user pw KEYS auth k"),
            shown("MIGRATE 127.0.0.1 1  0 100 AUTH2 (redacted) (redacted) KEYS auth k"));
  EXPECT_EQ(shown_of("COMMAND GETKEYS MIGRATE 127.0.0.1 1 k 0 100 AUTH pw"),
            shown("COMMAND GETKEYS MIGRATE 127.0.0.1 1 k 0 100 (redacted) (redacted)"));
  EXPECT_EQ(shown_of("COMMAND GETKEYS AUTH pw"), shown("COMMAND GETKEYS AUTH (redacted)"));
  EXPECT_EQ(shown_of("COMMAND GETKEYSANDFLAGS ATUH pw"), shown("COMMAND GETKEYSANDFLAGS ATUH (redacted)"));
  EXPECT_EQ(shown_of("COMMAND GETKEYS SET k v"), shown("COMMAND GETKEYS SET k v"));
}

// Whose words may hold passwords, as CONFIG SET requirepass.
TEST_F(Monitor, ShowsNothingThatOperatorsDo) {
  for (const char* line : {"CONFIG SET requirepass pw", "CONFIG SET masterauth pw", "CONFIG GET port",
                           "SLOWLOG GET", "CLIENT LIST", "CLIENT KILL 1:1", "MONITOR"}) {
    EXPECT_EQ(shown_of(line), "") << line;
  }
}

TEST_F(Monitor, ShowsTransactionsAsTheyRun) {
  EXPECT_EQ(shown_of("MULTI"), shown("MULTI"));
  for (const char* line : {"SET k 1", "CONFIG GET port", "INCR k"}) EXPECT_EQ(shown_of(line), "") << line;
  EXPECT_EQ(shown_of("EXEC"), shown("SET k 1") + shown("INCR k") + shown("EXEC"));
  EXPECT_EQ(shown_of("EXEC"), shown("EXEC")) << "refused by EXEC itself";
  shown_of("MULTI");
  shown_of("SET k 2");
  EXPECT_EQ(shown_of("DISCARD"), shown("DISCARD"));
  shown_of("MULTI");
  shown_of("GET");
  EXPECT_EQ(shown_of("EXEC"), shown("EXEC"));
}

TEST_F(Monitor, MayDoWhatNeedsNoKeys) {
  EXPECT_EQ(watcher.run("PING"), status("PONG") + shown("PING", 0, watcher.session.address));
  const std::string refused = error("ERR Replica can't interact with the keyspace");
  EXPECT_EQ(watcher.run("GET", "k"), refused);
  EXPECT_EQ(watcher.run("SET", "k", "v"), refused);
  EXPECT_EQ(watcher.run("PUBLISH", "c", "m"), refused);
  EXPECT_EQ(watcher.run("MONITOR"), "") << "a second time there is no answer";
  EXPECT_NE(run("CLIENT", "LIST").find(" flags=O "), std::string::npos);
}

TEST_F(Monitor, EndsWithReset) {
  EXPECT_EQ(watcher.run("RESET"), status("RESET"));
  EXPECT_EQ(shown_of("PING"), "");
  EXPECT_EQ(watcher.run("GET", "k"), null());
  EXPECT_EQ(watcher.run("MONITOR"), ok());
  EXPECT_EQ(shown_of("PING"), shown("PING"));
}

TEST_F(Monitor, EachOfManyIsShownTheSame) {
  BedClient& second = connect();
  second.run("HELLO", "3");
  second.run("MONITOR");
  watcher.take_output();
  const std::string text(5000, 'x');
  run("SET", "k", text);
  const std::string line = shown("SET k " + text);
  EXPECT_EQ(watcher.take_output(), line);
  EXPECT_EQ(second.take_output(), line) << "no push in RESP3 either";
  disconnect(second);
  EXPECT_EQ(shown_of("PING"), shown("PING"));
}

TEST_F(Monitor, IsNoPartOfATransaction) {
  run("MULTI");
  run("MONITOR");
  EXPECT_EQ(run("EXEC"), "*1\r\n" + error("ERR MONITOR isn't allowed for DENY BLOCKING client"));
}

TEST_F(Monitor, NamesWhereACallComesFrom) {
  client().session.unix_socket = true;
  client().session.address = "/run/skein.sock:0";
  EXPECT_EQ(shown_of("PING"), shown("PING", 0, "unix:/run/skein.sock"));
  // The stream of a primary has the address that it comes from.
  client().session.unix_socket = false;
  client().session.address = "10.0.0.1:6379";
  const std::string_view words[] = {"SET", "k", "v"};
  Prepared request{.arguments = words};
  dispatcher.prepare(request, 0);
  dispatcher.apply(client().session, request);
  EXPECT_EQ(watcher.take_output(), shown("SET k v", 0, "10.0.0.1:6379"));
}

// What waits has run: what is still to come is its reply.
TEST_F(Monitor, ShowsWhoWaitsAtOnceAndOnce) {
  BedClient& blocked = connect();
  blocked.run("BLPOP", "list", "0");
  EXPECT_EQ(watcher.take_output(), shown("BLPOP list 0", 0, blocked.session.address));
  EXPECT_EQ(shown_of("RPUSH list v"), shown("RPUSH list v"));
}

}  // namespace
}  // namespace skein
