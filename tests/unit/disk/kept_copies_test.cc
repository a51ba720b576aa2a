#include <skein/disk/kept_copies.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <skein/disk/dump_origins.h>
#include <skein/disk/dump_target.h>

namespace skein {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr UnixMillis kNow{1'798'020'900'000};  // 23 December 2026, 10:15:00

std::vector<std::string> superfluous(std::vector<KeptCopy> copies) {
  std::vector<std::string> names;
  for (const KeptCopy& copy : choose_copies_to_delete(std::move(copies))) names.push_back(copy.name);
  return names;
}

TEST(KeptCopies, NamesTellTheTime) {
  EXPECT_EQ(name_of_copy("dump.rdb", kNow), "dump.rdb.kept-20261223-101500");
}

TEST(KeptCopies, NamesAreKnownAgain) {
  EXPECT_EQ(copy_of("dump.rdb.kept-20261223-101500", "dump.rdb"), "dump.rdb.kept-20261223-101500");
  EXPECT_EQ(copy_of("a.aof.kept-20261223-101500.12.incr.aof", "a.aof"), "a.aof.kept-20261223-101500");
  EXPECT_EQ(copy_of("a.aof.kept-20261223-101500.manifest", "a.aof"), "a.aof.kept-20261223-101500");
  for (const char* other : {"dump.rdb", "dump.rdb.kept-", "dump.rdb.kept-20261223",
                            "dump.rdb.kept-20261223-1015xx", "dump.rdb.kept-20261223-101500.mine",
                            "dump.rdb.kept-20261223-101500x", "other.rdb.kept-20261223-101500"}) {
    EXPECT_EQ(copy_of(other, "dump.rdb"), "") << other;
  }
}

TEST(KeptCopies, TheNewestAndTheFullestBeforeItStay) {
  EXPECT_THAT(superfluous({}), IsEmpty());
  EXPECT_THAT(superfluous({{"1", 5}, {"2", 1}}), IsEmpty());
  EXPECT_THAT(superfluous({{"1", 5}, {"2", 1}, {"3", 2}}), ElementsAre("2"));
  EXPECT_THAT(superfluous({{"1", 1}, {"2", 5}, {"3", 9}}), ElementsAre("1"));
  EXPECT_THAT(superfluous({{"1", 1}, {"2", 3}, {"3", 2}, {"4", 1}}), ElementsAre("1", "3"));
}

class KeptFiles : public testing::Test {
 protected:
  KeptFiles() {
    std::string pattern = fs::temp_directory_path() / "skein-kept-XXXXXX";
    folder_ = ::mkdtemp(pattern.data());
  }
  ~KeptFiles() override { fs::remove_all(folder_); }

  void put(const std::string& text) const { std::ofstream(dump_path()) << text; }
  void replace(const std::string& text) const {
    std::ofstream(folder_ / "temp") << text;
    fs::rename(folder_ / "temp", dump_path());
  }
  [[nodiscard]] std::string dump_path() const { return folder_ / "dump.rdb"; }
  [[nodiscard]] std::vector<std::string> contents() const {
    std::vector<std::string> all;
    for (const KeptCopy& copy : find_copies(dump_path())) {
      std::ifstream file(folder_ / copy.name);
      all.emplace_back(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
    }
    return all;
  }

  fs::path folder_;
};

TEST_F(KeptFiles, ACopyStaysWhenTheFileIsReplaced) {
  put("old");
  const auto kept = keep_copy(dump_path(), kNow);
  ASSERT_TRUE(kept) << kept.error().message();
  EXPECT_EQ(**kept, dump_path() + ".kept-20261223-101500");
  EXPECT_TRUE(fs::exists(dump_path())) << "a process that is killed here has lost nothing";
  replace("new");
  EXPECT_THAT(contents(), ElementsAre("old"));
}

TEST_F(KeptFiles, ThoseOfOneSecondHaveNamesOfTheirOwnAndTwoStay) {
  for (const char* text : {"fullest", "1", "22", "3"}) {
    replace(text);
    ASSERT_TRUE(keep_copy(dump_path(), kNow));
  }
  EXPECT_THAT(contents(), ElementsAre("fullest", "3"));
}

TEST_F(KeptFiles, TheLastOneStaysAlsoWhereTheClockWasSetBackByDays) {
  for (const char* text : {"fullest", "22"}) {
    replace(text);
    ASSERT_TRUE(keep_copy(dump_path(), kNow + std::chrono::hours{72}));
  }
  replace("3");
  ASSERT_TRUE(keep_copy(dump_path(), kNow));
  EXPECT_THAT(contents(), ElementsAre("fullest", "3"));
}

TEST_F(KeptFiles, ACopyDisplacesOnlyItsOwnKind) {
  const auto keep = [&](CopyKind kind, std::initializer_list<const char*> texts) {
    for (const char* text : texts) {
      replace(text);
      ASSERT_TRUE(keep_copy(dump_path(), kNow, kind));
    }
  };
  keep(CopyKind::kPlacedFile, {"a", "b", "c"});
  keep(CopyKind::kLastCopy, {"largest", "older", "newest"});
  keep(CopyKind::kTail, {"a very large tail", "the last tail"});
  EXPECT_THAT(contents(), ElementsAre("a", "b", "c", "largest", "newest", "the last tail"));
}

TEST_F(KeptFiles, AFileIsPlacedOnlyIfItDiffersFromTheRecord) {
  DumpOrigins origins;
  put("first");
  EXPECT_EQ(origins.origin_of(dump_path()), DumpOrigin::kUnknown);
  origins.record(dump_path(), DumpOrigin::kFullSync);
  EXPECT_EQ(origins.origin_of(dump_path()), DumpOrigin::kFullSync);
  EXPECT_EQ(DumpOrigins().origin_of(dump_path()), DumpOrigin::kUnknown);
  replace("other");
  EXPECT_EQ(origins.origin_of(dump_path()), DumpOrigin::kPlaced);
  // An older release leaves only this marker, and so does a crash before the record is written.
  DumpTarget(dump_path()).mark_as_own(dump_path());
  EXPECT_EQ(origins.origin_of(dump_path()) == DumpOrigin::kUnknown,
            DumpTarget(dump_path()).is_marked(dump_path()));
}

TEST_F(KeptFiles, OnlyTheLatestFileUnderANameIsOwn) {
  DumpOrigins origins;
  EXPECT_FALSE(origins.is_foreign(dump_path()));
  for (const char* const text : {"older", "newer"}) {
    replace(text);
    origins.record(dump_path(), DumpOrigin::kOwn);
    EXPECT_EQ(origins.origin_of(dump_path()), DumpOrigin::kOwn);
  }
  ASSERT_TRUE(origins.make_room(dump_path()));
  EXPECT_THAT(contents(), ElementsAre());
  replace("older");
  ASSERT_TRUE(origins.make_room(dump_path()));
  EXPECT_THAT(contents(), ElementsAre("older"));
}

TEST_F(KeptFiles, AWeekOfHourlyNamesStaysOwn) {
  DumpOrigins origins;
  const auto name = [&](int hour) { return dump_path() + std::to_string(hour); };
  for (int hour = 0; hour < 7 * 24; ++hour) {
    std::ofstream(name(hour)) << hour;
    origins.record(name(hour), DumpOrigin::kOwn);
  }
  for (int hour = 0; hour < 7 * 24; ++hour) EXPECT_EQ(origins.origin_of(name(hour)), DumpOrigin::kOwn);
}

TEST_F(KeptFiles, TheNextProcessKnowsAnOutdatedFileButNotItsCopy) {
  put("synced");
  DumpTarget(dump_path()).mark_as_own(dump_path());
  DumpOrigins origins;
  origins.record(dump_path(), DumpOrigin::kFullSync);
  origins.record_outdated_sync(dump_path());
  EXPECT_EQ(DumpOrigins().origin_of(dump_path()), DumpOrigin::kOutdatedSync);
  const bool has_attributes = DumpTarget(dump_path()).is_marked(dump_path());
  replace("synced");
  EXPECT_EQ(DumpOrigins().origin_of(dump_path()) == DumpOrigin::kUnknown, has_attributes);
}

TEST_F(KeptFiles, ABackupThatReplacedASyncFileDoesNotBecomeOutdated) {
  put("synced");
  DumpOrigins origins;
  origins.record(dump_path(), DumpOrigin::kFullSync);
  replace("a backup");
  origins.record_outdated_sync(dump_path());
  EXPECT_EQ(origins.origin_of(dump_path()), DumpOrigin::kPlaced);
}

TEST_F(KeptFiles, OneFileIsKeptOnce) {
  put("old");
  const auto kept = keep_copy(dump_path(), kNow);
  EXPECT_EQ(*keep_copy(dump_path(), kNow + milliseconds{5000}), *kept);
  EXPECT_THAT(contents(), ElementsAre("old"));
}

TEST_F(KeptFiles, WhereNothingWouldBeLostNothingIsKept) {
  EXPECT_EQ(*keep_copy(dump_path(), kNow), std::nullopt);
  put("");
  EXPECT_EQ(*keep_copy(dump_path(), kNow), std::nullopt);
  fs::remove(dump_path());
  std::ofstream(folder_ / "elsewhere") << "text";
  fs::create_symlink("elsewhere", dump_path());
  EXPECT_EQ(*keep_copy(dump_path(), kNow), std::nullopt);
}

}  // namespace
}  // namespace skein
