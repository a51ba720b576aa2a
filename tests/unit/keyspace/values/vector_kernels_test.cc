// Compares each version of the kernels with a simple model. `scripts/test-arm64.sh kernels` runs this file
// for NEON.
#include <skein/keyspace/values/vector_kernels.h>

#include <algorithm>
#include <array>
#include <bit>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace skein::vector_kernels_test {

constexpr std::size_t kCount = VectorKernels::kRegisters;

class Kernels : public testing::TestWithParam<const VectorKernels*> {
 protected:
  std::string random_bytes(std::size_t size) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random_());
    return bytes;
  }

  const VectorKernels& version_ = *GetParam();
  std::mt19937 random_{1};  // NOLINT(bugprone-random-generator-seed): failures must be repeatable.
};

TEST(KernelChoice, IsTheFastestThatTheCpuSupports) {
  EXPECT_EQ(supported_vector_kernels().front().name, "portable");
#if defined(__x86_64__)
  const char* const wide = __builtin_cpu_supports("avx512vpopcntdq") ? "avx512" : "avx2";
  EXPECT_EQ(vector_kernels().name, __builtin_cpu_supports("avx2") ? wide : "portable");
#elif defined(__aarch64__)
  EXPECT_EQ(vector_kernels().name, "neon");
#endif
}

TEST_P(Kernels, CountOnesAtEverySize) {
  for (const std::string& bytes : {random_bytes(2100), std::string(2100, '\xff')}) {
    std::uint64_t expected = 0;
    for (std::size_t from = bytes.size(); from-- > 0;) {
      expected += static_cast<unsigned>(std::popcount(static_cast<std::uint8_t>(bytes[from])));
      ASSERT_EQ(version_.count_ones(std::string_view(bytes).substr(from)), expected);
    }
  }
  EXPECT_EQ(version_.count_ones({}), 0U);
}

TEST_P(Kernels, FindTheFirstDifferentByteAtEveryPosition) {
  for (const std::uint8_t fill : {0, 255}) {
    for (std::size_t at = 0; at < 600; ++at) {
      std::string bytes(600, static_cast<char>(fill));
      ASSERT_EQ(version_.count_leading(std::string_view(bytes).substr(at), fill), 600 - at);
      bytes[at] = static_cast<char>(fill ^ 1 << at % 7);
      ASSERT_EQ(version_.count_leading(bytes, fill), at);
    }
  }
}

TEST_P(Kernels, CombineOnlyTheGivenBytes) {
  for (std::size_t size = 0; size < 140; ++size) {
    for (const ByteOp op : {ByteOp::kAnd, ByteOp::kOr, ByteOp::kXor, ByteOp::kAndNot, ByteOp::kNot}) {
      std::string a = random_bytes(size + 2);
      const std::string b = random_bytes(size + 1);
      std::string expected = a;
      for (std::size_t i = 1; i <= size; ++i) {
        const int results[] = {a[i] & b[i], a[i] | b[i], a[i] ^ b[i], a[i] & ~b[i], ~a[i]};
        expected[i] = static_cast<char>(results[static_cast<int>(op)]);
      }
      version_.combine(op, &a[1], &a[1], &b[1], size);
      ASSERT_EQ(a, expected);
    }
  }
}

TEST_P(Kernels, MergePackAndCountRegisters) {
  constexpr std::size_t kBytes = kCount * 6 / 8;
  std::vector<std::uint8_t> registers(kCount);
  std::vector<std::uint8_t> expected(kCount);
  for (const std::string& packed :
       {std::string(kBytes, '\0'), random_bytes(kBytes), random_bytes(kBytes), std::string(kBytes, '\xff')}) {
    std::vector<std::uint8_t> values(kCount);
    for (std::size_t bit = 0; bit < kCount * 6; ++bit)
      values[bit / 6] |= (packed[bit / 8] >> bit % 8 & 1) << bit % 6;
    std::array<int, 64> counts{};
    for (std::size_t i = 0; i < kCount; ++i) ++counts[expected[i] = std::max(expected[i], values[i])];

    version_.merge_registers(registers.data(), packed.data());
    ASSERT_EQ(registers, expected);
    std::array<int, 64> histogram{};
    version_.count_registers(histogram.data(), registers.data());
    ASSERT_EQ(histogram, counts);
    std::string again(kBytes + 2, '!');
    version_.pack_registers(&again[1], values.data());
    ASSERT_EQ(again, '!' + packed + '!');
  }
}

TEST_P(Kernels, SkipWholeOpcodesBeforeTheRegister) {
  for (int round = 0; round < 1500; ++round) {
    // An irregular value has any header, consecutive XZERO opcodes, and may be truncated.
    const bool is_regular = round % 2 == 0;
    std::string bytes = is_regular ? std::string(2, '\0') : random_bytes(2);
    std::vector<SparsePosition> positions{{2, 2, 0}};
    for (bool is_xzero = false; positions.back().first < kCount;) {
      is_xzero = random_() % 8 == 0 && !(is_regular && is_xzero);
      const bool is_val = !is_xzero && random_() % 2 == 0;
      const std::size_t count = random_() % (is_xzero ? 600 : is_val ? 4 : 64);
      if (is_xzero) bytes += static_cast<char>(0x40 | count >> 8);
      bytes += static_cast<char>(is_val ? 0x80 | random_() << 2 | count : count);
      positions.push_back({bytes.size(), positions.back().at, positions.back().first + count + 1});
    }
    if (!is_regular) bytes.resize(2 + random_() % (bytes.size() - 1));
    const std::size_t index = random_() % kCount;
    const SparsePosition found = version_.skip_opcodes(bytes, 2, index);
    const auto same = std::ranges::find(positions, found.at, &SparsePosition::at);
    ASSERT_TRUE(same != positions.end() && found.at <= bytes.size());
    ASSERT_EQ(found.before, same->before);
    ASSERT_EQ(found.first, same->first);
    ASSERT_LE(found.first, index);
    const auto after = std::ranges::upper_bound(positions, index, {}, &SparsePosition::first);
    ASSERT_TRUE(!is_regular || after->before - found.at <= 32) << "The scan stopped early";
  }
}

std::vector<const VectorKernels*> versions() {
  std::vector<const VectorKernels*> all;
  for (const VectorKernels& version : supported_vector_kernels()) all.push_back(&version);
  return all;
}

INSTANTIATE_TEST_SUITE_P(Each, Kernels, testing::ValuesIn(versions()),
                         [](const auto& test) { return std::string(test.param->name); });

}  // namespace skein::vector_kernels_test
