// The commands that create or change a Bloom filter.
//
// A new filter is propagated as BF.RESERVE with all its parameters, because a replica may have other
// defaults.
#include <fmt/format.h>

#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/options.h>
#include <skein/command/handling/peer_limits.h>
#include <skein/command/handling/room.h>

#include "family.h"

namespace skein::bloom {

namespace {

// Redis sends no keyspace notifications for Bloom filters.
constexpr KeyEvent kFilterChanged = KeyEvent::kRecounted;

struct FilterOptions {
  explicit FilterOptions(const Settings& settings)
      : error(settings.bf_error_rate),
        capacity(settings.bf_initial_size),
        expansion(settings.bf_expansion_factor) {}

  double error;
  std::uint64_t capacity;
  std::uint32_t expansion;
  bool nonscaling = false;
};

bool is_error_rate(double error) { return error > 0 && error < 1; }
bool is_capacity(std::int64_t capacity) { return capacity >= 1 && capacity <= Settings::kMaxBloomCapacity; }
bool is_expansion(std::int64_t expansion) {
  return expansion >= 0 && expansion <= Settings::kMaxBloomExpansion;
}

// `maxmemory` does not apply to a primary's commands, but a failed allocation would end the process.
bool can_allocate_bitmaps(const Call& call, std::size_t bytes) {
  return call.origin == CallOrigin::kPrimary ? can_allocate(bytes) : !lacks_room(call, bytes, bytes);
}

// Stores an empty filter under the key. Replies with an error and returns null if that is not possible.
const Entry* store_filter(Call& call, const Header& header) {
  if (!may_create(call, kBloomType)) return nullptr;
  std::size_t bytes = 0;
  for (const LayerInfo& layer : header.layers) bytes += layer.bytes;
  if (!can_allocate_bitmaps(call, bytes)) {
    call.reply.error(errors::kOutOfMemory);
    return nullptr;
  }
  auto filter = std::make_unique<Filter>(header.scales, header.expansion);
  for (const LayerInfo& layer : header.layers) filter->add_layer(layer);
  Entry* const entry = Entry::create_object(call.arg(1), kBloomEncoding, std::move(filter), std::nullopt);
  store_value(call, call.key(1), OwnedEntry(entry), kFilterChanged);
  return entry;
}

// Like store_filter(), and propagates the new filter.
const Entry* reserve_filter(Call& call, const FilterOptions& options) {
  const bool scales = !options.nonscaling && options.expansion != 0;
  const auto layer = plan_first_layer(options.capacity, options.error, scales);
  if (!layer) {
    call.reply.error("ERR could not create filter");
    return nullptr;
  }
  // NONSCALING excludes EXPANSION, so the unused value must not depend on this node's settings.
  constexpr std::uint32_t kUnusedExpansion = 2;
  const Entry* const entry =
      store_filter(call, {scales, options.nonscaling ? kUnusedExpansion : options.expansion, {*layer}});
  if (entry == nullptr || call.effects == nullptr) return entry;
  const std::string error = fmt::format("{}", options.error);
  const Digits capacity(static_cast<std::int64_t>(options.capacity));
  if (options.nonscaling) {
    call.propagate({"BF.RESERVE", call.arg(1), error, capacity, "NONSCALING"});
  } else {
    call.propagate({"BF.RESERVE", call.arg(1), error, capacity, "EXPANSION", Digits(options.expansion)});
  }
  return entry;
}

// Adds a layer, or returns the error that prevents it.
std::string_view grow_filter(const Call& call, Filter& filter) {
  if (!filter.scales()) return errors::kFilterFull;
  const auto layer = filter.plan_next_layer();
  if (!layer) return errors::kFilterCannotGrow;
  if (!can_allocate_bitmaps(call, layer->bytes)) return errors::kOutOfMemory;
  filter.add_layer(*layer);
  return {};
}

enum class AddReply : std::uint8_t { kSingle, kArray };

// Adds the arguments from position `first` on, until one does not fit. Its error ends the reply.
void add_items(Call& call, const Entry& entry, std::size_t first, AddReply form) {
  const auto items = call.arguments.subspan(first);
  std::string are_new;  // One byte for each item. A short string needs no allocation.
  std::string_view error;
  bool has_changed = false;
  {
    // The guard ends before the reply begins, because its event can send this client a notification.
    const KeyRef key = call.key(1);
    auto change = call.db().before_change(key, entry);
    auto& filter = change.as<Filter>();
    for (const std::string_view item : items) {
      const ItemHash hash(item);
      Filter::Added added = filter.add(hash);
      if (added == Filter::Added::kNeedsLayer) [[unlikely]] {
        error = grow_filter(call, filter);
        if (!error.empty()) break;
        added = filter.add(hash);
      }
      are_new.push_back(static_cast<char>(added == Filter::Added::kNew));
      has_changed |= added == Filter::Added::kNew;
    }
    change.count(has_changed ? 1 : 0, kFilterChanged);
  }
  if (has_changed && (call.propagated || !error.empty())) {
    std::vector<std::string_view> effect{"BF.MADD", call.arg(1)};
    for (const std::string_view item : items.first(are_new.size())) effect.push_back(item);
    call.propagate(effect);
  }
  // Redis also propagates the items that did not fit, so a full filter does not mean that a replica differs.
  if (call.origin == CallOrigin::kPrimary && error == errors::kFilterFull && !call.is_of_script())
    return call.reply.ok();
  if (form == AddReply::kArray) call.reply.array(are_new.size() + (error.empty() ? 0 : 1));
  for (const char is_new : are_new) call.reply.boolean(is_new != 0);
  if (!error.empty()) call.reply.error(error);
}

// If the key does not exist, creates a filter with `options`, unless that is null.
void add_or_create(Call& call, const FilterOptions* options, std::size_t first, AddReply form) {
  if (const Entry* entry = call.db().find(call.key(1), Use::kChange)) {
    if (is_of_type(call, *entry, kBloomType)) add_items(call, *entry, first, form);
    return;
  }
  if (options == nullptr) return call.reply.error(errors::kNoSuchFilter);
  const EffectUnit unit(call);
  if (const Entry* entry = reserve_filter(call, *options)) add_items(call, *entry, first, form);
}

void bf_add(Call& call) {
  const FilterOptions defaults(call.node.settings);
  add_or_create(call, &defaults, 2, AddReply::kSingle);
}

constexpr CommandSpec kBfAdd{
    .name = "BF.ADD",
    .summary = "Adds an item to a Bloom filter, which it creates if necessary.",
    .complexity = "O(K), K being the hash functions of all layers",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kKeyAndItem,
    .handler = bf_add,
};

void bf_madd(Call& call) {
  const FilterOptions defaults(call.node.settings);
  add_or_create(call, &defaults, 2, AddReply::kArray);
}

constexpr CommandSpec kBfMadd{
    .name = "BF.MADD",
    .summary = "Adds items to a Bloom filter, which it creates if necessary.",
    .complexity = "O(K) for each item, K being the hash functions of all layers",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kKeyAndItems,
    .handler = bf_madd,
};

constexpr ArgSpec kBfInsertArgs[] = {key_arg(),
                                     optional(int_arg("capacity", "CAPACITY")),
                                     optional(double_arg("error", "ERROR")),
                                     optional(int_arg("expansion", "EXPANSION")),
                                     optional(word_arg("nocreate", "NOCREATE")),
                                     optional(word_arg("nonscaling", "NONSCALING")),
                                     word_arg("items", "ITEMS"),
                                     multiple(text_arg("item"))};
constexpr OptionTable kBfInsertOptions(kBfInsertArgs);

void bf_insert(Call& call) {
  FilterOptions options(call.node.settings);
  bool creates = true;
  Options given(call, kBfInsertOptions, 2);
  while (given.next()) {
    switch (given.option()) {
      case kBfInsertOptions["CAPACITY"]: {
        const std::int64_t capacity = parse_int64(call.arg(given.value())).value_or(0);
        if (!is_capacity(capacity)) return call.reply.error("Bad capacity");
        options.capacity = static_cast<std::uint64_t>(capacity);
        break;
      }
      case kBfInsertOptions["ERROR"]:
        options.error = parse_double(call.arg(given.value())).value_or(0);
        if (!is_error_rate(options.error)) return call.reply.error("Bad error rate");
        break;
      case kBfInsertOptions["EXPANSION"]: {
        const std::int64_t expansion = parse_int64(call.arg(given.value())).value_or(-1);
        if (!is_expansion(expansion)) return call.reply.error("Bad expansion");
        options.expansion = static_cast<std::uint32_t>(expansion);
        break;
      }
      case kBfInsertOptions["NOCREATE"]: creates = false; break;
      case kBfInsertOptions["NONSCALING"]: options.nonscaling = true; break;
      case kBfInsertOptions["ITEMS"]:
        if (given.value() == call.size()) break;
        return add_or_create(call, creates ? &options : nullptr, given.value(), AddReply::kArray);
    }
  }
  if (!given.is_refused()) call.reply.error(errors::wrong_arity(call.command.name));
}

constexpr CommandSpec kBfInsert{
    .name = "BF.INSERT",
    .summary = "Adds items to a Bloom filter, which it can create with the given parameters.",
    .complexity = "O(K) for each item, K being the hash functions of all layers",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kBfInsertArgs,
    .handler = bf_insert,
};

constexpr ArgSpec kBfReserveArgs[] = {key_arg(), double_arg("error_rate"), int_arg("capacity"),
                                      optional(int_arg("expansion", "EXPANSION")),
                                      optional(word_arg("nonscaling", "NONSCALING"))};
constexpr OptionTable kBfReserveOptions(kBfReserveArgs);

void bf_reserve(Call& call) {
  const auto error = parse_double(call.arg(2));
  if (!error) return call.reply.error("ERR bad error rate");
  if (!is_error_rate(*error))
    return call.reply.error("ERR error rate must be in the range (0.000000, 1.000000)");
  const auto capacity = call.integer(3, "ERR bad capacity");
  if (!capacity) return;
  if (!is_capacity(*capacity))
    return call.reply.error(
        fmt::format("ERR capacity must be in the range [1, {}]", Settings::kMaxBloomCapacity));
  FilterOptions options(call.node.settings);
  options.error = *error;
  options.capacity = static_cast<std::uint64_t>(*capacity);
  bool asks_to_expand = false;
  Options given(call, kBfReserveOptions, 4);
  while (given.next()) {
    if (given.option() == kBfReserveOptions["NONSCALING"]) {
      options.nonscaling = true;
      continue;
    }
    const auto expansion = call.integer(given.value(), "ERR bad expansion");
    if (!expansion) return;
    if (!is_expansion(*expansion))
      return call.reply.error(
          fmt::format("ERR expansion must be in the range [0, {}]", Settings::kMaxBloomExpansion));
    options.expansion = static_cast<std::uint32_t>(*expansion);
    asks_to_expand = *expansion != 0;
  }
  if (given.is_refused()) return;
  if (options.nonscaling && asks_to_expand) return call.reply.error("Nonscaling filters cannot expand");
  if (const Entry* entry = call.db().find(call.key(1), Use::kChange)) {
    if (is_of_type(call, *entry, kBloomType)) call.reply.error(errors::kFilterExists);
  } else if (reserve_filter(call, options) != nullptr) {
    call.reply.ok();
  }
}

constexpr CommandSpec kBfReserve{
    .name = "BF.RESERVE",
    .summary = "Creates an empty Bloom filter.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kFast,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kBfReserveArgs,
    .handler = bf_reserve,
};

void bf_loadchunk(Call& call) {
  const auto cursor = call.integer(2);
  if (!cursor) return;
  if (const Entry* entry = call.db().find(call.key(1), Use::kChange)) {
    if (!is_of_type(call, *entry, kBloomType)) return;
    if (*cursor == kHeaderCursor) return call.reply.error(errors::kFilterExists);
    const KeyRef key = call.key(1);
    auto change = call.db().before_change(key, *entry);
    if (!write_chunk(change.as<Filter>(), *cursor, call.arg(3)))
      return call.reply.error(errors::kChunkOutsideFilter);
    change.count(1, kFilterChanged);
    return call.reply.ok();
  }
  if (*cursor != kHeaderCursor) return call.reply.error(errors::kNoSuchFilter);
  const auto header = decode_header(call.arg(3));
  if (!header) return call.reply.error("ERR received bad data");
  if (store_filter(call, *header) != nullptr) call.reply.ok();
}

constexpr ArgSpec kBfLoadchunkArgs[] = {key_arg(), int_arg("iterator"), text_arg("data")};
constexpr CommandSpec kBfLoadchunk{
    .name = "BF.LOADCHUNK",
    .summary = "Restores a chunk of a Bloom filter that BF.SCANDUMP returned.",
    .complexity = "O(N), N being the size of the chunk",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kBfLoadchunkArgs,
    .handler = bf_loadchunk,
};

}  // namespace

SpecList filter_write_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kBfAdd, &kBfInsert, &kBfLoadchunk, &kBfMadd, &kBfReserve};
  return kSpecs;
}

}  // namespace skein::bloom
