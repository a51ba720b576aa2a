// Loads strings that are long enough to be decoded as they arrive.
#include <bit>

#include <skein/base/random.h>

#include <liblzf/lzf.h>

#include "rdb_bed.h"

namespace skein {
namespace {

class RdbLongStrings : public testing::Test {
 protected:
  RdbLongStrings() {
    Random random(1);
    while (text.size() < 1'100'000) {
      text += random.hex(random.below(60));
      text += text.substr(text.size() - 1 - random.below(8192), random.below(600));
    }
    lzf.resize(text.size());
    const auto size = static_cast<unsigned>(text.size());
    lzf.resize(lzf_compress(text.data(), size, lzf.data(), size));
  }

  static std::string length(std::uint64_t size) {
    return std::string("\x81") + little_endian(std::byteswap(size), 8);
  }
  static std::string compressed(const std::string& bytes, std::size_t size) {
    return std::string("\xc3") + length(bytes.size()) + length(size) + bytes;
  }
  static std::string file_with(const std::string& string) {
    return rdb_file(key_record("a", "1") + '\0' + plain("k") + string + key_record("z", "2"));
  }

  std::string text = std::string(8192, 'x');
  std::string lzf;
};

TEST_F(RdbLongStrings, ArriveInPiecesOfAnySize) {
  const Content expected{{"0 a", "1 -1"}, {"0 k", text + " -1"}, {"0 z", "2 -1"}};
  for (const std::string& string : {length(text.size()) + text, compressed(lzf, text.size())}) {
    for (const std::size_t piece : {3UL, 20UL, 4099UL, SIZE_MAX}) {
      const Loaded loaded = load_rdb(file_with(string), {.piece = piece});
      EXPECT_EQ(loaded.error, "");
      EXPECT_TRUE(loaded.content == expected) << piece;
    }
  }
}

TEST_F(RdbLongStrings, MustDecompressToTheirDeclaredLength) {
  for (const std::string& string :
       {compressed(lzf, text.size() - 1), compressed(lzf, text.size() + 1),
        compressed(lzf + '\5', text.size()), compressed("\x20\x01" + lzf, text.size() + 3)}) {
    for (const bool dry : {false, true})
      EXPECT_NE(load_rdb(file_with(string), {.piece = 5000, .dry = dry}).error.find("does not decompress"),
                std::string::npos);
  }
}

TEST_F(RdbLongStrings, ACorruptLengthIsNotAllocated) {
  EXPECT_NE(load_rdb(file_with(length(std::uint64_t{1} << 47) + text)).error.find("truncated"),
            std::string::npos);
}

}  // namespace
}  // namespace skein
