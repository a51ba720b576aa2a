#include <skein/keyspace/values/bits.h>

#include <algorithm>
#include <bit>
#include <cstring>

namespace skein {

namespace {

std::uint64_t load(const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  return word;
}

template <typename Count>
std::uint64_t count_words(const char* at, std::size_t words, Count count) {
  // Four independent accumulators let the CPU run the additions in parallel.
  std::uint64_t sums[4] = {};
  for (; words >= 4; words -= 4, at += 32) {
    for (int i = 0; i < 4; ++i) sums[i] += count(load(at + 8 * i));
  }
  for (; words > 0; --words, at += 8) sums[0] += count(load(at));
  return sums[0] + sums[1] + sums[2] + sums[3];
}

std::uint64_t count_anywhere(const char* at, std::size_t words) {
  return count_words(at, words,
                     [](std::uint64_t word) { return static_cast<std::uint64_t>(std::popcount(word)); });
}

#if defined(__x86_64__)
// POPCNT is not part of baseline x86-64, so this variant is selected at run time.
[[gnu::target("popcnt")]] std::uint64_t count_by_instruction(const char* at, std::size_t words) {
  std::uint64_t sums[4] = {};
  for (; words >= 4; words -= 4, at += 32) {
    for (int i = 0; i < 4; ++i) sums[i] += static_cast<std::uint64_t>(__builtin_popcountll(load(at + 8 * i)));
  }
  for (; words > 0; --words, at += 8) sums[0] += static_cast<std::uint64_t>(__builtin_popcountll(load(at)));
  return sums[0] + sums[1] + sums[2] + sums[3];
}
#endif

std::uint64_t count_whole(std::string_view bytes) {
  const std::size_t words = bytes.size() / 8;
  std::uint64_t sum = 0;
#if defined(__x86_64__)
  static const bool kHasInstruction = __builtin_cpu_supports("popcnt") != 0;
  sum = kHasInstruction ? count_by_instruction(bytes.data(), words) : count_anywhere(bytes.data(), words);
#else
  sum = count_anywhere(bytes.data(), words);
#endif
  for (const char byte : bytes.substr(words * 8))
    sum += static_cast<std::uint64_t>(std::popcount(static_cast<std::uint8_t>(byte)));
  return sum;
}

// Skips 64-byte blocks in which every word equals `fill`, and returns the new bit position. `first` must be
// byte-aligned.
std::uint64_t skip_equal(std::string_view bytes, std::uint64_t fill, std::uint64_t first, std::uint64_t end) {
  constexpr std::uint64_t kBlock = 64;
  for (; first + kBlock * 8 <= end; first += kBlock * 8) {
    const char* const at = bytes.data() + first / 8;
    std::uint64_t differing = 0;
    for (std::uint64_t word = 0; word < kBlock; word += 8) differing |= load(at + word) ^ fill;
    if (differing != 0) break;
  }
  return first;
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
  sum += count_whole(bytes.substr(first / 8, count / 8));
  const auto tail = static_cast<unsigned>(count % 8);
  return sum + static_cast<std::uint64_t>(std::popcount(read_bits(bytes, first + count - tail, tail)));
}

std::optional<std::uint64_t> find_bit(std::string_view bytes, bool value, std::uint64_t first,
                                      std::uint64_t count) {
  const std::uint64_t end = first + count;
  const std::uint64_t flip = value ? 0 : ~std::uint64_t{0};
  while (first < end) {
    if (first % 8 == 0) first = skip_equal(bytes, flip, first, end);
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
    std::uint64_t word = __builtin_bswap64(load(bytes.data() + begin)) << skipped;
    if (skipped != 0) word |= static_cast<std::uint8_t>(bytes[begin + 8]) >> (8 - skipped);
    return word >> (64 - count);
  }
  std::uint64_t value = 0;
  for (std::uint64_t bit = first; bit < first + count; ++bit) {
    const std::size_t at = bit / 8;
    const unsigned byte = at < bytes.size() ? static_cast<std::uint8_t>(bytes[at]) : 0U;
    value = value << 1 | (byte >> (7 - bit % 8) & 1U);
  }
  return value;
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

}  // namespace skein
