// The work of a node when its settings change, and the figures it keeps of itself.
#include "components_fixture.h"

namespace skein {
namespace {

using SettingsThatAct = ComponentsTest;
using Figures = ComponentsTest;

TEST_F(SettingsThatAct, LimitsOfEncodingsReachTheKeyspace) {
  ASSERT_TRUE(start());
  EXPECT_EQ(ask("CONFIG SET hash-max-listpack-entries 1\nHSET h a 1 b 2\nOBJECT ENCODING h"),
            "+OK\r\n:2\r\n$9\r\nhashtable\r\n");
  EXPECT_EQ(settings_changes_, 1);
}

TEST_F(SettingsThatAct, TheLogLevelActsAtOnce) {
  ASSERT_TRUE(start());
  log_.verbose("before");
  ASSERT_EQ(ask("CONFIG SET loglevel verbose"), "+OK\r\n");
  log_.verbose("after");
  EXPECT_THAT(logged(), testing::AllOf(HasSubstr("after"), Not(HasSubstr("before"))));
}

TEST_F(SettingsThatAct, ADirectoryThatIsNotThereTakesTheWholeChangeBack) {
  ASSERT_TRUE(start());
  EXPECT_THAT(ask("CONFIG SET timeout 7 dir nowhere"),
              HasSubstr("argument 'dir') - No such file or directory"));
  EXPECT_EQ(node_->config->timeout, seconds{0});
  EXPECT_EQ(std::filesystem::current_path(), folder_);
}

TEST_F(SettingsThatAct, DumpsGoToTheNewDirectory) {
  ASSERT_TRUE(start());
  std::filesystem::create_directory(folder_ / "next");
  EXPECT_EQ(ask("CONFIG SET dir next\nSAVE"), "+OK\r\n+OK\r\n");
  EXPECT_TRUE(std::filesystem::exists(folder_ / "next" / "dump.rdb"));
}

TEST_F(SettingsThatAct, AppendonlyBeginsAFileWithTheDataThereAre) {
  ASSERT_TRUE(start());
  ASSERT_EQ(ask("SET a 1\nCONFIG SET appendonly yes"), "+OK\r\n+OK\r\n");
  run_until([&] { return logged().find("rewrite finished successfully") != std::string::npos; });
  ASSERT_TRUE(start({{"appendonly", "yes"}}));
  EXPECT_EQ(ask("GET a"), "$1\r\n1\r\n");
}

TEST_F(SettingsThatAct, WithoutAPasswordClientsThatHadNoneAreLetIn) {
  ASSERT_TRUE(start({{"requirepass", "secret"}}));
  Caller& waiting = connect();
  EXPECT_THAT(waiting("PING"), StartsWith("-NOAUTH"));
  EXPECT_EQ(ask("AUTH secret\nCONFIG SET requirepass \"\""), "+OK\r\n+OK\r\n");
  EXPECT_EQ(waiting("PING"), "+PONG\r\n");
}

TEST_F(Figures, ExpiredKeysAreSweptUnlessThatIsSwitchedOffOrWritersWait) {
  ASSERT_TRUE(start());
  ASSERT_EQ(ask("SET a 1 EX 1000\nSET b 1"), "+OK\r\n+OK\r\n");
  node_->keyspace.context().now.value += 2'000'000;
  node_->expiry.set_on(false);
  EXPECT_FALSE(node_->expiry.sweep(10));
  node_->expiry.set_on(true);
  node_->gatekeeper.pause_writes(GateCause::kFailover, true);
  EXPECT_FALSE(node_->expiry.sweep(10));
  EXPECT_EQ(node_->keyspace.total_keys(), 2U);
  node_->gatekeeper.pause_writes(GateCause::kFailover, false);
  EXPECT_TRUE(node_->expiry.sweep(10));
  EXPECT_EQ(node_->keyspace.total_keys(), 1U);
}

TEST_F(Figures, FlushedKeysCountAsFreedOnceTheHelperThreadIsDone) {
  ASSERT_TRUE(start());
  ASSERT_EQ(ask("DEBUG POPULATE 100"), "+OK\r\n");
  node_->lazy_free.free_tables(node_->keyspace.flush(-1));
  EXPECT_TRUE(node_->lazy_free.frees_tables());
  EXPECT_EQ(node_->actions->info_facts().lazyfree_pending, 100U);
  run_until([&] { return !node_->lazy_free.frees_tables(); });
  EXPECT_EQ(node_->actions->info_facts().lazyfree_pending, 0U);
  EXPECT_EQ(node_->actions->info_facts().lazyfreed, 100U);
  node_->actions->reset_statistics();
  EXPECT_EQ(node_->actions->info_facts().lazyfreed, 0U);
}

TEST_F(Figures, ALargeValueLeavesForTheHelperThreadWhenItsTurnEnds) {
  ASSERT_TRUE(start({{"hash-max-listpack-entries", "0"}}));
  std::string fields = "HSET h";
  for (int i = 0; i < 200; ++i) fields += fmt::format(" field{} value", i);
  ASSERT_EQ(ask(fields + "\nDEL h"), ":200\r\n:1\r\n");
  run_until([&] { return node_->lazy_free.freed() == 1; });
  EXPECT_EQ(node_->lazy_free.bytes_pending(), 0U);
}

TEST_F(Figures, TheDoctorIsToldOfAPauseAndOfMissingReplicas) {
  ASSERT_TRUE(start({{"min-replicas-to-write", "2"}}));
  ASSERT_EQ(ask("CLIENT PAUSE 100000 WRITE"), "+OK\r\n");
  const NodeCondition condition = node_->actions->condition();
  ASSERT_TRUE(condition.pause.has_value());
  EXPECT_FALSE(condition.pause->of_all);
  EXPECT_EQ(condition.replicas_wanted, 2U);
}

TEST(ValueRulesOfSettings, AListSizeBelowZeroNamesBytesAndAboveItElements) {
  EncodingSettings settings;
  ValueRules rules;
  settings.list_max_listpack_size = -1;
  apply_value_rules(settings, rules);
  EXPECT_EQ(rules.list_bytes, 4096U);
  EXPECT_EQ(rules.list_elements, SIZE_MAX);
  settings.list_max_listpack_size = INT_MIN;
  apply_value_rules(settings, rules);
  EXPECT_EQ(rules.list_bytes, 65536U);
  settings.list_max_listpack_size = 0;
  apply_value_rules(settings, rules);
  EXPECT_EQ(rules.list_bytes, 8192U);
  EXPECT_EQ(rules.list_elements, 1U);
}

TEST(CronFrequency, DoublesWithManyClientsUpToFiveHundred) {
  Settings settings;
  settings.hz = 10;
  EXPECT_EQ(cron_frequency(settings, 1'000'000), 10);
  settings.dynamic_hz = true;
  EXPECT_EQ(cron_frequency(settings, 2009), 10);
  EXPECT_EQ(cron_frequency(settings, 2010), 20);
  EXPECT_EQ(cron_frequency(settings, 1'000'000), 500);
}

}  // namespace
}  // namespace skein
