// Append-only files as they are, cut and changed: what is read of them.
#include <skein/append_only/aof_parser.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <skein/base/checksums.h>
#include <skein/base/random.h>

namespace skein::append_only {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const std::string kSecret = "00000000deadbeef";
constexpr std::string_view kReplid = "0123456789abcdef0123456789abcdef01234567";

std::string command(const std::vector<std::string>& words) {
  std::string bytes = fmt::format("*{}\r\n", words.size());
  for (const std::string& word : words) bytes += fmt::format("${}\r\n{}\r\n", word.size(), word);
  return bytes;
}

std::string joined(const Arguments& words) { return fmt::format("{}", fmt::join(words, " ")); }

// A file read in pieces of this size, as a loader does.
struct Read {
  explicit Read(const std::string& file, std::size_t piece = 1 << 20, bool passes_flaws = false) {
    if (passes_flaws) reader.collect_flaws();
    const auto take = [&](const Arguments& words) { commands.push_back(joined(words)); };
    const auto find = [&](std::uint64_t from, std::uint64_t until,
                          std::string_view text) -> std::optional<std::uint64_t> {
      const std::size_t found = std::string_view(file).substr(0, until).find(text, from);
      return found == std::string::npos ? std::nullopt : std::optional<std::uint64_t>(found);
    };
    std::string held;
    for (std::size_t at = 0; at < file.size() && !reader.is_broken(); at += piece) {
      held += file.substr(at, piece);
      held.erase(0, reader.read(held, take, find));
    }
    rest = held;
  }
  // Loading goes on with this: a start that is not refused.
  [[nodiscard]] bool is_accepted() const { return !reader.is_damaged(rest); }

  AofParser reader;
  std::vector<std::string> commands;
  std::string rest;
};

TEST(AofParser, HandsOutCommandsAndPassesOverLines) {
  const std::string file =
      "#TS:1700000000\r\n" + command({"SET", "a", "1"}) + "#whoever * else\r\n" + command({"DEL", "a"});
  for (const std::size_t piece : {1U, 7U, 1000U}) {
    const Read read(file, piece);
    EXPECT_THAT(read.commands, ElementsAre("SET a 1", "DEL a"));
    EXPECT_EQ(read.reader.offset(), file.size());
    EXPECT_EQ(read.reader.valid_until(), file.size());
    EXPECT_EQ(read.reader.timestamp(), 1700000000);
    EXPECT_FALSE(read.reader.last_record());
  }
}

TEST(AofParser, ACutTailEndsBeforeTheUnitItBelongsTo) {
  const std::string first = command({"SET", "a", "1"});
  const std::string unit = command({"MULTI"}) + command({"INCR", "a"}) + command({"EXEC"});
  const std::string file = first + unit + command({"SET", "b", "2"});
  for (std::size_t size = 0; size <= file.size(); ++size) {
    const Read read(file.substr(0, size), 5);
    EXPECT_TRUE(read.is_accepted());
    const std::uint64_t whole = size < first.size()                 ? 0
                                : size < first.size() + unit.size() ? first.size()
                                : size < file.size()                ? first.size() + unit.size()
                                                                    : size;
    EXPECT_EQ(read.reader.valid_until(), whole) << size;
  }
}

TEST(AofParser, WhatIsNoCommandIsBroken) {
  for (const std::string bad : {"SET a 1\r\n", "*0\r\n", "*1\r\n+OK\r\n", "*1\r\n$-1\r\n", "\r\n*1\r\n",
                                "*1\r\n$3\r\nPINGS\r\n", "*1\n$4\nPING\n"}) {
    const Read read(command({"PING"}) + bad);
    EXPECT_TRUE(read.reader.is_broken()) << bad;
    EXPECT_FALSE(read.is_accepted());
    EXPECT_EQ(read.reader.offset(), 14U);
    EXPECT_FALSE(read.reader.trouble().empty());
  }
  EXPECT_TRUE(Read("#" + std::string(2000, 'x')).reader.is_broken());
}

// Redis takes a line that was cut, and the head of the command it then appends behind it, for one line.
TEST(AofParser, ACommandBehindATornLineIsFound) {
  const std::string seal = Block().seal(kSecret, kReplid, {5});
  for (const std::string& line :
       {std::string("#TS:1700000000\r\n"), seal, ChecksumRecord::begin_line(kSecret)}) {
    for (std::size_t size = 1; size + 1 < line.size(); ++size) {
      const Read read(line.substr(0, size) + command({"SET", "a", "1"}));
      EXPECT_THAT(read.commands, ElementsAre("SET a 1")) << line.substr(0, size);
      const std::string unit = line.substr(0, size) + command({"MULTI"});
      EXPECT_EQ(Read(unit).reader.valid_until(), 0U) << "a line alone is none";
      EXPECT_TRUE(read.is_accepted());
    }
  }
}

class Sealed : public testing::Test {
 protected:
  void write(const std::string& bytes) {
    file_ += bytes;
    block_.add(bytes);
  }
  void seal() { file_ += block_.seal(kSecret, kReplid, {++offset_}, block_synced_); }
  void begin() {
    file_ += ChecksumRecord::begin_line(kSecret);
    block_ = Block();
  }

  std::string file_;
  Block block_;
  std::int64_t offset_ = 100;
  std::uint64_t block_synced_ = 0;  // what the next seal knows to be on the disk
};

TEST_F(Sealed, SaysWhereTheStreamStood) {
  begin();
  write(command({"SET", "a", "1"}));
  seal();
  write(command({"SET", "a", "2"}));
  write("#TS:1700000000\r\n");
  EXPECT_FALSE(Read(file_).reader.ends_with_record());
  seal();
  for (const std::size_t piece : {1U, 16U, 1000U}) {
    const Read read(file_, piece);
    ASSERT_TRUE(read.reader.ends_with_record()) << read.reader.trouble();
    EXPECT_EQ(read.reader.last_record()->offset, ReplOffset{102});
    EXPECT_EQ(read.reader.last_record()->replid, kReplid);
  }
  // A server that has ended and begun again has changed nothing.
  begin();
  EXPECT_TRUE(Read(file_).reader.ends_with_record());
  EXPECT_LE(
      ChecksumRecord({UINT64_MAX, std::string(kReplid), {INT64_MAX}, UINT64_MAX, kSecret}).line(0).size(),
      ChecksumRecord::kLongestLine);
}

// As the first ones were, without how much was synced.
TEST_F(Sealed, AnOlderFormIsRead) {
  const std::string block = command({"SET", "a", "1"});
  const std::string front = fmt::format("{}{} {} 7 ", ChecksumRecord::kMark, block.size(), kReplid);
  const std::string file =
      "#SKEIN:begin\r\n" + block + fmt::format("{}{:016x}\r\n", front, crc64(crc64(0, block), front));
  EXPECT_TRUE(Read(file).reader.ends_with_record());
  EXPECT_EQ(Read(file).reader.last_record()->offset, ReplOffset{7});
}

TEST_F(Sealed, WhatOthersAppendedIsLoadedAndEndsTheStream) {
  begin();
  write(command({"SET", "a", "1"}));
  seal();
  file_ += command({"SET", "b", "1"});
  begin();
  EXPECT_FALSE(Read(file_).reader.ends_with_record());
  write(command({"SET", "c", "1"}));
  seal();
  const Read read(file_, 10);
  EXPECT_THAT(read.commands, ElementsAre("SET a 1", "SET b 1", "SET c 1"));
  EXPECT_TRUE(read.reader.ends_with_record());
}

// Clients write values, and a file may end in the middle of one.
TEST_F(Sealed, NoValueLooksLikeASeal) {
  begin();
  const std::string whole = file_;
  for (const std::string& secret : {std::string(), std::string("0123456789abcdef")}) {
    const std::string head = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$90000000\r\n";
    const ChecksumRecord seal{head.size(), std::string(kReplid), {7}, 1, secret};
    std::string value = seal.line(0);
    for (int i = 0; i < 500'000; ++i) value += ChecksumRecord::kMark;
    const Read read(whole + head + value);
    EXPECT_TRUE(read.is_accepted());
    EXPECT_EQ(read.reader.valid_until(), whole.size());
  }
}

// A seal may stand in the middle of a unit. Without what is wrong behind it the unit has no end, and goes,
// too.
TEST_F(Sealed, ACutAtASealEndsBeforeTheUnitItStandsIn) {
  begin();
  write(command({"SET", "a", "1"}));
  const std::size_t whole = file_.size();
  write(command({"MULTI"}) + command({"INCR", "a"}));
  seal();
  write(command({"EXEC"}));
  seal();
  file_[file_.size() - 3] = 'x';  // of the checksum
  const Read read(file_);
  ASSERT_TRUE(read.reader.is_broken());
  EXPECT_EQ(read.reader.valid_until(), whole);
}

// What a person does to a file that a server has closed: loaded, and never as the history it was.
TEST_F(Sealed, AnEditIsLoadedAndEndsTheHistory) {
  begin();
  const std::size_t top = file_.size();
  write(command({"SET", "a", "1"}));
  seal();
  const std::size_t second = file_.size();
  const std::string flush = command({"FLUSHALL"});
  write(command({"SET", "b", "1"}) + flush);
  const std::size_t behind = file_.size();
  block_synced_ = second;
  seal();
  const std::size_t third = file_.size();
  write(command({"SET", "c", "12"}));
  block_synced_ = third;
  seal();
  ASSERT_TRUE(Read(file_).reader.ends_with_record()) << Read(file_).reader.trouble();
  const auto without = [&](std::size_t from, std::size_t until) {
    return file_.substr(0, from) + file_.substr(until);
  };
  const std::string head = "$1\r\nb\r\n$1\r\n1";
  std::string longer = file_;
  longer.replace(file_.find(head), head.size(), "$1\r\nb\r\n$2\r\n12");
  const std::pair<std::string, std::vector<std::string>> edits[] = {
      {without(behind - flush.size(), behind), {"SET a 1", "SET b 1", "SET c 12"}},
      {without(behind - flush.size(), third), {"SET a 1", "SET b 1", "SET c 12"}},  // with the seal
      {without(behind - flush.size(), behind + 20), {}},                            // with half of it
      {without(second, third), {"SET a 1", "SET c 12"}},                            // a block and its seal
      {without(top, second), {"SET b 1", "FLUSHALL", "SET c 12"}},                  // the first one
      {longer, {"SET a 1", "SET b 12", "FLUSHALL", "SET c 12"}},
      {file_.substr(0, behind) + command({"SET", "d", "1"}) + file_.substr(behind),
       {"SET a 1", "SET b 1", "FLUSHALL", "SET d 1", "SET c 12"}},
      {file_ + ChecksumRecord::begin_line("1234567812345678") +
           file_.substr(third),  // another file behind it
       {"SET a 1", "SET b 1", "FLUSHALL", "SET c 12", "SET c 12"}},
  };
  for (const auto& [edited, commands] : edits) {
    SCOPED_TRACE(edited);
    const Read read(edited, 50);
    if (commands.empty()) {
      EXPECT_FALSE(read.is_accepted());
      continue;
    }
    ASSERT_TRUE(read.is_accepted()) << read.reader.trouble();
    EXPECT_EQ(read.commands, commands);
    EXPECT_TRUE(read.reader.edits().are_new());
    EXPECT_FALSE(read.reader.ends_with_record());
    // Behind the line that says so another history goes on, until somebody edits the file once more.
    std::string next = edited + read.reader.edits().line() + ChecksumRecord::begin_line(read.reader.secret());
    Block block;
    block.add(command({"SET", "e", "1"}));
    next += command({"SET", "e", "1"}) + block.seal(read.reader.secret(), kReplid, {1000});
    EXPECT_TRUE(Read(next).reader.ends_with_record());
    next.erase(next.find(command({"SET", "c", "12"})), command({"SET", "c", "12"}).size());
    EXPECT_TRUE(Read(next).is_accepted()) << Read(next).reader.trouble();
    EXPECT_FALSE(Read(next).reader.ends_with_record());
  }
}

// An editor's, or of an echo. In front of commands redis-server does not pass over it either.
TEST_F(Sealed, AnEmptyLineAtTheEndIsNoDamage) {
  begin();
  write(command({"SET", "a", "1"}));
  seal();
  const Read read(file_ + "\n");
  EXPECT_TRUE(read.is_accepted());
  EXPECT_EQ(read.reader.valid_until(), file_.size());
  EXPECT_FALSE(Read(file_ + "\n" + command({"SET", "a", "1"})).is_accepted());
}

// Taken out, the flaws leave a file that is loaded, with all that could be read.
TEST_F(Sealed, WithoutItsFlawsADamagedFileIsLoaded) {
  begin();
  for (int i = 0; i < 6; ++i) {
    write(command({"SET", fmt::format("key:{}", i), "value"}));
    if (i % 2 == 1) seal();
  }
  for (std::size_t byte = 0; byte < file_.size(); ++byte) {
    std::string changed = file_;
    changed[byte] = static_cast<char>(changed[byte] ^ 1);
    const Read read(changed, 1 << 20, true);
    std::string mended = changed.substr(0, read.reader.valid_until());
    const auto& flaws = read.reader.flaws();
    for (auto flaw = flaws.rbegin(); flaw != flaws.rend(); ++flaw) {
      if (flaw->end <= mended.size()) mended.erase(flaw->begin, flaw->end - flaw->begin);
    }
    const Read again(mended);
    EXPECT_TRUE(again.is_accepted()) << "byte " << byte << ": " << again.reader.trouble() << "\n" << mended;
    EXPECT_EQ(again.commands, read.commands) << "byte " << byte;
  }
}

// Each bit of it once: the start is refused, or what is loaded is what was written.
TEST_F(Sealed, NoChangedBitIsLoadedSilently) {
  Random random(3);
  begin();
  for (int i = 0; i < 6; ++i) {
    write(command({"SET", fmt::format("key:{}", i), std::string(random.below(40), 'v')}));
    if (i == 2) write(command({"MULTI"}) + command({"INCR", "n"}) + command({"EXEC"}));
    if (i % 2 == 1) seal();
  }
  const std::vector<std::string> written = Read(file_).commands;
  ASSERT_EQ(written.size(), 9U);
  for (std::size_t bit = 0; bit < file_.size() * 8; ++bit) {
    std::string changed = file_;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
    const Read read(changed, 100);
    if (read.is_accepted() && read.rest.empty()) {
      EXPECT_EQ(read.commands, written) << "bit " << bit;
    } else {
      // What is missing at the end was not sealed any more: its own seal is what has changed.
      EXPECT_TRUE(!read.is_accepted() || bit / 8 > file_.rfind(ChecksumRecord::kMark)) << "bit " << bit;
    }
  }
}

}  // namespace
}  // namespace skein::append_only
