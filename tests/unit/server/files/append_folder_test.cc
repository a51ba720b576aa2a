// The append-only folder without a node: what counts as its data, its lock, and copies kept in it.
#include "append_only/aof_directory.h"

#include <cstdint>
#include <string>
#include <vector>

#include <skein/server/process/process.h>

#include "append_only/lock_record.h"
#include "files/test_folder.h"

namespace skein::test_files {
namespace {

class AppendFolders : public InFolder {
 protected:
  static constexpr UnixMillis kNoon{1'767'268'800'000};  // 2026-01-01 12:00:00 UTC

  AppendFolders() {
    settings_.dir = folder_;
    settings_.appenddirname = "aof";
    settings_.appendfilename = "x";
  }

  [[nodiscard]] AofDirectory folder() const { return AofDirectory(settings_); }
  // The names of the files to be loaded, "nothing", or the error with relative paths.
  [[nodiscard]] std::string found() const {
    const auto manifest = folder().read();
    if (!manifest) return relative(manifest.error().message());
    if (!*manifest) return "nothing";
    std::string names = (*manifest)->base() ? (*manifest)->base()->name : "no base";
    for (const auto& file : (*manifest)->increments()) names += " " + file.name;
    return names;
  }
  [[nodiscard]] std::string relative(std::string text) const {
    const std::string prefix = folder_ / "";
    while (holds(text, prefix)) text = replaced(text, prefix, "");
    return text;
  }
  append_only::Manifest make_files() const {
    append_only::Manifest manifest = folder().empty_manifest();
    put(folder().path_of(manifest.replace_base(true, 0)), "base");
    put(folder().path_of(manifest.add_incr_file()), "first");
    put(folder().path_of(manifest.add_incr_file()), "second");
    EXPECT_TRUE(folder().write(manifest));
    return manifest;
  }

  Settings settings_;
};

TEST_F(AppendFolders, WhereThereNeverWasOneNothingIsFoundAndNothingMade) {
  EXPECT_EQ(found(), "nothing");
  EXPECT_EQ(names_in("."), "");
}

TEST_F(AppendFolders, AManifestIsReadAsItWasWrittenAndNamesThisStartOfTheMachine) {
  make_files();
  EXPECT_EQ(found(), "x.1.base.rdb x.1.incr.aof x.2.incr.aof");
  EXPECT_EQ(folder().read().value()->boot(), boot_id());
  EXPECT_EQ(names_in("aof", "temp"), "");
}

TEST_F(AppendFolders, AFileThatTheManifestNamesMustBeThere) {
  for (const std::string name : {"x.1.base.rdb", "x.1.incr.aof", "x.2.incr.aof"}) {
    make_files();
    fs::remove("aof/" + name);
    EXPECT_EQ(found(), "aof/" + name +
                           " cannot be read: No such file or directory. aof/x.manifest lists this file. " +
                           "Restore it to avoid losing data");
  }
}

TEST_F(AppendFolders, ADamagedManifestIsNamedWithItsLine) {
  put("aof/x.manifest", "file x.1.base.rdb seq 1 type b\nfile x.1.incr");
  EXPECT_EQ(found(), "aof/x.manifest: line 2: the final newline is missing, so the manifest is truncated");
}

TEST_F(AppendFolders, FilesWithoutTheirManifestAreNotTakenForNoData) {
  put("aof/x.1.incr.aof", "data");
  EXPECT_TRUE(holds(found(), "aof/x.1.incr.aof, but its manifest aof/x.manifest is missing"));
}

TEST_F(AppendFolders, FilesBesideAManifestThatNamesNothingWereNeverFinished) {
  ASSERT_TRUE(folder().write(folder().empty_manifest()));
  put("aof/x.1.incr.aof", "data");
  EXPECT_EQ(found(), "nothing");
}

TEST_F(AppendFolders, KeptCopiesAndOtherServersFilesNeedNoManifestOfOurs) {
  put("aof/x.kept-20260101-120000.1.incr.aof", "data");
  put("aof/xy.1.incr.aof", "data");
  EXPECT_EQ(found(), "nothing");
}

TEST_F(AppendFolders, ASingleFileOfBeforeRedisSevenIsMovedInAsTheBase) {
  put("x", "old data");
  EXPECT_EQ(found(), "x");
  EXPECT_EQ(names_in("."), "aof");
  EXPECT_EQ(names_in("aof"), "x x.manifest");
  EXPECT_EQ(read_file("aof/x"), "old data");
}

TEST_F(AppendFolders, AMoveThatWasKilledAtAnyStepIsFinished) {
  for (const std::string left : {"linked", "linked and named", "named", "moved"}) {
    fs::remove_all("aof");
    fs::create_directory("aof");
    put(left == "moved" ? "aof/x" : "x", "old data");
    if (left.starts_with("linked")) fs::create_hard_link("x", "aof/x");
    if (left.ends_with("named")) put("aof/x.manifest", "file x seq 1 type b\n");
    EXPECT_EQ(found(), "x") << left;
    EXPECT_EQ(names_in("."), "aof") << left;
    EXPECT_EQ(read_file("aof/x"), "old data") << left;
  }
}

TEST_F(AppendFolders, OfTwoSingleFilesNeitherIsChosen) {
  put("x", "one");
  put("aof/x", "other");
  EXPECT_EQ(found(), "x and aof/x both exist without a manifest. Move the outdated AOF away");
  EXPECT_EQ(read_file("x") + " " + read_file("aof/x"), "one other");
}

TEST_F(AppendFolders, ASingleFileBesideAFolderWithDataIsLeftAlone) {
  make_files();
  put("x", "a backup");
  EXPECT_EQ(found(), "x.1.base.rdb x.1.incr.aof x.2.incr.aof");
  EXPECT_EQ(read_file("x"), "a backup");
}

TEST_F(AppendFolders, AManifestThatCannotBeWrittenLeavesTheOldOne) {
  append_only::Manifest manifest = make_files();
  manifest.add_incr_file();
  obstruct("aof/temp-x.manifest");
  EXPECT_FALSE(folder().write(manifest));
  EXPECT_EQ(found(), "x.1.base.rdb x.1.incr.aof x.2.incr.aof");
}

TEST_F(AppendFolders, TheLockKeepsASecondServerOutAndNamesItsHolder) {
  {
    auto lock = folder().lock();
    ASSERT_TRUE(lock);
    ASSERT_TRUE(lock->write(encode_lock_file(std::nullopt, "far", 12), false));
    EXPECT_TRUE(holds(relative(failure_of(folder().lock())),
                      "aof/.x.lock: another server has locked this AOF (process 12 on host far)."));
  }
  EXPECT_TRUE(folder().lock());
}

TEST_F(AppendFolders, ServersWithNamesOfTheirOwnShareAFolder) {
  const auto first = folder().lock();
  ASSERT_TRUE(first);
  settings_.appendfilename = "y";
  EXPECT_TRUE(folder().lock());
}

TEST_F(AppendFolders, TheFingerprintChangesWhenAnyFileGrows) {
  const append_only::Manifest manifest = make_files();
  for (const char* file : {"aof/x.1.base.rdb", "aof/x.1.incr.aof", "aof/x.2.incr.aof"}) {
    const std::uint64_t before = folder().fingerprint(manifest);
    ASSERT_EQ(folder().fingerprint(manifest), before);
    append(file, "+");
    EXPECT_NE(folder().fingerprint(manifest), before) << file;
  }
}

TEST_F(AppendFolders, AKeptCopyOutlivesItsFilesAndIsFoundByItsName) {
  const append_only::Manifest manifest = make_files();
  EXPECT_FALSE(folder().is_kept(manifest));
  const auto copy = folder().keep(manifest, kNoon);
  ASSERT_TRUE(copy);
  EXPECT_EQ(relative(*copy), "aof/x.kept-20260101-120000");
  EXPECT_TRUE(folder().is_kept(manifest));
  EXPECT_EQ(folder().kept(), std::vector{*copy});

  folder().remove(manifest.increments());
  settings_.appendfilename = "x.kept-20260101-120000";
  EXPECT_EQ(found(),
            "x.kept-20260101-120000.1.base.rdb x.kept-20260101-120000.1.incr.aof "
            "x.kept-20260101-120000.2.incr.aof");
  EXPECT_EQ(read_file(*copy + ".2.incr.aof"), "second");
}

TEST_F(AppendFolders, ABaseThatIsTheDumpTooIsNoKeptCopy) {
  const append_only::Manifest manifest = make_files();
  fs::create_hard_link("aof/x.1.base.rdb", "dump.rdb");
  EXPECT_FALSE(folder().is_kept(manifest));
}

TEST_F(AppendFolders, ACopyThatCannotBeCompletedLeavesNoPart) {
  const append_only::Manifest manifest = make_files();
  fs::remove("aof/x.2.incr.aof");
  EXPECT_FALSE(folder().keep(manifest, kNoon));
  EXPECT_EQ(names_in("aof", "x.kept"), "");
}

TEST_F(AppendFolders, TwoCopiesStayHoweverManyAreMade) {
  const append_only::Manifest manifest = make_files();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(folder().keep(manifest, UnixMillis{kNoon.value + 1000 * i}));
  ASSERT_EQ(folder().kept().size(), 2U);
  EXPECT_EQ(relative(folder().kept().back()), "aof/x.kept-20260101-120002");
}

}  // namespace
}  // namespace skein::test_files
