// Implements SETBIT, GETBIT, BITCOUNT and BITPOS.
#include <skein/command/table/spec_list.h>
#include <skein/commands/bitmaps/specs.h>
#include <skein/keyspace/values/bits.h>

#include "family.h"

namespace skein {

std::optional<std::uint64_t> read_bit_offset(Call& call, std::size_t position, unsigned width) {
  std::string_view text = call.arg(position);
  const bool is_field_index = width != 0 && text.starts_with('#');
  if (is_field_index) text.remove_prefix(1);
  std::int64_t offset = -1;
  const auto given = parse_int64(text);
  if (given && __builtin_mul_overflow(*given, is_field_index ? width : 1U, &offset)) offset = -1;
  const bool is_valid =
      offset >= 0 && (call.origin == CallOrigin::kPrimary ||
                      static_cast<std::uint64_t>(offset) / 8 < call.node.settings.proto_max_bulk_len);
  if (is_valid) return static_cast<std::uint64_t>(offset);
  call.reply.error("ERR bit offset is not an integer or out of range");
  return std::nullopt;
}

namespace {

void setbit(Call& call) {
  constexpr std::string_view kInvalidBit = "ERR bit is not an integer or out of range";
  const auto offset = read_bit_offset(call, 2);
  const auto bit = offset ? call.integer(3, kInvalidBit) : std::nullopt;
  if (!bit) return;
  if (*bit != 0 && *bit != 1) return call.reply.error(kInvalidBit);
  std::uint64_t before = 0;
  const bool done = edit_bits(call, *offset / 8 + 1, [&](Entry& entry, bool has_grown) {
    const auto mask = static_cast<unsigned char>(0x80U >> (*offset % 8));
    auto& byte = reinterpret_cast<unsigned char&>(entry.mutable_bytes(*offset / 8, 1)[*offset / 8]);
    before = (byte & mask) != 0 ? 1 : 0;
    byte = static_cast<unsigned char>(*bit != 0 ? byte | mask : byte & ~mask);
    return has_grown || before != static_cast<std::uint64_t>(*bit) ? 1U : 0U;
  });
  if (done) call.reply.integer(static_cast<std::int64_t>(before));
}

constexpr ArgSpec kSetbitArgs[] = {key_arg(), int_arg("offset"), int_arg("value")};
constexpr CommandSpec kSetbit{
    .name = "SETBIT",
    .summary = "Sets or clears a bit of a string, and returns what it was.",
    .complexity = "O(1); O(N) when the string grows, N being the new length",
    .since = "2.2.0",
    .group = Group::kBitmap,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kBitmap,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kSetbitArgs,
    .handler = setbit,
};

void getbit(Call& call) {
  const auto offset = read_bit_offset(call, 2);
  if (!offset) return;
  const Entry* entry = read_typed(call, call.key(1), ValueType::kString, [&] { call.reply.integer(0); });
  if (entry == nullptr) return;
  Entry::Scratch scratch;
  call.reply.integer(static_cast<std::int64_t>(read_bits(entry->bytes(scratch), *offset, 1)));
}

constexpr ArgSpec kGetbitArgs[] = {key_arg(), int_arg("offset")};
constexpr CommandSpec kGetbit{
    .name = "GETBIT",
    .summary = "Returns a bit of a string.",
    .complexity = "O(1)",
    .since = "2.2.0",
    .group = Group::kBitmap,
    .arity = exactly(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kBitmap,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGetbitArgs,
    .handler = getbit,
};

// Parses the optional BYTE or BIT argument and returns the number of bits per index. Replies with an error
// and returns nullopt if it is invalid.
std::optional<std::int64_t> read_bit_unit(Call& call, std::size_t position) {
  if (position >= call.size() || call.is_word(position, "byte")) return 8;
  if (call.is_word(position, "bit")) return 1;
  call.reply.error(errors::kSyntax);
  return std::nullopt;
}

struct BitRange {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
};
// Converts the inclusive indexes `start` and `end` to a range of bits in a string of `size` bytes. Negative
// indexes count from the end.
BitRange bit_range_of(std::size_t size, std::int64_t start, std::int64_t end, std::int64_t unit) {
  const auto total = static_cast<std::int64_t>(size) * 8 / unit;
  const auto from_front = [&](std::int64_t index) {
    return index < 0 ? std::max<std::int64_t>(index + total, 0) : index;
  };
  const std::int64_t first = from_front(start);
  const std::int64_t last = std::min(from_front(end), total - 1);
  if (first > last) return {};
  return {static_cast<std::uint64_t>(first * unit), static_cast<std::uint64_t>((last - first + 1) * unit)};
}

// The optional arguments of BITCOUNT and BITPOS.
struct BitIndexes {
  std::int64_t start = 0;
  std::int64_t end = -1;
  std::int64_t unit = 8;
};

// Looks up the string and calls `parse` to read the range arguments. `redis-compat-version` decides which
// happens first. If the key does not exist, replies with the integer `if_missing` and returns null. Also
// returns null after an error reply.
template <typename Parse>
const Entry* read_with_indexes(Call& call, std::int64_t if_missing, Parse&& parse) {
  const bool parses_first = call.compat().checks_bit_ranges_of_missing_keys;
  if (parses_first && !parse()) return nullptr;
  const Entry* entry =
      read_typed(call, call.key(1), ValueType::kString, [&] { call.reply.integer(if_missing); });
  return entry != nullptr && (parses_first || parse()) ? entry : nullptr;
}

bool is_reversed(const BitIndexes& given) {
  return given.start < 0 && given.end < 0 && given.start > given.end;
}

bool parse_bitcount(Call& call, BitIndexes& given) {
  if (call.size() == 2) return true;
  if (call.size() == 3 || call.size() > 5) {
    call.reply.error(errors::kSyntax);
    return false;
  }
  const auto start = call.integer(2);
  const auto end = start ? call.integer(3) : std::nullopt;
  if (!end) return false;
  given = {*start, *end};
  if (is_reversed(given) && !call.compat().checks_bit_ranges_of_missing_keys) return true;
  const auto unit = read_bit_unit(call, 4);
  if (unit) given.unit = *unit;
  return unit.has_value();
}

void bitcount(Call& call) {
  BitIndexes given;
  const Entry* entry = read_with_indexes(call, 0, [&] { return parse_bitcount(call, given); });
  if (entry == nullptr) return;
  if (is_reversed(given)) return call.reply.integer(0);
  Entry::Scratch scratch;
  const std::string_view bytes = entry->bytes(scratch);
  const BitRange range = bit_range_of(bytes.size(), given.start, given.end, given.unit);
  call.reply.integer(static_cast<std::int64_t>(count_bits(bytes, range.first, range.count)));
}

constexpr ArgSpec kBitcountIndexIndexUnit[] = {word_arg("byte", "BYTE"), word_arg("bit", "BIT")};
constexpr ArgSpec kBitcountIndex[] = {int_arg("start"), int_arg("end"),
                                      optional(
                                          since("7.0.0", one_of("index_unit", kBitcountIndexIndexUnit)))};
constexpr ArgSpec kBitcountArgs[] = {key_arg(), optional(block_arg("index", kBitcountIndex))};
constexpr HistoryEntry kBitcountHistory[] = {{"7.0.0", "The option `BYTE` or `BIT`."}};
constexpr CommandSpec kBitcount{
    .name = "BITCOUNT",
    .summary = "Counts the bits that are set in a string, or in a part of it.",
    .complexity = "O(N), N being the length of the part",
    .since = "2.6.0",
    .group = Group::kBitmap,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kBitmap,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kBitcountArgs,
    .history = kBitcountHistory,
    .handler = bitcount,
};

bool parse_bitpos(Call& call, BitIndexes& given) {
  if (call.size() > 6) {
    call.reply.error(errors::kSyntax);
    return false;
  }
  const auto start = call.size() > 3 ? call.integer(3) : std::optional<std::int64_t>(0);
  const auto unit = start ? read_bit_unit(call, 5) : std::nullopt;
  const auto end = unit && call.size() > 4 ? call.integer(4) : std::optional<std::int64_t>(-1);
  if (!unit || !end) return false;
  given = {*start, *end, *unit};
  return true;
}

void bitpos(Call& call) {
  const auto bit = call.integer(2);
  if (!bit) return;
  if (*bit != 0 && *bit != 1) return call.reply.error("ERR The bit argument must be 1 or 0.");
  // A missing key is treated as an infinite string of zero bits.
  BitIndexes given;
  const Entry* entry = read_with_indexes(call, *bit != 0 ? -1 : 0, [&] { return parse_bitpos(call, given); });
  if (entry == nullptr) return;
  Entry::Scratch scratch;
  const std::string_view bytes = entry->bytes(scratch);
  const bool has_end = call.size() > 4;
  const BitRange range = bit_range_of(bytes.size(), given.start, given.end, given.unit);
  const auto found = find_bit(bytes, *bit != 0, range.first, range.count);
  // Without an explicit end index, the string is treated as padded with zeros on the right.
  const bool is_in_padding = *bit == 0 && !has_end && range.count > 0;
  call.reply.integer(found           ? static_cast<std::int64_t>(*found)
                     : is_in_padding ? static_cast<std::int64_t>(bytes.size() * 8)
                                     : -1);
}

constexpr ArgSpec kBitposIndexEndIndex[] = {int_arg("end"),
                                            optional(since("7.0.0",
                                                           one_of("index_unit", kBitcountIndexIndexUnit)))};
constexpr ArgSpec kBitposIndex[] = {int_arg("start"), optional(block_arg("end_index", kBitposIndexEndIndex))};
constexpr ArgSpec kBitposArgs[] = {key_arg(), int_arg("bit"), optional(block_arg("index", kBitposIndex))};
constexpr CommandSpec kBitpos{
    .name = "BITPOS",
    .summary = "Finds the first bit that is set, or clear.",
    .complexity = "O(N), N being the length of the part that is searched",
    .since = "2.8.7",
    .group = Group::kBitmap,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kBitmap,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kBitposArgs,
    .history = kBitcountHistory,
    .handler = bitpos,
};

}  // namespace

SpecList bit_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSetbit, &kGetbit, &kBitcount, &kBitpos};
  return kSpecs;
}

SpecList bitmap_commands() {
  static const auto all = joined({bit_commands(), bit_op_commands(), bit_field_commands()});
  return all;
}

}  // namespace skein
