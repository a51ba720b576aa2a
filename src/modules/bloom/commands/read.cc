// The commands that read a Bloom filter.
#include <algorithm>

#include <fmt/format.h>

#include "family.h"

namespace skein::bloom {

namespace {

// Replies with an error and returns null unless the key holds a filter.
const Filter* read_filter(Call& call) {
  const Entry* const entry =
      read_typed(call, call.key(1), kBloomType, [&] { call.reply.error(errors::kNoSuchFilter); });
  return entry != nullptr ? &filter_of(*entry) : nullptr;
}

// As in Redis, a key of another type contains no items.
void bf_exists(Call& call) {
  const Entry* const entry = call.db().find(call.key(1), Use::kRead);
  const Filter* const filter = entry != nullptr && entry->type() == kBloomType ? &filter_of(*entry) : nullptr;
  for (const std::string_view item : call.arguments.subspan(2))
    call.reply.boolean(filter != nullptr && filter->contains(ItemHash(item)));
}

constexpr CommandSpec kBfExists{
    .name = "BF.EXISTS",
    .summary = "Returns whether a Bloom filter probably contains an item.",
    .complexity = "O(K), K being the hash functions of all layers",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = exactly(3),
    .flags = flag::kReadOnly | flag::kFast,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyAndItem,
    .handler = bf_exists,
};

void bf_mexists(Call& call) {
  call.reply.array(call.size() - 2);
  bf_exists(call);
}

constexpr CommandSpec kBfMexists{
    .name = "BF.MEXISTS",
    .summary = "Returns whether a Bloom filter probably contains each of the items.",
    .complexity = "O(K) for each item, K being the hash functions of all layers",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(3),
    .flags = flag::kReadOnly | flag::kFast,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyAndItems,
    .handler = bf_mexists,
};

void bf_card(Call& call) {
  if (const Entry* entry = read_typed(call, call.key(1), kBloomType, [&] { call.reply.integer(0); }))
    call.reply.integer(static_cast<std::int64_t>(filter_of(*entry).total(&LayerInfo::items)));
}

constexpr CommandSpec kBfCard{
    .name = "BF.CARD",
    .summary = "Counts the items that a Bloom filter has accepted as new.",
    .complexity = "O(N), N being the layers",
    .since = "2.4.4",
    .group = Group::kModule,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kFast,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .handler = bf_card,
};

void bf_info(Call& call) {
  if (call.size() > 3) return call.reply.error(errors::wrong_arity(call.command.name));
  const Filter* const filter = read_filter(call);
  if (filter == nullptr) return;
  struct Property {
    std::string_view option;
    std::string_view name;
    std::optional<std::uint64_t> value;
  };
  // The size includes Redis's overheads, so that it is the same on both servers.
  constexpr std::size_t kFilterOverhead = 32;
  constexpr std::size_t kLayerOverhead = 64;
  const std::size_t layers = filter->layers().size();
  const Property properties[] = {
      {"capacity", "Capacity", filter->total(&LayerInfo::capacity)},
      {"size", "Size", kFilterOverhead + layers * kLayerOverhead + filter->total(&LayerInfo::bytes)},
      {"filters", "Number of filters", layers},
      {"items", "Number of items inserted", filter->total(&LayerInfo::items)},
      {"expansion", "Expansion rate",
       filter->scales() ? std::optional<std::uint64_t>(filter->expansion()) : std::nullopt},
  };
  std::span<const Property> wanted = properties;
  if (call.size() == 3) {
    const auto found =
        std::ranges::find_if(wanted, [&](const Property& each) { return call.is_word(2, each.option); });
    if (found == wanted.end()) return call.reply.error("Invalid information value");
    wanted = {found, 1};
  }
  const bool has_names = wanted.size() > 1 || call.reply.protocol() != 2;
  has_names ? call.reply.map(wanted.size()) : call.reply.array(1);
  for (const Property& property : wanted) {
    if (has_names) call.reply.status(property.name);
    property.value ? call.reply.integer(static_cast<std::int64_t>(*property.value)) : call.reply.null();
  }
}

constexpr ArgSpec kBfProperties[] = {word_arg("capacity", "CAPACITY"), word_arg("size", "SIZE"),
                                     word_arg("filters", "FILTERS"), word_arg("items", "ITEMS"),
                                     word_arg("expansion", "EXPANSION")};
constexpr ArgSpec kBfInfoArgs[] = {key_arg(), optional(one_of("property", kBfProperties))};
constexpr CommandSpec kBfInfo{
    .name = "BF.INFO",
    .summary = "Returns a Bloom filter's capacity, size, layers, items and expansion.",
    .complexity = "O(N), N being the layers",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kFast,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kBfInfoArgs,
    .handler = bf_info,
};

void bf_debug(Call& call) {
  const Filter* const filter = read_filter(call);
  if (filter == nullptr) return;
  call.reply.array(1 + filter->layers().size());
  call.reply.bulk(fmt::format("size:{}", filter->total(&LayerInfo::items)));
  for (const Layer& layer : filter->layers()) {
    const LayerInfo& info = layer.info();
    call.reply.bulk(fmt::format("bytes:{} bits:{} hashes:{} hashwidth:64 capacity:{} size:{} ratio:{:g}",
                                info.bytes, info.bits, info.hashes, info.capacity, info.items, info.error));
  }
}

constexpr CommandSpec kBfDebug{
    .name = "BF.DEBUG",
    .summary = "Describes each layer of a Bloom filter.",
    .complexity = "O(N), N being the layers",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .handler = bf_debug,
};

void bf_scandump(Call& call) {
  const Filter* const filter = read_filter(call);
  const auto cursor = filter != nullptr ? call.integer(2) : std::nullopt;
  if (!cursor) return;
  call.reply.array(2);
  if (*cursor == 0) {
    call.reply.integer(kHeaderCursor);
    return call.reply.bulk(encode_header(*filter));
  }
  // BF.LOADCHUNK must be able to receive the chunk.
  constexpr std::uint64_t kMaxChunk = std::uint64_t{16} << 20;
  const std::string_view chunk =
      read_chunk(*filter, *cursor, std::min(kMaxChunk, call.node.settings.proto_max_bulk_len));
  call.reply.integer(chunk.empty() ? 0 : *cursor + static_cast<std::int64_t>(chunk.size()));
  call.reply.bulk(chunk);
}

constexpr ArgSpec kBfScandumpArgs[] = {key_arg(), int_arg("iterator")};
constexpr CommandSpec kBfScandump{
    .name = "BF.SCANDUMP",
    .summary = "Returns the next chunk of a Bloom filter, for BF.LOADCHUNK.",
    .complexity = "O(N), N being the size of the chunk",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = exactly(3),
    .flags = flag::kReadOnly | flag::kFast,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kBfScandumpArgs,
    .handler = bf_scandump,
};

}  // namespace

SpecList filter_read_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kBfCard, &kBfDebug,   &kBfExists,
                                                  &kBfInfo, &kBfMexists, &kBfScandump};
  return kSpecs;
}

}  // namespace skein::bloom
