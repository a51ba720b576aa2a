// Implements BITOP.
#include <array>
#include <cstring>

#include "family.h"

namespace skein {

namespace {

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

std::optional<BitOp> read_op(Call& call) {
  constexpr std::pair<std::string_view, BitOp> kOperations[] = {
      {"and", BitOp::kAnd},   {"or", BitOp::kOr},       {"xor", BitOp::kXor},     {"not", BitOp::kNot},
      {"diff", BitOp::kDiff}, {"diff1", BitOp::kDiff1}, {"andor", BitOp::kAndOr}, {"one", BitOp::kOne}};
  for (const auto& [word, op] : kOperations) {
    if (call.is_word(1, word)) return op;
  }
  call.reply.error(errors::kSyntax);
  return std::nullopt;
}

template <typename Combine>
void combine_words(char* into, std::string_view with, Combine combine) {
  std::size_t at = 0;
  for (; at + 8 <= with.size(); at += 8) {
    std::uint64_t mine = 0;
    std::uint64_t other = 0;
    std::memcpy(&mine, into + at, 8);
    std::memcpy(&other, with.data() + at, 8);
    mine = combine(mine, other);
    std::memcpy(into + at, &mine, 8);
  }
  for (; at < with.size(); ++at)
    into[at] =
        static_cast<char>(combine(static_cast<std::uint8_t>(into[at]), static_cast<std::uint8_t>(with[at])));
}

// Applies `op` to `into` and `with`, treating a shorter `with` as padded with zeros. For DIFF, DIFF1 and
// ANDOR, `with` must be the first source and `into` the OR of all other sources.
void combine(char* into, std::size_t size, std::string_view with, BitOp op) {
  switch (op) {
    case BitOp::kAnd:
    case BitOp::kAndOr:
      combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return a & b; });
      std::memset(into + with.size(), 0, size - with.size());
      break;
    case BitOp::kOr: combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return a | b; }); break;
    case BitOp::kXor:
      combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return a ^ b; });
      break;
    case BitOp::kNot: combine_words(into, with, [](std::uint64_t, std::uint64_t b) { return ~b; }); break;
    case BitOp::kDiff:
      combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return ~a & b; });
      std::memset(into + with.size(), 0, size - with.size());
      break;
    case BitOp::kDiff1:
      combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return a & ~b; });
      break;
    case BitOp::kOne: SKEIN_ASSERT(false);  // BITOP ONE is computed by keep_single_bits().
  }
}

void keep_single_bits(char* into, std::size_t size, std::span<const std::string_view> sources) {
  // `twice` records the bits that are set in more than one source. Work in chunks to keep that buffer small.
  constexpr std::size_t kChunkSize = 4096;
  for (std::size_t from = 0; from < size; from += kChunkSize) {
    std::array<char, kChunkSize> twice{};
    for (const std::string_view source : sources) {
      for (std::size_t at = from; at < std::min(source.size(), from + kChunkSize); ++at) {
        twice[at - from] = static_cast<char>(twice[at - from] | (into[at] & source[at]));
        into[at] = static_cast<char>((into[at] | source[at]) & ~twice[at - from]);
      }
    }
  }
}

// Computes the result of BITOP in `into`, which must hold `size` zero bytes.
void combine_all(char* into, std::size_t size, std::span<const std::string_view> sources, BitOp op) {
  if (op == BitOp::kOne) return keep_single_bits(into, size, sources);
  if (op == BitOp::kNot) return combine(into, size, sources[0], op);
  const bool first_comes_last = op >= BitOp::kDiff;
  if (!first_comes_last) sources[0].copy(into, sources[0].size());
  for (const std::string_view source : sources.subspan(1))
    combine(into, size, source, first_comes_last ? BitOp::kOr : op);
  if (first_comes_last) combine(into, size, sources[0], op);
}

void bitop(Call& call) {
  const auto op = read_op(call);
  if (!op) return;
  if (*op == BitOp::kNot && call.size() != 4)
    return call.reply.error("ERR BITOP NOT must be called with a single source key.");
  if (*op >= BitOp::kDiff && *op != BitOp::kOne && call.size() < 5) {
    return call.reply.error(
        fmt::format("ERR BITOP {} must be called with at least two source keys.", to_upper(call.arg(1))));
  }
  std::vector<std::string_view> sources;
  std::vector<Entry::Scratch> scratches(call.size() - 3);
  std::size_t size = 0;
  for (std::size_t i = 3; i < call.size(); ++i) {
    const Entry* entry = call.db().find(call.key(i), Use::kRead);
    if (entry != nullptr && !is_of_type(call, *entry, ValueType::kString)) return;
    sources.push_back(entry != nullptr ? entry->bytes(scratches[i - 3]) : std::string_view{});
    size = std::max(size, sources.back().size());
  }
  if (!has_room(call, size, size)) return;
  OwnedEntry destination;
  if (size > 0) {
    const KeyRef key = call.key(2);
    Entry* entry = Entry::create(key.bytes, Encoding::kRaw, {}, std::nullopt);
    destination.reset(Entry::resize(entry, Encoding::kRaw, size, Entry::Room::kTight));
    combine_all(destination->mutable_bytes(), size, sources, *op);
  }
  Entry::Scratch scratch;
  const std::string_view result = destination != nullptr ? destination->bytes(scratch) : std::string_view{};
  // Replicas older than Redis 8.2 do not support DIFF, DIFF1, ANDOR and ONE, so propagate those operations as
  // a SET or DEL of the result.
  if (store_value(call, call.key(2), std::move(destination), KeyEvent::kSet) && *op >= BitOp::kDiff)
    size > 0 ? call.propagate({"SET", call.arg(2), result}) : call.propagate({"DEL", call.arg(2)});
  call.reply.integer(static_cast<std::int64_t>(size));
}

constexpr ArgSpec kBitopArgs[] = {text_arg("operation"), key_arg("destkey"), multiple(key_arg("key", 1))};
constexpr CommandSpec kBitop{
    .name = "BITOP",
    .summary = "Combines the bits of several strings and stores the result.",
    .complexity = "O(N), N being the length of the longest string",
    .since = "2.6.0",
    .group = Group::kBitmap,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kBitmap,
    .keys = {key_at(2, key_use::kOverwrite | key_use::kUpdate),
             keys_from(3, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kBitopArgs,
    .handler = bitop,
};

}  // namespace

SpecList bit_op_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kBitop};
  return kSpecs;
}

}  // namespace skein
