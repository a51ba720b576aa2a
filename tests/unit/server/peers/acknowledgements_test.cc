// What a primary makes of its replicas' acknowledgements: WAIT, WAITAOF, min-replicas-to-write, held replies.
#include <string>

#include <fmt/format.h>

#include "peers/cluster_fixture.h"

namespace skein {
namespace {

class Acknowledgements : public WiredTest {
 protected:
  // A client that has written and now waits. `written_` is the end of its write.
  Wire& write_and(std::string_view wait) {
    Wire& writer = client();
    EXPECT_EQ(writer.call("SET a 1"), "+OK");
    written_ = offset();
    writer.send(wait);
    EXPECT_TRUE(writer.is_quiet()) << wait;
    return writer;
  }
  std::int64_t acknowledged() { return node_->replication.replication_facts().replicas.at(0).offset.value; }

  std::int64_t written_ = 0;
};

TEST_F(Acknowledgements, AReplicaIsShownAtTheAddressItAnnounces) {
  boot();
  Wire& replica = introduce_replica("7005");
  ASSERT_EQ(replica.call("REPLCONF ip-address replica.invalid"), "+OK");
  replica.call("PSYNC ? -1");
  read_snapshot(replica);
  acknowledge(replica, 0);
  EXPECT_THAT(info("slave0"), StartsWith("ip=replica.invalid,port=7005,state=online,offset=0,lag="));
}

TEST_F(Acknowledgements, AnOffsetNeverGoesBackOrBeyondWhatWasWritten) {
  boot();
  Wire& replica = online_replica();
  ASSERT_EQ(run("SET a 1"), "+OK");
  acknowledge(replica, 23);
  EXPECT_EQ(acknowledged(), 23);
  acknowledge(replica, 5);
  EXPECT_EQ(acknowledged(), 23);
  acknowledge(replica, offset() + 1);
  EXPECT_EQ(acknowledged(), 23);
}

TEST_F(Acknowledgements, WaitAsksTheReplicasAndEndsWithTheLastByteOfTheWrite) {
  boot();
  Wire& replica = online_replica();
  Wire& writer = write_and("WAIT 1 0");
  EXPECT_EQ(replica.next(3), "SELECT 0; SET a 1; REPLCONF GETACK *");
  acknowledge(replica, written_ - 1);
  EXPECT_TRUE(writer.is_quiet());
  acknowledge(replica, written_);
  EXPECT_EQ(writer.next(), ":1");
}

TEST_F(Acknowledgements, WaitCountsEachReplicaOnce) {
  boot();
  Wire& first = online_replica("7001");
  Wire& second = online_replica("7002");
  Wire& writer = write_and("WAIT 2 0");
  acknowledge(first, written_);
  acknowledge(first, offset());
  EXPECT_TRUE(writer.is_quiet());
  acknowledge(second, written_);
  EXPECT_EQ(writer.next(), ":2");
}

TEST_F(Acknowledgements, WaitIsAboutTheCallersOwnWrites) {
  boot();
  Wire& replica = online_replica();
  ASSERT_EQ(run("SET mine 1"), "+OK");
  acknowledge(replica, offset());
  write_and("WAIT 1 0");
  EXPECT_EQ(run("WAIT 1 0"), ":1");
}

TEST_F(Acknowledgements, WaitTellsHowManyHaveItWhenItsTimeIsOver) {
  boot();
  Wire& first = online_replica("7001");
  online_replica("7002");
  ASSERT_EQ(run("SET a 1"), "+OK");
  acknowledge(first, offset());
  EXPECT_EQ(run("WAIT 2 5"), ":1");
}

TEST_F(Acknowledgements, AReplicaWithoutItsDataSetCountsForNothing) {
  boot({{"repl-diskless-sync", "no"}, {"rdb-key-save-delay", "100000000"}});
  ASSERT_EQ(run("DEBUG POPULATE 10"), "+OK");
  Wire& replica = ask_to_sync();
  replica.line();
  Wire& writer = write_and("WAIT 1 0");
  acknowledge(replica, written_);
  EXPECT_TRUE(writer.is_quiet());
  EXPECT_EQ(acknowledged(), 0);
}

TEST_F(Acknowledgements, ClientsThatWaitAreLetGoWhenTheNodeBecomesAReplica) {
  boot();
  online_replica();
  Wire& writer = write_and("WAIT 1 0");
  Wire& reader = waiting_client("BLPOP list 0");
  ASSERT_EQ(run("REPLICAOF " + primary_port_.words()), "+OK");
  for (Wire* waiter : {&writer, &reader}) {
    EXPECT_EQ(code_of(waiter->next()), "-UNBLOCKED");
    EXPECT_TRUE(waiter->ends());
  }
}

TEST_F(Acknowledgements, WaitaofEndsWhenAReplicasFileHasTheWrite) {
  boot();
  Wire& replica = online_replica();
  Wire& writer = write_and("WAITAOF 0 1 0");
  replica.send(fmt::format("REPLCONF ACK {} FACK {}", written_, written_ - 1));
  EXPECT_TRUE(writer.is_quiet());
  replica.send(fmt::format("REPLCONF ACK {} FACK {}", written_, written_));
  EXPECT_EQ(writer.next(), ":0 :1");
}

TEST_F(Acknowledgements, AFileCannotHaveMoreThanItsReplica) {
  boot();
  Wire& replica = online_replica();
  Wire& writer = write_and("WAITAOF 0 1 0");
  replica.send(fmt::format("REPLCONF ACK 0 FACK {}", written_));
  EXPECT_TRUE(writer.is_quiet());
}

TEST_F(Acknowledgements, WritesAreTakenFromTheAcknowledgementOfTheSnapshotUntilTheReplicaIsLost) {
  boot({{"min-replicas-to-write", "1"}, {"min-replicas-max-lag", "1000"}});
  Wire& replica = copying_replica();
  EXPECT_EQ(code_of(run("SET a 1")), "-NOREPLICAS");
  acknowledge(replica, 0);
  EXPECT_EQ(run("SET a 1"), "+OK");
  EXPECT_EQ(info("min_slaves_good_slaves"), "1");
  lose(replica);
  EXPECT_EQ(code_of(run("SET a 2")), "-NOREPLICAS");
  EXPECT_EQ(run("GET a"), "1");
}

TEST_F(Acknowledgements, AReplicaIsGoodUpToTheLastSecondOfTheLagThatIsAllowed) {
  boot({{"min-replicas-to-write", "1"}, {"min-replicas-max-lag", "10"}});
  Wire& replica = online_replica();
  acknowledge(replica, 0);
  MonoTime heard{};
  for (const Session* session : node_->sessions.all()) {
    if (session->is_replica()) heard = session->replica->acknowledged_at;
  }
  EXPECT_TRUE(node_->replication.has_enough_replicas({heard + milliseconds{10'999}, {}}));
  EXPECT_FALSE(node_->replication.has_enough_replicas({heard + seconds{11}, {}}));
}

TEST_F(Acknowledgements, ALagOfZeroSwitchesTheNeedForReplicasOff) {
  boot({{"min-replicas-to-write", "1"}, {"min-replicas-max-lag", "0"}});
  EXPECT_EQ(run("SET a 1"), "+OK");
}

// The sender of a key removes its copy when it hears that the key has arrived.
class ArrivingKeys : public MemberTest {
 protected:
  void SetUp() override {
    boot_with_all_slots();
    ASSERT_EQ(run("SET model 1"), "+OK");
    restore_ = "RESTORE-ASKING a 0 " + run("DUMP model") + " REPLACE";
  }

  std::string restore_;
};

TEST_F(ArrivingKeys, AreConfirmedAtOnceWithoutAReplica) {
  Wire& sender = client();
  sender.send(restore_);
  EXPECT_FALSE(sender.is_quiet());
  EXPECT_EQ(sender.next(), "+OK");
}

TEST_F(ArrivingKeys, ASilentReplicaDelaysTheirConfirmationOnceAndNotAgain) {
  Wire& replica = online_replica();
  Wire& sender = client();
  const MonoTime before = read_boot_clock();
  EXPECT_EQ(sender.call(restore_), "+OK");
  EXPECT_GE(read_boot_clock() - before, milliseconds{500});
  replica.next(2);
  EXPECT_EQ(replica.next(), "REPLCONF GETACK *");
  sender.send(restore_);
  EXPECT_FALSE(sender.is_quiet());
}

TEST_F(ArrivingKeys, AreConfirmedAsSoonAsAReplicaHasThem) {
  Wire& replica = online_replica();
  Wire& sender = client();
  sender.send(restore_);
  replica.next(3);
  acknowledge(replica, offset());
  EXPECT_FALSE(sender.is_quiet());
  EXPECT_EQ(sender.next(), "+OK");
}

}  // namespace
}  // namespace skein
