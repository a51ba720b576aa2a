// Implements BITOP.
#include <skein/keyspace/values/bits.h>

#include "family.h"

namespace skein {

namespace {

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
  sources.reserve(scratches.size());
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
    OwnedBytes memory;
    memory.reallocate(size, 0);
    combine_bits(*op, sources, {memory.data(), size});
    const std::string_view bytes(memory.data(), size);
    destination.reset(Entry::create(call.arg(2), Encoding::kRaw, bytes, std::nullopt, std::move(memory)));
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
