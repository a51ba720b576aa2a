#include <skein/persist/lzf_decoder.h>

#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <liblzf/lzf.h>

#include <skein/base/random.h>

namespace skein::rdb {
namespace {

// The buffers have their exact sizes, so that AddressSanitizer notices any access beyond them.
TEST(LzfDecoder, AgreesWithLiblzfOnValidAndCorruptInput) {
  Random random(1);
  for (int round = 0; round < 3000; ++round) {
    std::string plain = "x";
    for (std::uint64_t runs = random.below(12); runs > 0; --runs) {
      const std::size_t distance = random.one_in(2) ? 0 : 1 + random.below(plain.size());
      for (std::uint64_t left = random.below(random.one_in(9) ? 600 : 40); left > 0; --left)
        plain += distance == 0 ? static_cast<char>(random.below(256)) : plain[plain.size() - distance];
    }
    std::string compressed(2 * plain.size() + 16, '\0');
    compressed.resize(lzf_compress(plain.data(), static_cast<unsigned>(plain.size()), compressed.data(),
                                   static_cast<unsigned>(compressed.size())));
    std::size_t size = plain.size();
    if (round % 4 == 1) compressed[random.below(compressed.size())] = static_cast<char>(random.below(256));
    if (round % 4 == 2) compressed.resize(1 + random.below(compressed.size()));
    if (round % 4 == 3) size = 1 + random.below(size + 20);

    const std::vector<char> input(compressed.begin(), compressed.end());
    std::vector<char> expected(size);
    std::vector<char> output(size);
    const bool is_valid = lzf_decompress(input.data(), static_cast<unsigned>(input.size()), expected.data(),
                                         static_cast<unsigned>(size)) == size;
    ASSERT_TRUE(is_valid || round % 4 != 0);
    ASSERT_EQ(decode_lzf({input.data(), input.size()}, output), is_valid) << "round " << round;
    ASSERT_TRUE(!is_valid || output == expected) << "round " << round;
  }
}

}  // namespace
}  // namespace skein::rdb
