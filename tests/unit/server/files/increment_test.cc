// What an increment writes around the stream's bytes, and what a power cut leaves of it.
#include "append_only/incr_file.h"

#include <optional>
#include <string>
#include <vector>

#include "append_only/torn_write.h"
#include "files/sealed_text.h"

namespace skein::test_files {
namespace {

class Increments : public InFolder {
 protected:
  void open(int db = -1) { file_.emplace(std::move(AppendFile::create("incr").value()), kSecret, db); }
  Result<void> write(const std::string& bytes, bool seals) {
    std::vector<std::string_view> pieces{bytes};
    auto written = file_->write(pieces, stand_, seals);
    EXPECT_EQ(pieces, std::vector<std::string_view>{bytes}) << "the caller tries the same pieces again";
    return written;
  }
  [[nodiscard]] static std::string seal_of(const std::string& bytes, std::uint64_t synced = 0) {
    append_only::Block block;
    block.add(bytes);
    return block.seal(kSecret, SealedText::kHistory, ReplOffset{77}, synced);
  }

  static constexpr const char* kSecret = SealedText::kSecret;
  const std::string begin_ = append_only::ChecksumRecord::begin_line(kSecret);
  const IncrFile::Position stand_{ReplicationId::parse(SealedText::kHistory).value(), ReplOffset{77}};
  std::optional<IncrFile> file_;
};

TEST_F(Increments, TheFileStaysEmptyUntilTheFirstWriteWhichNamesTheDatabase) {
  open(3);
  EXPECT_EQ(read_file("incr"), "");
  ASSERT_TRUE(write("one", false));
  ASSERT_TRUE(write("two", true));
  const std::string block = as_arrays("SELECT 3") + "onetwo";
  EXPECT_EQ(read_file("incr"), begin_ + block + seal_of(block));
  EXPECT_EQ(file_->size(), fs::file_size("incr"));
}

TEST_F(Increments, EachSealStandsForWhatCameSinceTheOneBefore) {
  open();
  ASSERT_TRUE(write("one", true));
  EXPECT_TRUE(file_->has_checksum());
  ASSERT_TRUE(write("two", false));
  EXPECT_FALSE(file_->has_checksum());
  ASSERT_TRUE(write("three", true));
  EXPECT_EQ(read_file("incr"), begin_ + "one" + seal_of("one") + "twothree" + seal_of("twothree"));
}

TEST_F(Increments, ASealSaysHowMuchWasOnTheDiskAndThatNeverShrinks) {
  open();
  ASSERT_TRUE(write("one", true));
  const std::uint64_t synced = file_->size();
  ASSERT_TRUE(file_->sync(synced));
  ASSERT_TRUE(file_->sync(1));
  ASSERT_TRUE(write("two", true));
  EXPECT_EQ(read_file("incr").substr(synced), "two" + seal_of("two", synced));
}

TEST_F(Increments, ZerosThatCouldPassForALostSectorAreSealedAtOnce) {
  open();
  for (const std::size_t in_front : {0U, 1U, 255U, 256U, 700U}) {
    ASSERT_TRUE(write(std::string(in_front, 'x') + std::string(255, '\0') + "x", false));
    EXPECT_FALSE(file_->has_checksum()) << in_front;
    ASSERT_TRUE(write(std::string(in_front, 'x') + std::string(256, '\0') + "x", false));
    EXPECT_TRUE(file_->has_checksum()) << in_front;
  }
}

TEST_F(Increments, AWriteThatFailsLeavesNoTraceInTheFileOrInTheNextSeal) {
  open(0);
  const std::string large(100'000, 'x');
  {
    const SizeLimit full(50'000);
    EXPECT_EQ(failure_of(write(large, true)), "File too large");
  }
  EXPECT_EQ(read_file("incr"), "");
  ASSERT_TRUE(write("one", true));
  const std::string block = as_arrays("SELECT 0") + "one";
  EXPECT_EQ(read_file("incr"), begin_ + block + seal_of(block));
}

TEST_F(Increments, ClosingAddsASealOfNoBytesAndWhatFollowsBeginsAnew) {
  open(0);
  ASSERT_TRUE(write("one", true));
  const std::uint64_t sealed = file_->size();
  ASSERT_TRUE(file_->close(stand_));
  const std::uint64_t closed = file_->size();
  ASSERT_TRUE(write("two", true));
  EXPECT_EQ(read_file("incr").substr(sealed), seal_of("") + begin_ + "two" + seal_of("two", closed));
}

TEST_F(Increments, AWriteAfterAnEmptyBlockStartsWithABeginLine) {
  open();
  ASSERT_TRUE(write("", true));
  ASSERT_TRUE(write("one", false));
  EXPECT_EQ(read_file("incr"), begin_ + seal_of("") + begin_ + "one");
}

class PowerCuts : public InFolder {
 protected:
  static constexpr std::uint64_t kNowhere = UINT64_MAX;

  static std::uint64_t torn_end_of(const std::string& bytes) {
    put("incr", bytes);
    return find_torn_end("incr").value().value_or(kNowhere);
  }

  const std::string long_write_ = "SET long " + std::string(2000, 'x');
  SealedText text_;
};

TEST_F(PowerCuts, AWholeFileAndOneThatMerelyEndsEarlyAreNotTorn) {
  text_.block("SET a 1").block(long_write_);
  EXPECT_EQ(torn_end_of(text_.bytes()), kNowhere);
  EXPECT_EQ(torn_end_of(text_.bytes().substr(0, 1000)), kNowhere);
  EXPECT_EQ(torn_end_of(""), kNowhere);
}

TEST_F(PowerCuts, ALostSectorInsideAValueTearsTheFileInFrontOfThatCommand) {
  const std::size_t sealed = text_.block("SET a 1").size();
  text_.block("SET b 2\n" + long_write_ + "\nSET c 3");
  EXPECT_EQ(torn_end_of(text_.without_sector(2)), sealed + as_arrays("SET b 2").size());
}

TEST_F(PowerCuts, ATransactionWithALostSectorGoesAsAWhole) {
  const std::size_t sealed = text_.block("SET a 1").size();
  text_.block("MULTI\nSET b 2\n" + long_write_ + "\nEXEC");
  EXPECT_EQ(torn_end_of(text_.without_sector(2)), sealed);
}

TEST_F(PowerCuts, ZerosAtTheEndAreWhatTheDiskHadNotTaken) {
  text_.block("SET a 1");
  EXPECT_EQ(torn_end_of(text_.bytes() + std::string(40, '\0')), text_.size());
}

TEST_F(PowerCuts, ZerosInPlaceOfTheFirstWriteToAClosedFileAreTorn) {
  text_.block("SET a 1").block("");
  EXPECT_EQ(torn_end_of(text_.bytes() + std::string(40, '\0')), text_.size());
}

TEST_F(PowerCuts, AnEarlierEmptyBlockDoesNotHideATornWrite) {
  const std::string intact = text_.block("").block("SET a 1").bytes() + as_arrays("SET b 2");
  EXPECT_EQ(torn_end_of(intact + std::string(40, '\0')), intact.size());
}

TEST_F(PowerCuts, AFileOfNothingButZerosIsTornAtItsBeginning) {
  EXPECT_EQ(torn_end_of(std::string(1024, '\0')), 0U);
}

TEST_F(PowerCuts, ZerosInABlockThatALaterSealKnewOnTheDiskAreDamageAndNoTear) {
  text_.block("SET a 1").block(long_write_).block("SET c 3", true);
  EXPECT_EQ(torn_end_of(text_.without_sector(2)), kNowhere);
}

TEST_F(PowerCuts, ASealThatKnewOnlyEarlierBlocksOnTheDiskDoesNotSpeakForItsOwn) {
  const std::size_t sealed = text_.block("SET a 1").size();
  text_.block(long_write_, true);
  EXPECT_EQ(torn_end_of(text_.without_sector(2)), sealed);
}

TEST_F(PowerCuts, ZerosThatWereSealedOrThatAnotherServerWroteAreAValue) {
  const std::string zeros = "SET z " + std::string(2000, '\0');
  EXPECT_EQ(torn_end_of(SealedText().block(zeros).bytes()), kNowhere);
  EXPECT_EQ(torn_end_of(text_.block("SET a 1").block("").bytes() + as_arrays(zeros)), kNowhere);
}

TEST_F(PowerCuts, WhatIsCutOffIsKeptBesideTheFile) {
  const std::string tail = std::string(1024UL * 1024, 'x') + "more than one piece";
  put("incr", "sound" + tail);
  ASSERT_TRUE(truncate_tail("incr", 5));
  EXPECT_EQ(read_file("incr"), "sound");
  EXPECT_TRUE(read_file("incr.torn") == tail);
  EXPECT_EQ(names_in("."), "incr incr.torn");
}

TEST_F(PowerCuts, NothingIsCutOffThatCannotBeKept) {
  put("incr", "sound and torn");
  obstruct("incr.torn");
  EXPECT_FALSE(truncate_tail("incr", 5));
  EXPECT_EQ(read_file("incr"), "sound and torn");
}

}  // namespace
}  // namespace skein::test_files
