// Implements XRANGE, XREVRANGE and XLEN.
#include "family.h"

#include "ids.h"

#include <skein/command/handling/typed_key.h>

namespace skein {

void reply_entry(ReplyWriter& reply, const Stream::Entry& entry, std::size_t more) {
  reply.array(2 + more);
  reply.bulk(StreamIdText(entry.id()));
  reply.array(entry.pairs() * 2);
  packed::Element::Scratch scratch;
  entry.each([&](const packed::Element& field, const packed::Element& value) {
    reply.bulk(field.bytes(scratch));
    reply.bulk(value.bytes(scratch));
  });
}

void reply_range(Call& call, const Stream& stream, StreamId from, StreamId to, std::size_t count,
                 bool backwards) {
  // The reply starts with the number of entries. Small ranges are buffered while counting; larger ones are
  // scanned twice to save memory.
  constexpr std::size_t kMaxBuffered = 1000;
  std::vector<Stream::Entry> entries;
  entries.reserve(std::min({count != 0 ? count : 16, stream.size(), kMaxBuffered}));
  std::size_t found = 0;
  const auto walk = [&](auto&& take) {
    backwards ? stream.walk_back(from, to, take) : stream.walk(from, to, take);
  };
  walk([&](const Stream::Entry& entry) {
    if (found < kMaxBuffered) entries.push_back(entry);
    return ++found != count;
  });
  call.reply.array(found);
  if (found == entries.size()) {
    for (const Stream::Entry& entry : entries) reply_entry(call.reply, entry);
    return;
  }
  walk([&](const Stream::Entry& entry) {
    reply_entry(call.reply, entry);
    return --found != 0;
  });
}

namespace {

void stream_range(Call& call, bool backwards) {
  const auto from = read_range_start(call, backwards ? 3 : 2);
  const auto to = from ? read_range_end(call, backwards ? 2 : 3) : std::nullopt;
  if (!to) return;
  std::optional<std::int64_t> count;
  for (std::size_t i = 4; i < call.size(); i += 2) {
    if (!call.is_word(i, "count") || i + 1 == call.size()) return call.reply.error(errors::kSyntax);
    count = call.integer(i + 1);
    if (!count) return;
  }
  const Entry* entry = read_typed(call, call.key(1), ValueType::kStream, [&] { call.reply.array(0); });
  if (entry == nullptr) return;
  if (count && *count <= 0) return call.reply.null_array();
  reply_range(call, stream_of(*entry), *from, *to, static_cast<std::size_t>(count.value_or(0)), backwards);
}

void xrange(Call& call) { stream_range(call, false); }

constexpr ArgSpec kXrangeArgs[] = {key_arg(), text_arg("start"), text_arg("end"),
                                   optional(int_arg("count", "COUNT"))};
constexpr HistoryEntry kXrangeHistory[] = {{"6.2.0", "Ranges may be open."}};
constexpr CommandSpec kXrange{
    .name = "XRANGE",
    .summary = "Returns the entries of a stream between two ids.",
    .complexity = "O(N), N being the number of entries returned",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(4),
    .flags = flag::kReadOnly,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kXrangeArgs,
    .history = kXrangeHistory,
    .handler = xrange,
};

void xrevrange(Call& call) { stream_range(call, true); }

constexpr ArgSpec kXrevrangeArgs[] = {key_arg(), text_arg("end"), text_arg("start"),
                                      optional(int_arg("count", "COUNT"))};
constexpr CommandSpec kXrevrange = kXrange.variant({
    .name = "XREVRANGE",
    .summary = "Returns the entries of a stream between two ids, the newest first.",
    .args = kXrevrangeArgs,
    .history = kXrangeHistory,
    .handler = xrevrange,
});

void xlen(Call& call) {
  const Entry* entry = read_typed(call, call.key(1), ValueType::kStream, [&] { call.reply.integer(0); });
  if (entry != nullptr) call.reply.integer(static_cast<std::int64_t>(stream_of(*entry).size()));
}

constexpr CommandSpec kXlen{
    .name = "XLEN",
    .summary = "Returns how many entries a stream has.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kKeyOnly,
    .handler = xlen,
};

}  // namespace

SpecList stream_range_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXrange, &kXrevrange, &kXlen};
  return kSpecs;
}

}  // namespace skein
