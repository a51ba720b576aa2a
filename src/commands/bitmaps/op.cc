// Bits of several strings combined: BITOP.
#include <cstring>

#include "family.h"

namespace skein {

namespace {

enum class BitOp : std::uint8_t { kAnd, kOr, kXor, kNot };

std::optional<BitOp> read_op(Call& call) {
  constexpr std::pair<std::string_view, BitOp> kWords[] = {{"and", BitOp::kAnd},
                                                           {"or", BitOp::kOr},
                                                           {"xor", BitOp::kXor},
                                                           {"not", BitOp::kNot}};
  for (const auto& [word, op] : kWords) {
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

// A shorter string counts as padded with zeros.
void combine(char* into, std::size_t size, std::string_view with, BitOp op) {
  switch (op) {
    case BitOp::kAnd:
      combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return a & b; });
      std::memset(into + with.size(), 0, size - with.size());
      break;
    case BitOp::kOr: combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return a | b; }); break;
    case BitOp::kXor:
      combine_words(into, with, [](std::uint64_t a, std::uint64_t b) { return a ^ b; });
      break;
    case BitOp::kNot: combine_words(into, with, [](std::uint64_t, std::uint64_t b) { return ~b; }); break;
  }
}

void bitop(Call& call) {
  const auto op = read_op(call);
  if (!op) return;
  if (*op == BitOp::kNot && call.size() != 4)
    return call.reply.error("ERR BITOP NOT must be called with a single source key.");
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
  OwnedEntry made;
  if (size > 0) {
    const KeyRef key = call.key(2);
    Entry* entry = Entry::create(key.bytes, Encoding::kRaw, {}, std::nullopt);
    made.reset(Entry::resize(entry, Encoding::kRaw, size, Entry::Room::kTight));
    char* bytes = made->mutable_bytes();
    if (*op != BitOp::kNot) sources[0].copy(bytes, sources[0].size());
    for (std::size_t i = *op == BitOp::kNot ? 0 : 1; i < sources.size(); ++i)
      combine(bytes, size, sources[i], *op);
  }
  store_value(call, call.key(2), std::move(made), KeyEvent::kSet);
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
