// Implements BITFIELD and BITFIELD_RO.
#include "family.h"

#include <string>
#include <vector>

#include <skein/base/text.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/values/bits.h>

namespace skein {

namespace {

enum class FieldOp : std::uint8_t { kRead, kWrite, kIncrement };
enum class Overflow : std::uint8_t { kWrap, kSaturate, kFail };

struct FieldType {
  bool is_signed = false;
  unsigned bits = 0;
};

struct FieldStep {
  FieldOp op;
  FieldType type;
  std::uint64_t offset = 0;
  std::int64_t operand = 0;
  Overflow overflow = Overflow::kWrap;
  std::size_t position = 0;  // The argument index of GET, SET or INCRBY.
};

// This type holds the sum of any two 64-bit integers without overflow.
using Int128 = __int128;

Int128 value_of(FieldType type, std::uint64_t bits) {
  const bool is_negative = type.is_signed && (bits >> (type.bits - 1) & 1) != 0;
  return Int128{bits} - (is_negative ? Int128{1} << type.bits : 0);
}

// Applies the OVERFLOW mode if `value` does not fit in `type`: WRAP truncates it, SAT clamps it, and FAIL
// returns nullopt.
std::optional<Int128> apply_overflow(FieldType type, Int128 value, Overflow overflow) {
  const Int128 max = (Int128{1} << (type.bits - (type.is_signed ? 1 : 0))) - 1;
  const Int128 min = type.is_signed ? -max - 1 : 0;
  if (value >= min && value <= max) return value;
  switch (overflow) {
    case Overflow::kWrap: {
      const auto bits = static_cast<std::uint64_t>(value);
      return value_of(type, type.bits == 64 ? bits : bits & ((std::uint64_t{1} << type.bits) - 1));
    }
    case Overflow::kSaturate: return value < min ? min : max;
    case Overflow::kFail: break;
  }
  return std::nullopt;
}

std::optional<FieldType> read_bitfield_type(Call& call, std::size_t position) {
  const std::string_view text = errors::shown(call.arg(position));
  const bool is_signed = text.starts_with('i');
  const auto bits = is_signed || text.starts_with('u') ? parse_int64(text.substr(1)) : std::nullopt;
  if (bits && *bits >= 1 && *bits <= (is_signed ? 64 : 63))
    return FieldType{is_signed, static_cast<unsigned>(*bits)};
  call.reply.error(
      "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
  return std::nullopt;
}

std::optional<Overflow> read_overflow(Call& call, std::size_t position) {
  if (call.is_word(position, "wrap")) return Overflow::kWrap;
  if (call.is_word(position, "sat")) return Overflow::kSaturate;
  if (call.is_word(position, "fail")) return Overflow::kFail;
  call.reply.error("ERR Invalid OVERFLOW type specified");
  return std::nullopt;
}

std::optional<std::vector<FieldStep>> read_steps(Call& call) {
  std::vector<FieldStep> steps;
  steps.reserve(call.size() / 3);
  Overflow overflow = Overflow::kWrap;
  for (std::size_t i = 2; i < call.size(); ++i) {
    const std::size_t more = call.size() - i - 1;
    FieldOp op = FieldOp::kRead;
    if (more >= 3 && call.is_word(i, "set")) {
      op = FieldOp::kWrite;
    } else if (more >= 3 && call.is_word(i, "incrby")) {
      op = FieldOp::kIncrement;
    } else if (more >= 1 && call.is_word(i, "overflow")) {
      const auto given = read_overflow(call, ++i);
      if (!given) return std::nullopt;
      overflow = *given;
      continue;
    } else if (more < 2 || !call.is_word(i, "get")) {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
    const auto type = read_bitfield_type(call, i + 1);
    const auto offset = type ? read_bit_offset(call, i + 2, type->bits) : std::nullopt;
    const auto operand = !offset                ? std::nullopt
                         : op == FieldOp::kRead ? std::optional<std::int64_t>(0)
                                                : call.integer(i + 3);
    if (!operand) return std::nullopt;
    steps.push_back({op, *type, *offset, *operand, overflow, i});
    i += op == FieldOp::kRead ? 2 : 3;
  }
  return steps;
}

void reply_bitfield(Call& call, const FieldStep& step, std::string_view bytes) {
  call.reply.integer(
      static_cast<std::int64_t>(value_of(step.type, read_bits(bytes, step.offset, step.type.bits))));
}

// Executes one SET or INCRBY operation and writes its reply. Returns whether the field's value changed.
bool write_bitfield(Call& call, const FieldStep& step, Entry& entry) {
  const std::string_view old = packed_bytes(entry);
  const Int128 before = value_of(step.type, read_bits(old, step.offset, step.type.bits));
  // The operand of a SET on an unsigned field is read as unsigned.
  const Int128 operand = step.op == FieldOp::kWrite && !step.type.is_signed
                             ? Int128{static_cast<std::uint64_t>(step.operand)}
                             : Int128{step.operand};
  const auto after =
      apply_overflow(step.type, step.op == FieldOp::kWrite ? operand : before + operand, step.overflow);
  if (!after) {
    call.reply.null();
    return false;
  }
  call.reply.integer(static_cast<std::int64_t>(step.op == FieldOp::kWrite ? before : *after));
  // The field can span nine bytes.
  write_bits(entry.mutable_bytes(step.offset / 8, 9), step.offset, step.type.bits,
             static_cast<std::uint64_t>(*after));
  return *after != before;
}

// If a SET saturated to the minimum of a signed field, propagates the command with that minimum as the value.
// For a value near -2^63, Redis's range check overflows, and a Redis replica would store the maximum.
void propagate_saturated(Call& call, std::span<const FieldStep> steps) {
  std::vector<std::string> args;
  for (const FieldStep& step : steps) {
    if (step.overflow != Overflow::kSaturate || step.op != FieldOp::kWrite || !step.type.is_signed) continue;
    const auto min = static_cast<std::int64_t>(-(Int128{1} << (step.type.bits - 1)));
    if (step.operand >= min) continue;
    if (args.empty()) args = std::vector<std::string>(call.arguments.begin(), call.arguments.end());
    args[step.position + 3] = std::to_string(min);
  }
  if (args.empty()) return;
  args[0] = "BITFIELD";
  call.propagate(std::vector<std::string_view>(args.begin(), args.end()));
}

void bitfield(Call& call, bool is_read_only) {
  const auto steps = read_steps(call);
  if (!steps) return;
  std::uint64_t end = 0;  // The offset just past the last bit to write, or 0 if there are only GETs.
  for (const FieldStep& step : *steps) {
    if (step.op != FieldOp::kRead) end = std::max(end, step.offset + step.type.bits);
  }
  if (end == 0) {
    const Entry* entry = call.db().find(call.key(1), Use::kRead);
    if (entry != nullptr && !is_of_type(call, *entry, ValueType::kString)) return;
    Entry::Scratch scratch;
    const std::string_view bytes = entry != nullptr ? entry->bytes(scratch) : std::string_view{};
    call.reply.array(steps->size());
    for (const FieldStep& step : *steps) reply_bitfield(call, step, bytes);
    return;
  }
  if (is_read_only) return call.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
  std::size_t changes = 0;
  edit_bits(call, (end + 7) / 8, [&](Entry& entry, bool has_grown) {
    call.reply.array(steps->size());
    for (const FieldStep& step : *steps) {
      if (step.op == FieldOp::kRead) {
        reply_bitfield(call, step, packed_bytes(entry));
      } else {
        changes += write_bitfield(call, step, entry) || has_grown ? 1 : 0;
      }
    }
    return has_grown ? std::max<std::size_t>(changes, 1) : changes;
  });
  if (changes != 0 && call.effects != nullptr) propagate_saturated(call, *steps);
}

void bitfield(Call& call) { bitfield(call, false); }

constexpr ArgSpec kBitfieldOperationEncodingOffset[] = {text_arg("encoding"), int_arg("offset")};
constexpr ArgSpec kBitfieldOperationWriteWrapSatFail[] = {word_arg("wrap", "WRAP"), word_arg("sat", "SAT"),
                                                          word_arg("fail", "FAIL")};
constexpr ArgSpec kBitfieldOperationWriteWriteOperationEncodingOffsetValue[] = {text_arg("encoding"),
                                                                                int_arg("offset"),
                                                                                int_arg("value")};
constexpr ArgSpec kBitfieldOperationWriteWriteOperationEncodingOffsetIncrement[] = {text_arg("encoding"),
                                                                                    int_arg("offset"),
                                                                                    int_arg("increment")};
constexpr ArgSpec kBitfieldOperationWriteWriteOperation[] = {
    ArgSpec{.name = "encoding_offset_value",
            .type = ArgType::kBlock,
            .token = "SET",
            .arguments = kBitfieldOperationWriteWriteOperationEncodingOffsetValue},
    ArgSpec{.name = "encoding_offset_increment",
            .type = ArgType::kBlock,
            .token = "INCRBY",
            .arguments = kBitfieldOperationWriteWriteOperationEncodingOffsetIncrement}};
constexpr ArgSpec kBitfieldOperationWrite[] = {
    optional(ArgSpec{.name = "wrap_sat_fail",
                     .type = ArgType::kOneOf,
                     .token = "OVERFLOW",
                     .arguments = kBitfieldOperationWriteWrapSatFail}),
    one_of("write_operation", kBitfieldOperationWriteWriteOperation)};
constexpr ArgSpec kBitfieldOperation[] = {ArgSpec{.name = "encoding_offset",
                                                  .type = ArgType::kBlock,
                                                  .token = "GET",
                                                  .arguments = kBitfieldOperationEncodingOffset},
                                          block_arg("write", kBitfieldOperationWrite)};
constexpr ArgSpec kBitfieldArgs[] = {key_arg(), optional(multiple(one_of("operation", kBitfieldOperation)))};
// Returns BITFIELD's key flags: read-only if it has only GET and OVERFLOW operations, otherwise read-write. A
// malformed command counts as a write.
std::uint32_t bitfield_use(std::span<const std::string_view> arguments) {
  for (std::size_t i = 2; i < arguments.size();) {
    const std::size_t words = equals_ignore_case(arguments[i], "get")        ? 3
                              : equals_ignore_case(arguments[i], "overflow") ? 2
                                                                             : 0;
    i += words;
    if (words == 0 || i > arguments.size()) return key_use::kReadWrite | key_use::kAccess | key_use::kUpdate;
  }
  return key_use::kReadOnly | key_use::kAccess;
}

constexpr CommandSpec kBitfield{
    .name = "BITFIELD",
    .summary = "Reads, sets and increments integer bit fields in a string.",
    .complexity = "O(1) for each operation",
    .since = "3.2.0",
    .group = Group::kBitmap,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kBitmap,
    .keys = {KeySpec{.use = key_use::kReadWrite | key_use::kAccess | key_use::kUpdate | key_use::kVariable,
                     .index = 1,
                     .last = 0,
                     .step = 1,
                     .notes = "GET alone only reads"}},
    .args = kBitfieldArgs,
    .handler = bitfield,
    .variable_use = bitfield_use,
};

void bitfield_ro(Call& call) { bitfield(call, true); }

constexpr ArgSpec kBitfieldRoArgs[] = {
    key_arg(), optional(multiple_with_token(ArgSpec{.name = "encoding_offset",
                                                    .type = ArgType::kBlock,
                                                    .token = "GET",
                                                    .arguments = kBitfieldOperationEncodingOffset}))};
constexpr CommandSpec kBitfieldRo{
    .name = "BITFIELD_RO",
    .summary = "Reads integer bit fields in a string.",
    .complexity = "O(1) for each operation",
    .since = "6.0.0",
    .group = Group::kBitmap,
    .arity = at_least(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kBitmap,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kBitfieldRoArgs,
    .handler = bitfield_ro,
};

}  // namespace

SpecList bit_field_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kBitfield, &kBitfieldRo};
  return kSpecs;
}

}  // namespace skein
