#include <skein/keyspace/values/bits.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include <skein/keyspace/values/vector_kernels.h>

namespace skein {

namespace {

std::uint64_t load(const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  return word;
}

// BITOP finishes one block of the result at a time, so that the block stays in the CPU cache for all sources.
constexpr std::size_t kBitopBlock = 8192;

// Combines two strings that may differ in length, and returns the part of `into` that it wrote. The rest of
// the result is zero.
std::string_view combine_padded(ByteOp op, char* into, std::string_view a, std::string_view b) {
  const std::size_t common = std::min(a.size(), b.size());
  vector_kernels().combine(op, into, a.data(), b.data(), common);
  if (op == ByteOp::kAnd) return {into, common};
  const std::string_view rest = op == ByteOp::kAndNot || a.size() > common ? a : b;
  if (rest.data() != into) rest.copy(into + common, rest.size(), common);
  return {into, rest.size()};
}

// Returns the block of the result at offset `from`, possibly without trailing zeros. It is either in `into`
// or part of a source.
std::string_view combine_block(BitOp op, std::span<const std::string_view> sources, std::size_t from,
                               char* into) {
  const auto block = [&](std::size_t i) {
    return sources[i].substr(std::min(from, sources[i].size()), kBitopBlock);
  };
  const auto fold = [&](ByteOp step, std::size_t first) {
    std::string_view folded = first < sources.size() ? block(first) : std::string_view{};
    for (std::size_t i = first + 1; i < sources.size(); ++i)
      folded = combine_padded(step, into, folded, block(i));
    return folded;
  };
  switch (op) {
    case BitOp::kAnd: return fold(ByteOp::kAnd, 0);
    case BitOp::kOr: return fold(ByteOp::kOr, 0);
    case BitOp::kXor: return fold(ByteOp::kXor, 0);
    case BitOp::kNot: return combine_padded(ByteOp::kNot, into, block(0), block(0));
    case BitOp::kDiff: return fold(ByteOp::kAndNot, 0);
    case BitOp::kDiff1: return combine_padded(ByteOp::kAndNot, into, fold(ByteOp::kOr, 1), block(0));
    case BitOp::kAndOr: return combine_padded(ByteOp::kAnd, into, fold(ByteOp::kOr, 1), block(0));
    case BitOp::kOne: break;
  }
  alignas(64) char buffers[2][kBitopBlock];
  std::string_view odd = block(0);
  std::string_view repeated;
  for (std::size_t i = 1; i < sources.size(); ++i) {
    // If the last source repeats a bit, the XOR alone clears it.
    if (i + 1 < sources.size()) {
      const std::string_view both = combine_padded(ByteOp::kAnd, buffers[i == 1 ? 0 : 1], odd, block(i));
      repeated = combine_padded(ByteOp::kOr, buffers[0], repeated, both);
    }
    odd = combine_padded(ByteOp::kXor, into, odd, block(i));
  }
  return combine_padded(ByteOp::kAndNot, into, odd, repeated);
}

}  // namespace

std::uint64_t count_bits(std::string_view bytes, std::uint64_t first, std::uint64_t count) {
  std::uint64_t sum = 0;
  if (first % 8 != 0) {
    const auto head = static_cast<unsigned>(std::min<std::uint64_t>(8 - first % 8, count));
    sum = static_cast<std::uint64_t>(std::popcount(read_bits(bytes, first, head)));
    first += head;
    count -= head;
  }
  sum += vector_kernels().count_ones(bytes.substr(first / 8, count / 8));
  const auto tail = static_cast<unsigned>(count % 8);
  return sum + static_cast<std::uint64_t>(std::popcount(read_bits(bytes, first + count - tail, tail)));
}

std::optional<std::uint64_t> find_bit(std::string_view bytes, bool value, std::uint64_t first,
                                      std::uint64_t count) {
  const std::uint64_t end = first + count;
  const std::uint64_t flip = value ? 0 : ~std::uint64_t{0};
  while (first < end) {
    if (first % 8 == 0)
      first +=
          8 * vector_kernels().count_leading(bytes.substr(first / 8, (end - first) / 8), value ? 0 : 0xFF);
    if (first == end) break;
    // Read up to the next byte boundary first, and then up to 64 bits at a time.
    const std::uint64_t left = end - first;
    const auto step =
        static_cast<unsigned>(std::min<std::uint64_t>(first % 8 != 0 ? 8 - first % 8 : 64, left));
    const std::uint64_t found = (read_bits(bytes, first, step) ^ flip) << (64 - step);
    if (found != 0) return first + static_cast<unsigned>(std::countl_zero(found));
    first += step;
  }
  return std::nullopt;
}

std::uint64_t read_bits(std::string_view bytes, std::uint64_t first, unsigned count) {
  if (count == 0) return 0;
  const std::size_t begin = first / 8;
  const auto skipped = static_cast<unsigned>(first % 8);
  if (begin + 9 <= bytes.size()) [[likely]] {
    std::uint64_t word = std::byteswap(load(bytes.data() + begin)) << skipped;
    if (skipped != 0) word |= static_cast<std::uint8_t>(bytes[begin + 8]) >> (8 - skipped);
    return word >> (64 - count);
  }
  std::uint64_t word = 0;
  for (std::size_t at = begin; at < bytes.size(); ++at)
    word |= std::uint64_t{static_cast<std::uint8_t>(bytes[at])} << (56 - 8 * (at - begin));
  return word << skipped >> (64 - count);
}

void write_bits(char* bytes, std::uint64_t first, unsigned count, std::uint64_t value) {
  while (count > 0) {
    // Write the bits that fall into one byte, working backwards from the end of the range.
    const std::uint64_t last = first + count - 1;
    const unsigned below = 7 - static_cast<unsigned>(last % 8);
    const unsigned here = std::min(count, 8 - below);
    const unsigned mask = ((1U << here) - 1U) << below;
    auto& byte = reinterpret_cast<unsigned char&>(bytes[last / 8]);
    byte = static_cast<unsigned char>((byte & ~mask) | (static_cast<unsigned>(value << below) & mask));
    value = here < 64 ? value >> here : 0;
    count -= here;
  }
}

void combine_bits(BitOp op, std::span<const std::string_view> sources, std::span<char> result) {
  for (std::size_t from = 0; from < result.size(); from += kBitopBlock) {
    char* const into = &result[from];
    const std::string_view block = combine_block(op, sources, from, into);
    if (block.data() != into) block.copy(into, block.size());
    std::memset(into + block.size(), 0, std::min(kBitopBlock, result.size() - from) - block.size());
  }
}

}  // namespace skein
