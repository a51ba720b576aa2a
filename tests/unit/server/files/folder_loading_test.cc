// A start from append-only files that were cut, damaged, edited, or written by another server.
#include <initializer_list>
#include <string>

#include <skein/append_only/manifest.h>
#include <skein/disk/append_file.h>
#include <skein/server/process/process.h>

#include "files/sealed_text.h"
#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class LoadingAFolder : public DrivenNode {
 protected:
  // A folder of these increments, without a base. `boot`: the start of the machine that they were written in.
  static void put_increments(std::initializer_list<std::string> files, const std::string& boot = "") {
    append_only::Manifest manifest("appendonly.aof");
    for (const std::string& bytes : files) put("appendonlydir/" + manifest.add_incr_file().name, bytes);
    manifest.set_boot(boot);
    put(kManifest, manifest.text());
  }
  std::string refusal(const char* may_cut = "yes") {
    return failure_of(start({{"appendonly", "yes"}, {"aof-load-truncated", may_cut}}));
  }
  bool goes_on_with_history() { return info("master_replid2") == SealedText::kHistory; }

  const std::string first_ = as_arrays("SET a 1");
  const std::string long_write_ = "SET long " + std::string(2000, 'x');
  SealedText text_;
};

TEST_F(LoadingAFolder, IncrementsAreReplayedInOrderAndEachBeginsInDatabaseZero) {
  put_increments({as_arrays("SET a 1\nSELECT 2\nSET b 2"), as_arrays("APPEND a 2")});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "12 -");
  EXPECT_EQ(say("SELECT 2\nGET b"), "+OK\r\n$1\r\n2\r\n");
}

TEST_F(LoadingAFolder, ReplayedCommandsAreNotWrittenAgainAndCountAsNobodysCalls) {
  put_increments({as_arrays("INCR n\nINCR n")});
  ASSERT_TRUE(start_appending());
  EXPECT_FALSE(holds(say("INFO commandstats"), "incr"));
  ASSERT_TRUE(shut_down());
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("n"), "2");
}

TEST_F(LoadingAFolder, AFileOfSeveralPiecesIsReplayedToItsEnd) {
  const std::string piece = as_arrays("APPEND long " + std::string(700'000, 'x'));
  put_increments({piece + piece + piece + first_});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(say("STRLEN long\nEXISTS a"), ":2100000\r\n:1\r\n");
}

TEST_F(LoadingAFolder, AKeyWhoseTimeHasPassedIsStillThereForTheCommandsBehindIt) {
  put_increments({as_arrays("SET a 1 PXAT 1000\nPERSIST a\nSET b 1 PXAT 1000\nAPPEND b 2")});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "1 -");
}

TEST_F(LoadingAFolder, AKeyOfTheBaseWhoseTimeHasPassedIsStillThereForTheCommandsBehindIt) {
  put_increments({as_arrays("SET a 1 PXAT 1000")});
  ASSERT_TRUE(start_appending());
  // Nobody has asked for the key, so that it is in the dump.
  ASSERT_EQ(say("SAVE"), kOk);
  stop();
  fs::remove_all("appendonlydir");
  put("appendonly.aof", read_file("dump.rdb") + as_arrays("PERSIST a"));
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a"), "1");
}

TEST_F(LoadingAFolder, ASingleFileWithASnapshotInFrontOfItsCommandsIsLoadedAndWrittenOn) {
  put("appendonly.aof", dump_of("SET a 1") + as_arrays("SET b 2"));
  ASSERT_TRUE(start_appending());
  ASSERT_EQ(say("SET c 3"), kOk);
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b c"), "1 2 3");
  EXPECT_EQ(names_in("appendonlydir"), "appendonly.aof appendonly.aof.1.incr.aof appendonly.aof.manifest");
}

TEST_F(LoadingAFolder, ADamagedBaseEndsTheStart) {
  ASSERT_TRUE(start_appending());
  stop();
  put(kFirstBase, replaced(read_file(kFirstBase), "redis-ver", "redis-vex"));
  EXPECT_TRUE(holds(refusal(), kFirstBase));
}

TEST_F(LoadingAFolder, CommandsThatFailAreCountedInTheLogAndTheRestIsLoaded) {
  put_increments({as_arrays("SET a x\nINCR a\nLPUSH a 1\nSET b 2")});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "x 2");
  EXPECT_TRUE(has_logged("1.incr.aof: 2 commands failed during AOF loading, the first at offset"));
  EXPECT_TRUE(has_logged("'incr' fails here: ERR value is not an integer"));
}

TEST_F(LoadingAFolder, WordsOfNewerServersAreCarriedOut) {
  put_increments({as_arrays("SET a 1 IFEQ 0\nMSETEX 1 b 2 XX\nXADD s 1 f v\nXDELEX s DELREF IDS 1 1")});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "1 2");
  EXPECT_EQ(say("XLEN s"), ":0\r\n");
}

TEST_F(LoadingAFolder, AnUnknownOptionEndsTheStart) {
  put_increments({first_ + as_arrays("MULTI\nSET b 2 IFSOON 1\nEXEC")});
  EXPECT_TRUE(holds(refusal(), "'set' fails here: ERR syntax error. On the server that wrote the file"));
}

TEST_F(LoadingAFolder, AnUnknownCommandEndsTheStartAndNoRepairIsOffered) {
  put_increments({first_ + as_arrays("TOPK.ADD b 2")});
  const std::string why = refusal();
  EXPECT_TRUE(holds(why, "at offset " + std::to_string(first_.size()) + ": Unknown command 'TOPK.ADD'"));
  EXPECT_TRUE(holds(why, "BGREWRITEAOF"));
  EXPECT_FALSE(holds(why, "--fix"));
}

TEST_F(LoadingAFolder, AnAdministratorsCommandIsNotCarriedOut) {
  put_increments({as_arrays("CONFIG SET maxclients 7")});
  EXPECT_TRUE(holds(refusal(), "'config|set', which is not valid in an AOF"));
  EXPECT_NE(node_->config->maxclients, 7U);
}

TEST_F(LoadingAFolder, ScriptsThatRedisHasLoggedArePassedOver) {
  put_increments({as_arrays("SCRIPT LOAD return") + first_});
  ASSERT_EQ(refusal(), "");
  EXPECT_EQ(values("a"), "1");
}

TEST_F(LoadingAFolder, HalfACommandAtTheEndIsCutOffAndWritesGoOnBehindTheRest) {
  put_increments({first_ + "*3\r\n$3\r\nSET\r\n$1"});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(read_file(kFirstIncrement), first_);
  EXPECT_EQ(names_in("appendonlydir"), "appendonly.aof.1.incr.aof appendonly.aof.manifest");
  ASSERT_EQ(say("SET b 2"), kOk);
  ASSERT_EQ(refusal("no"), "");
  EXPECT_EQ(values("a b"), "1 2");
}

TEST_F(LoadingAFolder, ATransactionWithoutItsEndIsNotAppliedAndIsKeptBesideTheFile) {
  const std::string open = as_arrays("MULTI\nSET b 2");
  put_increments({first_ + open});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "1 -");
  EXPECT_EQ(read_file(kFirstIncrement), first_);
  EXPECT_EQ(read_file(std::string(kFirstIncrement) + ".torn"), open);
}

TEST_F(LoadingAFolder, WithoutLeaveToCutACutFileEndsTheStartAndStays) {
  put_increments({first_ + "*3\r\n"});
  EXPECT_TRUE(
      holds(refusal("no"),
            "valid up to offset 27 of 31. To truncate it at that offset, set 'aof-load-truncated yes'"));
  EXPECT_EQ(read_file(kFirstIncrement), first_ + "*3\r\n");
}

TEST_F(LoadingAFolder, ACutFileCountsAsTheLastOnlyWhileThoseBehindItAreEmpty) {
  put_increments({first_ + "*3\r\n", as_arrays("SET b 2")});
  EXPECT_TRUE(holds(refusal(), ", and other files follow it"));
  put(kSecondIncrement, "");
  ASSERT_EQ(refusal(), "");
  EXPECT_EQ(values("a"), "1");
}

TEST_F(LoadingAFolder, ACutBaseIsNeverTheLastFile) {
  put("appendonlydir/base.aof", first_ + "*3\r\n");
  put(kFirstIncrement, "");
  put(kManifest, "file base.aof seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n");
  EXPECT_TRUE(holds(refusal(), ", and other files follow it"));
}

TEST_F(LoadingAFolder, ALineEndThatAnEditorLeftInAnEarlierFileDoesNoHarm) {
  put_increments({first_ + "\n", as_arrays("SET b 2")});
  ASSERT_EQ(refusal("no"), "");
  EXPECT_EQ(values("a b"), "1 2");
}

TEST_F(LoadingAFolder, AChangedByteEndsTheStartAndTheRepairIsNamed) {
  const std::string damaged = replaced(text_.block("SET a good").bytes(), "good", "gold");
  put_increments({damaged});
  const std::string why = refusal();
  EXPECT_TRUE(holds(why, "do not match their checksum record"));
  EXPECT_TRUE(holds(why, "'skein-check-aof --fix " + (folder_ / kManifest).string() + "'"));
  EXPECT_EQ(read_file(kFirstIncrement), damaged);
}

TEST_F(LoadingAFolder, ALengthThatSwallowsTheRestOfTheFileIsNotTakenForACutEnd) {
  text_.block("SET a " + std::string(100, 'x')).block("SET b 2");
  put_increments({replaced(text_.bytes(), "$100", "$900")});
  EXPECT_TRUE(holds(refusal(), "the data from there on is corrupt"));
  EXPECT_EQ(fs::file_size(kFirstIncrement), text_.size());
}

TEST_F(LoadingAFolder, TheLastSealSaysWhereInWhichHistoryTheDataStand) {
  put_increments({text_.block("SET a 1").bytes()});
  ASSERT_TRUE(start_appending());
  EXPECT_TRUE(goes_on_with_history());
  EXPECT_EQ(offset(), static_cast<std::int64_t>(first_.size()));
}

TEST_F(LoadingAFolder, WritesBehindTheLastSealAreLoadedAndLeaveThatPlaceUnknown) {
  put_increments({text_.block("SET a 1").bytes(), as_arrays("SET b 2")});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "1 2");
  EXPECT_FALSE(goes_on_with_history());
}

TEST_F(LoadingAFolder, AFlushThatWasEditedOutIsUndoneAndEndsTheHistoryOnce) {
  put_increments({replaced(text_.block("SET a 1\nFLUSHALL").bytes(), as_arrays("FLUSHALL"), "")});
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a"), "1");
  EXPECT_FALSE(goes_on_with_history());
  EXPECT_TRUE(has_logged("was edited. The edited AOF was loaded, and replicas will need a full sync"));
  ASSERT_TRUE(shut_down());
  put("log", "");
  ASSERT_TRUE(start_appending());
  EXPECT_FALSE(has_logged("was edited"));
}

TEST_F(LoadingAFolder, AnExecThatWasEditedOutEndsTheStartAndCostsNoLaterWrite) {
  text_.block("MULTI\nSET a 1\nEXEC\nSET b 2");
  const std::string edited = replaced(text_.bytes(), as_arrays("EXEC"), "");
  put_increments({edited});
  EXPECT_TRUE(holds(refusal(), "has no EXEC: add an EXEC or remove the MULTI"));
  EXPECT_EQ(read_file(kFirstIncrement), edited);
}

TEST_F(LoadingAFolder, AManifestThatAnotherHasWrittenEndsTheHistory) {
  put(kFirstIncrement, text_.block("SET a 1").bytes());
  put(kManifest, "file appendonly.aof.1.incr.aof seq 1 type i\n");
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a"), "1");
  EXPECT_FALSE(goes_on_with_history());
}

TEST_F(LoadingAFolder, AFileThatIsShorterThanItWasClosedIsNoticedThoughItEndsInASeal) {
  ASSERT_TRUE(start_appending());
  ASSERT_EQ(say("SET a 1\nDEBUG LOADAOF"), "+OK\r\n+OK\r\n");
  const std::uintmax_t sealed = fs::file_size(kFirstIncrement);
  ASSERT_EQ(say("SET b 2"), kOk);
  ASSERT_TRUE(shut_down());
  fs::resize_file(kFirstIncrement, sealed);
  ASSERT_TRUE(start_appending());
  EXPECT_EQ(values("a b"), "1 -");
  EXPECT_TRUE(has_logged("bytes shorter than at shutdown"));
  EXPECT_EQ(info("master_replid2"), std::string(40, '0'));
}

TEST_F(LoadingAFolder, AfterTheMachineHasStoppedALostSectorIsCutOffWithAllBehindIt) {
  const std::size_t sealed = text_.block("SET a 1").size();
  const std::string torn = text_.block(long_write_ + "\nSET b 2").without_sector(2);
  put_increments({torn}, "an-earlier-boot");
  EXPECT_TRUE(holds(refusal("no"), "system crash left a torn write. The file is valid"));
  ASSERT_EQ(refusal(), "");
  EXPECT_EQ(values("a long b"), "1 - -");
  EXPECT_EQ(read_file(std::string(kFirstIncrement) + ".torn"), torn.substr(sealed));
  EXPECT_FALSE(holds(read_file(kManifest), "an-earlier-boot")) << "later damage is no power cut";
}

TEST_F(LoadingAFolder, ALockOnTheLastFileStopsTheStartUnlessAnotherMachineHasLeftIt) {
  put_increments({first_}, boot_id());
  const auto held = AppendFile::open(kFirstIncrement);
  ASSERT_TRUE(held);
  EXPECT_TRUE(holds(refusal(), "another server is writing to the file"));
  put_increments({first_}, "another-machine");
  ASSERT_EQ(refusal(), "");
  ASSERT_EQ(say("SET b 2"), kOk);
  EXPECT_EQ(read_file(kFirstIncrement), first_);
  ASSERT_EQ(refusal(), "");
  EXPECT_EQ(values("a b"), "1 2");
}

TEST_F(LoadingAFolder, WithoutAStopOfTheMachineTheSameSectorIsDamage) {
  ASSERT_TRUE(start_appending());
  stop();
  put(kFirstIncrement, text_.block("SET a 1").block(long_write_).without_sector(2));
  EXPECT_TRUE(holds(refusal(), "Bad file format reading the append only file"));
}

}  // namespace
}  // namespace skein::test_files
