// Values of many parts, read while they arrive.
#include "values/value_reader.h"

#include <string>
#include <vector>

#include <skein/keyspace/string_entry.h>

namespace skein::rdb {
namespace {

using Kind = Part::Kind;

// Says what it was given: "1:name" for a string, "2=5" for a length.
class Teller final : public ValueBuilder {
 public:
  void begin() override { told.clear(); }
  const char* take(const ValueTarget&, std::size_t index, const PartValue& part) override {
    std::string line = std::to_string(index);
    if (part.integer) {
      line += "#" + std::to_string(*part.integer);
    } else if (!part.bytes.empty()) {
      line += ":" + std::string(part.bytes);
    } else {
      line += "=" + std::to_string(part.number);
    }
    told.push_back(line);
    return part.bytes == "bad" ? "it is bad" : nullptr;
  }
  [[nodiscard]] bool is_empty() const override { return false; }
  OwnedEntry finish(const ValueTarget& target) override {
    return OwnedEntry(create_string(target.key, std::to_string(told.size()), target.expiry));
  }

  std::vector<std::string> told;
};

// A name, then groups: each has a tag of two bytes, and members with a score.
constexpr Part kGroups[] = {{Kind::kString}, {Kind::kRepeated, 5}, {Kind::kBytes, 2}, {Kind::kRepeated, 2},
                            {Kind::kString}, {Kind::kLength},      {Kind::kString},   {Kind::kLength}};
const std::string kBytes = std::string("\4name") + "\2" +  //
                           "aa" + "\2" + "\1x" + "\5" + "\xc0\x07" +
                           "\6" +                                   // two members, one of them a number
                           "\3end" +                                //
                           "bb" + std::string(1, '\0') + "\3fin" +  // none
                           "\x3f";
const std::vector<std::string> kTold = {"0:name", "1=2",   "2:aa", "3=2", "4:x",   "5=5", "4#7",
                                        "5=6",    "6:end", "2:bb", "3=0", "6:fin", "7=63"};

class ValueReaderTest : public testing::Test {
 protected:
  // In pieces as they would come from a socket: what was not taken is there again with the next.
  ValueReader::Look read(std::string_view bytes, std::size_t piece) {
    reader_.begin(kGroups, teller_, {.key = "k"});
    std::string waiting;
    auto look = ValueReader::Look::kMore;
    while (look == ValueReader::Look::kMore && !bytes.empty()) {
      waiting += bytes.substr(0, piece);
      bytes.remove_prefix(std::min(piece, bytes.size()));
      look = reader_.go_on(waiting);
      waiting.erase(0, reader_.taken());
      if (look == ValueReader::Look::kMore) {
        EXPECT_GT(reader_.wanted(), waiting.size());
      }
    }
    left_ = waiting.size() + bytes.size();
    return look;
  }

  Scratch scratch_;
  ValueReader reader_{scratch_};
  Teller teller_;
  std::size_t left_ = 0;
};

TEST_F(ValueReaderTest, TellsEachPartOnceWhateverThePieces) {
  for (std::size_t piece = 1; piece <= kBytes.size(); ++piece) {
    ASSERT_EQ(read(kBytes, piece), ValueReader::Look::kWhole) << piece;
    EXPECT_EQ(teller_.told, kTold) << piece;
    EXPECT_EQ(left_, 0U);
  }
  const OwnedEntry entry = reader_.finish();
  EXPECT_EQ(entry->key(), "k");
}

TEST_F(ValueReaderTest, LeavesWhatFollows) {
  ASSERT_EQ(read(kBytes + "more", SIZE_MAX), ValueReader::Look::kWhole);
  EXPECT_EQ(left_, 4U);
}

TEST_F(ValueReaderTest, EndsAtWhatTheBuilderRefuses) {
  EXPECT_EQ(read(std::string("\3bad") + "\1", SIZE_MAX), ValueReader::Look::kDamaged);
  EXPECT_STREQ(reader_.problem(), "it is bad");
}

TEST_F(ValueReaderTest, ACutValueIsDamagedWhenNothingFollows) {
  for (std::size_t size = 0; size < kBytes.size(); ++size) {
    reader_.begin(kGroups, teller_, {.key = "k"});
    ASSERT_EQ(reader_.go_on(std::string_view(kBytes).substr(0, size), true), ValueReader::Look::kDamaged)
        << size;
    EXPECT_STRNE(reader_.problem(), "");
  }
}

}  // namespace
}  // namespace skein::rdb
