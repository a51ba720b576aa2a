// Bit operations on strings. As in Redis, bit 0 is the most significant bit of the first byte.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace skein {

// Counts the set bits in [first, first + count). The range must lie within the string.
[[nodiscard]] std::uint64_t count_bits(std::string_view bytes, std::uint64_t first, std::uint64_t count);
// Returns the position of the first bit in [first, first + count) that equals `value`.
[[nodiscard]] std::optional<std::uint64_t> find_bit(std::string_view bytes, bool value, std::uint64_t first,
                                                    std::uint64_t count);

// Reads up to 64 bits as an integer, most significant bit first. Bits past the end of the string are zero.
[[nodiscard]] std::uint64_t read_bits(std::string_view bytes, std::uint64_t first, unsigned count);
void write_bits(char* bytes, std::uint64_t first, unsigned count, std::uint64_t value);

// DIFF, DIFF1, ANDOR and ONE were added in Redis 8.2.
enum class BitOp : std::uint8_t {
  kAnd,
  kOr,
  kXor,
  kNot,
  kDiff,   // Selects bits that are set in the first source and in no other.
  kDiff1,  // Selects bits that are clear in the first source and set in any other.
  kAndOr,  // Selects bits that are set in the first source and in at least one other.
  kOne,    // Selects bits that are set in exactly one source.
};

// Fills `result` with the result of BITOP on at least one source. `result` must be as long as the longest
// source; shorter sources count as padded with zeros.
void combine_bits(BitOp op, std::span<const std::string_view> sources, std::span<char> result);

}  // namespace skein
