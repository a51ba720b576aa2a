// The data that a node starts with, and those that it leaves when it ends.
#include <fstream>

#include "components_fixture.h"

namespace skein {
namespace {

using Starting = ComponentsTest;
using Stopping = ComponentsTest;

TEST_F(Starting, ADumpIsLoadedAndCountsAsSaved) {
  ASSERT_TRUE(start());
  ASSERT_EQ(ask("SET a 1\nSAVE"), "+OK\r\n+OK\r\n");
  ASSERT_TRUE(start());
  EXPECT_EQ(ask("GET a"), "$1\r\n1\r\n");
  EXPECT_EQ(node_->keyspace.context().unsaved.count(), 0U);
  EXPECT_THAT(logged(), HasSubstr("keys loaded: 1, keys expired: 0."));
}

TEST_F(Starting, ADamagedDumpEndsTheStartAndStays) {
  std::ofstream(folder_ / "dump.rdb") << "REDIS0010 and no more";
  const auto started = start();
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().message(), StartsWith("Fatal error loading the DB"));
  EXPECT_EQ(read_file(folder_ / "dump.rdb"), "REDIS0010 and no more");
}

TEST_F(Starting, ADumpBecomesTheFirstBaseOfTheAppendOnlyFile) {
  ASSERT_TRUE(start());
  ASSERT_EQ(ask("SET a 1\nSAVE"), "+OK\r\n+OK\r\n");
  ASSERT_TRUE(start({{"appendonly", "yes"}}));
  Caller& writer = connect();
  writer.send("SET b 2");
  ASSERT_EQ(writer.await(), "+OK\r\n");
  std::filesystem::remove(folder_ / "dump.rdb");
  ASSERT_TRUE(start({{"appendonly", "yes"}}));
  EXPECT_EQ(ask("MGET a b"), "*2\r\n$1\r\n1\r\n$1\r\n2\r\n");
}

TEST_F(Starting, AppendfsyncThatIsSetDuringTheLoadLosesNoLaterWrite) {
  ASSERT_TRUE(start({{"appendonly", "yes"}}));
  ask("SET a 1\nSHUTDOWN");
  ASSERT_TRUE(start({{"appendonly", "yes"}}, [&] {
    ASSERT_TRUE(shuts(gate::kLoading));
    SettingsChange change(node_->config.settings());
    ASSERT_TRUE(node_->config.set("appendfsync", "always"));
    change.add(&directive("appendfsync"));
    ASSERT_FALSE(node_->settings_effects.apply_config(change));
  }));
  EXPECT_FALSE(node_->append_only.aof_status().rewrite_scheduled);
  // A snapshot that is begun now does not come to its end.
  ASSERT_EQ(ask("CONFIG SET rdb-key-save-delay 100000000"), "+OK\r\n");
  node_->append_only.on_cron(read_boot_clock());
  Caller& writer = connect();
  writer.send("SET b 2");
  ASSERT_EQ(writer.await(), "+OK\r\n");
  ASSERT_TRUE(start({{"appendonly", "yes"}}));
  EXPECT_EQ(ask("GET b"), "$1\r\n2\r\n");
}

TEST_F(Starting, DataThatTheSettingsDoNotLeadToAreNamed) {
  ASSERT_TRUE(start());
  ASSERT_EQ(ask("SET a 1\nSAVE"), "+OK\r\n+OK\r\n");
  ASSERT_TRUE(start({{"dbfilename", "other.rdb"}}));
  EXPECT_EQ(ask("DBSIZE"), ":0\r\n");
  EXPECT_THAT(logged(), HasSubstr("Starting with an empty dataset"));
}

TEST_F(Starting, FunctionLibrariesGoWithTheDataAndOutliveAFlush) {
  ASSERT_TRUE(start());
  node_->keyspace.libraries().add_texts({"#!lua name=kept\n"});
  ASSERT_EQ(ask("FLUSHALL\nSAVE"), "+OK\r\n+OK\r\n");
  ASSERT_TRUE(start());
  EXPECT_THAT(node_->keyspace.libraries().texts(), testing::ElementsAre("#!lua name=kept\n"));
}

TEST_F(Stopping, WithSavePointsTheDataAreSaved) {
  ASSERT_TRUE(start({{"save", "3600 1"}}));
  EXPECT_EQ(ask("SET a 1\nSHUTDOWN"), "+OK\r\n");
  EXPECT_TRUE(has_ended());
  ASSERT_TRUE(start());
  EXPECT_EQ(ask("GET a"), "$1\r\n1\r\n");
}

TEST_F(Stopping, NosaveLeavesNoDump) {
  ASSERT_TRUE(start({{"save", "3600 1"}}));
  ask("SET a 1\nSHUTDOWN NOSAVE");
  EXPECT_TRUE(has_ended());
  EXPECT_FALSE(std::filesystem::exists(folder_ / "dump.rdb"));
}

TEST_F(Stopping, ASaveThatFailsCallsTheEndOffAndWritersGoOn) {
  ASSERT_TRUE(start({{"save", "3600 1"}}));
  std::filesystem::create_directories(folder_ / "dump.rdb" / "in the way");
  ASSERT_EQ(ask("SET a 1"), "+OK\r\n");
  EXPECT_THAT(ask("SHUTDOWN"), HasSubstr("The final RDB snapshot could not be saved"));
  EXPECT_FALSE(has_ended());
  EXPECT_FALSE(node_->gates.holds_writers());
  EXPECT_TRUE(node_->actions->condition().shutdown_refused_ago.has_value());
  ask("SHUTDOWN FORCE");
  EXPECT_TRUE(has_ended());
}

TEST_F(Stopping, AReplicaWithoutDataIsWaitedForUntilTheEndIsAborted) {
  ASSERT_TRUE(start({{"shutdown-timeout", "1000"}}));
  ASSERT_EQ(ask("SET a 1"), "+OK\r\n");
  Caller& replica = connect();
  ASSERT_EQ(replica("REPLCONF capa eof"), "+OK\r\n");
  replica("PSYNC ? -1");
  Caller& stopper = connect();
  Caller& writer = connect();
  EXPECT_EQ(stopper("SHUTDOWN"), "");
  EXPECT_EQ(writer("SET b 2"), "");
  EXPECT_THAT(ask("INFO server"), HasSubstr("shutdown_in_milliseconds:"));
  EXPECT_EQ(ask("SHUTDOWN ABORT"), "+OK\r\n");
  EXPECT_THAT(stopper.take(), StartsWith("-ERR Errors trying to SHUTDOWN"));
  EXPECT_EQ(writer.take(), "+OK\r\n");
  EXPECT_FALSE(node_->shutdown.abort());
}

TEST_F(Stopping, NowEndsTheWaitAndNamesTheReplicaThatLacksData) {
  ASSERT_TRUE(start({{"shutdown-timeout", "1000"}}));
  ASSERT_EQ(ask("SET a 1"), "+OK\r\n");
  Caller& replica = connect();
  ASSERT_EQ(replica("REPLCONF capa eof"), "+OK\r\n");
  replica("PSYNC ? -1");
  ask("SHUTDOWN");
  ASSERT_FALSE(has_ended());
  ask("SHUTDOWN NOW");
  EXPECT_TRUE(has_ended());
  EXPECT_THAT(logged(), HasSubstr("0 of 1 replicas are in sync"));
}

}  // namespace
}  // namespace skein
