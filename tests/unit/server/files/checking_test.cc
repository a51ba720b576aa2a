// skein-check-aof and skein-check-rdb: what they print, their exit codes, and what they leave of a file.
#include <skein/tools/check/checking.h>

#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "check/aof_repair.h"
#include "files/sealed_text.h"
#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class CheckingFiles : public DrivenNode {
 protected:
  // The exit code of this command line; -1: it names no check. `typed` is on its standard input.
  int check(const std::string& line, const std::string& typed = "") {
    std::vector<std::string> words;
    std::istringstream all(line);
    for (std::string word; all >> word;) words.push_back(word);
    std::istringstream input(typed);
    std::streambuf* const terminal = std::cin.rdbuf(input.rdbuf());
    testing::internal::CaptureStdout();
    testing::internal::CaptureStderr();
    const int code = run_check(words).value_or(-1);
    printed_ = testing::internal::GetCapturedStdout() + testing::internal::GetCapturedStderr();
    std::cin.rdbuf(terminal);
    return code;
  }
  int fix(const std::string& path) { return check("skein-check-aof --fix " + path, "y\n"); }
  [[nodiscard]] testing::AssertionResult has_printed(const std::string& part) const {
    return holds(printed_, part);
  }
  static void put_folder(const std::string& first, const std::string& second) {
    put("aof/1.aof", first);
    put("aof/2.aof", second);
    put("aof/m", "file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n");
  }

  const std::string first_ = as_arrays("SET a 1");
  const std::string timed_ = "#TS:100\r\n" + first_ + "#TS:200\r\n" + as_arrays("FLUSHALL");
  std::string printed_;
};

TEST_F(CheckingFiles, TheProgramsNameSaysWhichCheckItIs) {
  EXPECT_EQ(check("/opt/my-check-aof/skein-server x"), -1);
  EXPECT_EQ(check("/usr/bin/redis-check-rdb"), 1);
  EXPECT_EQ(printed_, "Usage: redis-check-rdb <rdb-file-name>\n");
  EXPECT_EQ(check("skein-check-rdb --version"), 0);
  EXPECT_TRUE(has_printed("skein-check-rdb 7."));
}

TEST_F(CheckingFiles, WordsThatAreNoWishChangeNothing) {
  put("x.aof", timed_);
  for (const std::string words : {"", "--fox x.aof", "x.aof --fix", "--truncate-to-timestamp noon x.aof"}) {
    EXPECT_EQ(check("skein-check-aof " + words, "y\n"), 1) << words;
    EXPECT_TRUE(has_printed("Usage: skein-check-aof [--fix|")) << words;
  }
  EXPECT_EQ(read_file("x.aof"), timed_);
}

TEST_F(CheckingFiles, WhatIsNoFileIsRefused) {
  EXPECT_EQ(check("skein-check-aof none"), 1);
  EXPECT_EQ(printed_, "Cannot open file none: No such file or directory\n");
  EXPECT_EQ(check("skein-check-aof ."), 1);
  EXPECT_TRUE(has_printed("not a regular file"));
  EXPECT_EQ(check("skein-check-rdb none"), 1);
}

TEST_F(CheckingFiles, ASoundFileIsValidInTheWordsThatScriptsKnow) {
  put("x.aof", first_);
  EXPECT_EQ(check("skein-check-aof x.aof"), 0);
  EXPECT_EQ(printed_,
            "Start checking Old-Style AOF\n"
            "AOF analyzed: filename=x.aof, size=27, ok_up_to=27, ok_up_to_line=8, diff=0\n"
            "AOF x.aof is valid\n");
}

TEST_F(CheckingFiles, ACutFileIsOnlyChangedWithFixAndAYes) {
  put("x.aof", first_ + "*3\r\n");
  EXPECT_EQ(check("skein-check-aof x.aof", "y\n"), 1);
  EXPECT_TRUE(
      has_printed("size=31, ok_up_to=27, ok_up_to_line=8, diff=4\nAOF x.aof is not valid. Use the --fix"));
  for (const char* typed : {"n\n", "\n", ""})
    EXPECT_EQ(check("skein-check-aof --fix x.aof", typed), 1) << typed;
  EXPECT_EQ(names_in("."), "x.aof");
  EXPECT_EQ(read_file("x.aof"), first_ + "*3\r\n");
  EXPECT_EQ(fix("x.aof"), 0);
  EXPECT_TRUE(has_printed("from 31 bytes, with 4 bytes, to 27 bytes"));
  EXPECT_EQ(read_file("x.aof"), first_);
  EXPECT_EQ(read_file("x.aof.before-fix"), first_ + "*3\r\n");
}

TEST_F(CheckingFiles, ATransactionWithoutItsEndGoesAsAWhole) {
  put("x.aof", first_ + as_arrays("MULTI\nSET b 2"));
  EXPECT_EQ(fix("x.aof"), 0);
  EXPECT_TRUE(has_printed("Reached EOF before reading EXEC for MULTI"));
  EXPECT_EQ(read_file("x.aof"), first_);
}

TEST_F(CheckingFiles, OneWhoseExecWasEditedOutIsLeftToThePerson) {
  const std::string edited =
      replaced(SealedText().block("MULTI\nSET a 1\nEXEC\nSET b 2").bytes(), as_arrays("EXEC"), "");
  put("x.aof", edited);
  EXPECT_EQ(fix("x.aof"), 1);
  EXPECT_TRUE(has_printed("has no EXEC. Add the EXEC or remove the MULTI."));
  EXPECT_EQ(read_file("x.aof"), edited);
}

TEST_F(CheckingFiles, AnEditedFileIsValidAndSaidToBeEdited) {
  put("x.aof", replaced(SealedText().block("SET a 1\nFLUSHALL").bytes(), as_arrays("FLUSHALL"), ""));
  EXPECT_EQ(check("skein-check-aof x.aof"), 0);
  EXPECT_TRUE(has_printed("x.aof was edited: it can be loaded"));
}

TEST_F(CheckingFiles, AFixForAChangedByteKeepsEveryCommandAndTheServerStarts) {
  ASSERT_TRUE(start({{"appendonly", "yes"}, {"appendfsync", "always"}}));
  ASSERT_EQ(say("SET a good"), kOk);
  ASSERT_EQ(say("SET b 2"), kOk);
  ASSERT_TRUE(shut_down());
  EXPECT_EQ(check(std::string("skein-check-aof ") + kManifest), 0);
  EXPECT_TRUE(has_printed("Start to check BASE AOF (RDB format)."));
  EXPECT_TRUE(has_printed("All AOF files and manifest are valid"));
  put(kFirstIncrement, replaced(read_file(kFirstIncrement), "good", "gold"));
  ASSERT_FALSE(start_appending());
  EXPECT_EQ(check(std::string("skein-check-aof ") + kManifest), 1);
  EXPECT_EQ(fix(kManifest), 0);
  ASSERT_EQ(failure_of(start_appending()), "");
  EXPECT_EQ(values("a b"), "gold 2");
}

TEST_F(CheckingFiles, BehindASnapshotOffsetsCountFromTheFilesBeginning) {
  const std::string dump = dump_of("SET a 1");
  put("x.aof", dump + first_ + "\r\n" + first_ + "*3");
  EXPECT_EQ(fix("x.aof"), 0);
  EXPECT_TRUE(has_printed("RDB preamble is OK"));
  EXPECT_EQ(read_file("x.aof"), dump + first_ + first_);
}

TEST_F(CheckingFiles, ADamagedSnapshotInFrontCannotBeFixed) {
  put("x.aof", replaced(dump_of("SET a good"), "good", "gold") + first_);
  EXPECT_EQ(fix("x.aof"), 1);
  EXPECT_TRUE(has_printed("RDB preamble of AOF file is not sane, aborting."));
}

TEST_F(CheckingFiles, OfAFolderOnlyTheLastFileIsCut) {
  put_folder(first_ + "*3", first_);
  EXPECT_EQ(fix("aof/m"), 1);
  EXPECT_TRUE(has_printed("Failed to truncate AOF 1.aof because it is not the last file."));
  EXPECT_EQ(read_file("aof/1.aof"), first_ + "*3");
  put_folder(first_, first_ + "*3");
  EXPECT_EQ(fix("aof/m"), 0);
  EXPECT_EQ(read_file("aof/2.aof"), first_);
}

TEST_F(CheckingFiles, AnEmptyFileOfAFolderIsFineAndAMissingOneIsNot) {
  put_folder(first_, "");
  EXPECT_EQ(check("skein-check-aof aof/m"), 0);
  EXPECT_TRUE(has_printed("INCR AOF 2.aof is empty"));
  fs::remove("aof/2.aof");
  EXPECT_EQ(check("skein-check-aof aof/m"), 1);
  EXPECT_TRUE(has_printed("Cannot open file aof/2.aof: No such file or directory, aborting..."));
}

TEST_F(CheckingFiles, AManifestThatIsEmptyIsNotTakenForAnEmptyFile) {
  put("x.manifest", "");
  EXPECT_EQ(check("skein-check-aof x.manifest"), 1);
  EXPECT_TRUE(has_printed("x.manifest: Found an empty AOF manifest"));
}

TEST_F(CheckingFiles, ACutAtATimeKeepsWhatWasWrittenUpToThatSecond) {
  put("x.aof", timed_);
  EXPECT_EQ(check("skein-check-aof --truncate-to-timestamp 200 x.aof"), 0);
  EXPECT_EQ(read_file("x.aof"), timed_);
  EXPECT_EQ(check("skein-check-aof --truncate-to-timestamp 199 x.aof"), 0);
  EXPECT_EQ(read_file("x.aof"), "#TS:100\r\n" + first_);
  EXPECT_EQ(read_file("x.aof.before-fix"), timed_);
}

TEST_F(CheckingFiles, ACutAtATimeLeavesNoHalfTransaction) {
  put("x.aof", first_ + as_arrays("MULTI\nSET b 2") + "#TS:200\r\n" + as_arrays("SET c 3\nEXEC"));
  EXPECT_EQ(check("skein-check-aof --truncate-to-timestamp 100 x.aof"), 0);
  EXPECT_EQ(read_file("x.aof"), first_);
}

TEST_F(CheckingFiles, ACutAtATimeThatWouldLeaveNothingOrLaterFilesIsRefused) {
  put_folder(timed_, first_);
  EXPECT_EQ(check("skein-check-aof --truncate-to-timestamp 99 aof/1.aof"), 1);
  EXPECT_TRUE(has_printed("has nothing before timestamp 99"));
  EXPECT_EQ(check("skein-check-aof --truncate-to-timestamp 100 aof/m"), 1);
  EXPECT_TRUE(has_printed("because it is not the last file"));
  EXPECT_EQ(read_file("aof/1.aof"), timed_);
}

TEST_F(CheckingFiles, ASoundDumpsKeysAreCounted) {
  put("x.rdb", dump_of("MSET a 1 b 2\nSET c 3 EX 1000"));
  EXPECT_EQ(check("skein-check-rdb x.rdb"), 0);
  EXPECT_TRUE(has_printed("[offset " + std::to_string(fs::file_size("x.rdb")) +
                          "] \\o/ RDB looks OK! \\o/\n"
                          "[info] 3 keys read\n[info] 1 expires\n[info] 0 already expired\n"));
}

TEST_F(CheckingFiles, ADumpThatIsCutOrChangedIsAnErrorAndBytesBehindItsEndAreNot) {
  const std::string dump = dump_of("SET a good");
  for (const std::string& bad : {dump.substr(0, dump.size() - 1), replaced(dump, "good", "gold"), first_}) {
    put("x.rdb", bad);
    EXPECT_EQ(check("skein-check-rdb x.rdb"), 1);
    EXPECT_TRUE(has_printed("--- RDB ERROR DETECTED ---"));
  }
  put("x.rdb", dump + "scraps");
  EXPECT_EQ(check("skein-check-rdb x.rdb"), 0);
  EXPECT_TRUE(has_printed("Ignoring 6 bytes after the end"));
}

using MendingFiles = InFolder;

TEST_F(MendingFiles, FlawsAndTheTailGoAndTheFileStaysTheSameOne) {
  put("x", "aa--bbb---c--tail--");
  fs::create_hard_link("x", "same");
  ASSERT_TRUE(
      repair_file("x", 11, {{.begin = 2, .end = 4}, {.begin = 7, .end = 10}, {.begin = 17, .end = 19}}));
  EXPECT_EQ(read_file("same"), "aabbbc");
}

TEST_F(MendingFiles, NoEarlierCopyIsOverwritten) {
  put("x", "abcd");
  EXPECT_EQ(repair_file("x", 3, {}).value(), "x.before-fix");
  EXPECT_EQ(repair_file("x", 2, {}).value(), "x.before-fix-2");
  EXPECT_EQ(repair_file("x", 1, {}).value(), "x.before-fix-3");
  EXPECT_EQ(read_file("x.before-fix") + " " + read_file("x.before-fix-2"), "abcd abc");
}

TEST_F(MendingFiles, WithoutRoomForTheCopyTheFileStaysAsItIs) {
  put("x", std::string(100'000, 'x'));
  const SizeLimit full(50'000);
  EXPECT_TRUE(holds(failure_of(repair_file("x", 10, {})), "cannot create the backup x.before-fix"));
  EXPECT_EQ(fs::file_size("x"), 100'000U);
  EXPECT_EQ(names_in("."), "x");
}

}  // namespace
}  // namespace skein::test_files
