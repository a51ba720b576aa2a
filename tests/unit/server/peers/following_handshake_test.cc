// How a replica introduces itself to its primary, and what it does when the link fails.
#include <string>

#include "peers/wired_fixture.h"

namespace skein {
namespace {

class CallingAPrimary : public WiredTest {
 protected:
  std::string key() const { return std::string(node_->replication.listener_key()); }
  Wire& be_called() {
    EXPECT_EQ(run("REPLICAOF " + primary_port_.words()), "+OK");
    Wire& link = accept(primary_port_);
    EXPECT_EQ(link.next(), "PING");
    return link;
  }
};

TEST_F(CallingAPrimary, EachStepWaitsForTheAnswerAndPsyncOffersTheOwnHistory) {
  boot({{"port", "7010"}});
  Wire& link = be_called();
  EXPECT_TRUE(link.is_quiet());
  link.write("+PONG\r\n");
  EXPECT_EQ(
      link.next(3),
      "REPLCONF listening-port 7010 capa successor-check capa listener-key=" + key() +
          " capa recovery; REPLCONF capa eof capa psync2 capa skein capa modules=json,bloom; REPLCONF version 9.0.0");
  link.write("+OK\r\n+OK\r\n");
  EXPECT_TRUE(link.is_quiet());
  link.write("+OK\r\n");
  EXPECT_EQ(link.next(), "PSYNC " + place(replid(), 1));
}

TEST_F(CallingAPrimary, CredentialsAndTheAnnouncedAddressComeFromTheSettings) {
  boot({{"masteruser", "copier"},
        {"masterauth", "secret"},
        {"replica-announce-ip", "replica.invalid"},
        {"replica-announce-port", "7011"}});
  Wire& link = be_called();
  link.write("-NOAUTH Authentication required.\r\n");
  EXPECT_EQ(link.next(3),
            "AUTH copier secret; REPLCONF listening-port 7011 capa successor-check capa listener-key=" +
                key() + " capa recovery; REPLCONF ip-address replica.invalid");
}

TEST_F(CallingAPrimary, APasswordThatWasCorrectedIsUsedByTheNextCall) {
  boot({{"masterauth", "mistaken"}});
  Wire& link = be_called();
  link.write("+PONG\r\n");
  link.next(4);
  link.write("-WRONGPASS invalid username-password pair\r\n");
  EXPECT_TRUE(link.ends());
  EXPECT_TRUE(has_logged("Unable to AUTH to MASTER: -WRONGPASS"));
  EXPECT_FALSE(has_logged("mistaken"));
  ASSERT_EQ(run("CONFIG SET masterauth right"), "+OK");
  pass(seconds{2});
  Wire& again = accept(primary_port_);
  again.next();
  again.write("+PONG\r\n");
  EXPECT_EQ(again.next(), "AUTH right");
}

TEST_F(CallingAPrimary, APortWhereNobodyListensIsLoggedAndTheDataStay) {
  const OwnPort deserted(OwnPort::kReserved);
  boot();
  ASSERT_EQ(run("SET a 1; REPLICAOF " + deserted.words()), "+OK; +OK");
  EXPECT_TRUE(wait_for([&] { return static_cast<bool>(has_logged("Error condition on socket for SYNC")); }));
  EXPECT_EQ(info("master_link_status"), "down");
  EXPECT_EQ(info("master_link_down_since_seconds"), "-1");
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(CallingAPrimary, APrimaryThatNeverAnswersIsGivenUpAndCalledAgain) {
  boot({{"repl-timeout", "1000"}});
  Wire& link = be_called();
  leap(seconds{500});
  EXPECT_TRUE(link.is_quiet());
  leap(seconds{501});
  EXPECT_TRUE(link.ends());
  EXPECT_EQ(accept(primary_port_).next(), "PING");
}

TEST_F(CallingAPrimary, APrimaryWithoutPsyncIsAskedBySyncAndNotAcknowledged) {
  boot();
  Wire& link = be_asked_to_sync();
  link.write("-ERR unknown command 'PSYNC'\r\n");
  EXPECT_EQ(link.next(), "SYNC");
  const std::string dump = dump_of("theirs", "1");
  link.write("$" + std::to_string(dump.size()) + "\r\n" + dump);
  ASSERT_TRUE(wait_for([&] { return node_->replication.is_link_up(); }));
  feed(link, "SET a 2");
  pass(seconds{2});
  EXPECT_EQ(run("MGET theirs a"), "1 2");
  EXPECT_TRUE(link.is_quiet());
}

TEST_F(CallingAPrimary, NamingTheSamePrimaryAgainLeavesTheLinkAlone) {
  boot();
  Wire& link = be_primary();
  EXPECT_EQ(run("REPLICAOF " + primary_port_.words()), "+OK Already connected to specified master");
  EXPECT_TRUE(link.is_quiet());
}

TEST_F(CallingAPrimary, AnotherPrimaryIsOfferedThePlaceReachedWithTheFirst) {
  const OwnPort other;
  boot();
  Wire& link = be_primary();
  feed(link, "SET a 1");
  ASSERT_EQ(run("REPLICAOF " + other.words()), "+OK");
  EXPECT_TRUE(link.ends());
  EXPECT_EQ(greet(other).next(), "PSYNC " + place(kTheirId, kTheirOffset + size_of("SET a 1") + 1));
}

TEST_F(CallingAPrimary, AFormerPrimaryThatMayGoOnKeepsItsData) {
  boot();
  lose(online_replica());
  ASSERT_EQ(run("SET a 1"), "+OK");
  const std::string own = replid();
  const std::int64_t written = offset();
  ASSERT_EQ(run("REPLICAOF " + primary_port_.words()), "+OK");
  Wire& link = greet(primary_port_);
  EXPECT_EQ(link.next(), "PSYNC " + place(own, written + 1));
  link.write("+CONTINUE " + kTheirId + "\r\n");
  EXPECT_EQ(link.next(), "REPLCONF ACK " + std::to_string(written));
  EXPECT_EQ(run("GET a"), "1");
  EXPECT_EQ(info("master_replid"), kTheirId);
  EXPECT_EQ(info("master_replid2"), own);
}

TEST_F(CallingAPrimary, ASilentStreamIsGivenUpAfterReplTimeout) {
  boot({{"repl-timeout", "1000"}});
  Wire& link = be_primary();
  leap(seconds{500});
  EXPECT_EQ(info("master_link_status"), "up");
  leap(seconds{501});
  EXPECT_TRUE(link.ends());
  EXPECT_EQ(info("master_link_status"), "down");
  EXPECT_TRUE(has_logged("MASTER timeout: no data nor PING received"));
}

TEST_F(CallingAPrimary, TheLinkIsAClientThatAnOperatorCanKill) {
  boot();
  Wire& link = be_primary();
  const std::string listed = run("CLIENT LIST TYPE master");
  EXPECT_THAT(listed, HasSubstr(" addr=127.0.0.1:" + primary_port_.text() + " "));
  EXPECT_THAT(listed, HasSubstr(" flags=M "));
  EXPECT_EQ(run("CLIENT KILL TYPE master"), ":1");
  EXPECT_TRUE(link.ends());
  EXPECT_EQ(run("CLIENT LIST TYPE master"), "");
  EXPECT_EQ(greet_again().next(), "PSYNC " + place(kTheirId, kTheirOffset + 1));
}

TEST_F(CallingAPrimary, AfterARestartItAsksForWhatFollowsItsDumpInTheDatabaseItWasIn) {
  boot();
  feed(be_primary(), "SELECT 3; SET a 1");
  const std::int64_t saved = offset();
  ASSERT_EQ(run("SAVE"), "+OK");
  boot({{"replicaof", primary_port_.words()}});
  Wire& link = greet(primary_port_);
  EXPECT_EQ(link.next(), "PSYNC " + place(kTheirId, saved + 1));
  link.write("+CONTINUE\r\n");
  feed(link, "INCR a");
  EXPECT_EQ(run("SELECT 3; GET a"), "+OK; 2");
}

}  // namespace
}  // namespace skein
