#include <skein/replication/startup_choice.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

StartupSource source_with_aof(AofState aof, bool has_rdb, bool rdb_is_later) {
  return choose_startup_source(
      {.appendonly = true, .aof = aof, .has_rdb = has_rdb, .rdb_is_later = rdb_is_later});
}

TEST(StartupChoice, WithoutAnAofInUseOnlyTheRdbFileCounts) {
  EXPECT_EQ(choose_startup_source({.aof = AofState::kCurrent}), StartupSource::kNothing);
  EXPECT_EQ(choose_startup_source({.aof = AofState::kCurrent, .has_rdb = true}), StartupSource::kRdb);
  EXPECT_EQ(source_with_aof(AofState::kMissing, true, false), StartupSource::kRdb);
}

TEST(StartupChoice, OnlyALaterRdbFileBeatsAnAof) {
  EXPECT_EQ(source_with_aof(AofState::kCurrent, true, false), StartupSource::kAof);
  EXPECT_EQ(source_with_aof(AofState::kAbandoned, true, true), StartupSource::kRdb);
  EXPECT_EQ(source_with_aof(AofState::kAbandoned, true, false), StartupSource::kAof);
  EXPECT_EQ(source_with_aof(AofState::kAbandoned, false, true), StartupSource::kAof);
}

TEST(StartupChoice, AReplacedAofIsNeverLoaded) {
  EXPECT_EQ(source_with_aof(AofState::kReplaced, true, true), StartupSource::kRdb);
  EXPECT_EQ(source_with_aof(AofState::kReplaced, true, false), StartupSource::kNothing);
}

TEST(StartupChoice, DataThatDiffersFromItsFileCannotResume) {
  LoadedFile file{.position = PositionUse::kResume, .as_replica = true, .has_unsent_expiry = true};
  EXPECT_EQ(decide_position_use(file), PositionUse::kResume);
  file.as_replica = false;
  EXPECT_EQ(decide_position_use(file), PositionUse::kRank);
  file.is_whole = false;
  EXPECT_EQ(decide_position_use(file), PositionUse::kNone);
}

}  // namespace
}  // namespace skein
