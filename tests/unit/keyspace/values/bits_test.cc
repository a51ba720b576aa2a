#include <skein/keyspace/values/bits.h>

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace bits_test {

bool bit_of(const std::string& bytes, std::uint64_t at) {
  return at / 8 < bytes.size() && (static_cast<std::uint8_t>(bytes[at / 8]) >> (7 - at % 8) & 1) != 0;
}

TEST(Bits, AgreeWithOneAfterTheOther) {
  Random random{3};
  for (int round = 0; round < 3000; ++round) {
    std::string bytes(random.below(60), '\0');
    // Also long runs of one kind.
    for (char& byte : bytes)
      byte = static_cast<char>(random.below(3) == 0 ? random.below(256) : 255 * (round % 2));
    const std::uint64_t size = bytes.size() * 8;
    const std::uint64_t first = random.below(size + 1);
    const std::uint64_t count = random.below(size - first + 1);
    std::uint64_t set = 0;
    std::optional<std::uint64_t> first_set;
    std::optional<std::uint64_t> first_clear;
    for (std::uint64_t i = first; i < first + count; ++i) {
      set += bit_of(bytes, i) ? 1 : 0;
      auto& found = bit_of(bytes, i) ? first_set : first_clear;
      if (!found) found = i;
    }
    ASSERT_EQ(count_bits(bytes, first, count), set);
    ASSERT_EQ(find_bit(bytes, true, first, count), first_set);
    ASSERT_EQ(find_bit(bytes, false, first, count), first_clear);
  }
}

TEST(Bits, NumbersAreReadAsTheyWereWritten) {
  Random random{4};
  for (int round = 0; round < 5000; ++round) {
    std::string bytes(24, static_cast<char>(random.below(256)));
    const std::string before = bytes;
    const auto count = static_cast<unsigned>(1 + random.below(64));
    const std::uint64_t first = random.below(24 * 8 - count + 1);
    const std::uint64_t value = random.next() >> (64 - count);
    write_bits(bytes.data(), first, count, value);
    ASSERT_EQ(read_bits(bytes, first, count), value);
    for (std::uint64_t i = 0; i < 24 * 8; ++i) {
      if (i < first || i >= first + count) {
        ASSERT_EQ(bit_of(bytes, i), bit_of(before, i)) << i;
      }
    }
  }
  EXPECT_EQ(read_bits("\xff", 4, 8), 0xF0U) << "zeros follow";
}

TEST(Bits, CombineSourcesOfDifferentLengths) {
  Random random{5};
  for (int round = 0; round < 160; ++round) {
    const auto op = static_cast<BitOp>(round % 8);
    std::vector<std::string> sources(op == BitOp::kNot ? 1 : 1 + random.below(4));
    std::string result;
    for (std::string& source : sources) {
      source.resize(random.below(3) * 8190 + random.below(5));
      for (char& byte : source) byte = static_cast<char>(random.next());
      result.resize(std::max(result.size(), source.size()), '?');
    }
    combine_bits(op, std::vector<std::string_view>(sources.begin(), sources.end()), result);
    for (std::uint64_t bit = 0; bit < result.size() * 8; bit += 7) {
      std::size_t set = 0;
      for (const std::string& source : sources) set += bit_of(source, bit) ? 1 : 0;
      const bool first = bit_of(sources[0], bit);
      const bool expected[] = {set == sources.size(), set > 0,           set % 2 == 1,     !first,
                               first && set == 1,     !first && set > 0, first && set > 1, set == 1};
      ASSERT_EQ(bit_of(result, bit), expected[round % 8]) << round << " " << bit;
    }
  }
}

}  // namespace bits_test
}  // namespace skein
