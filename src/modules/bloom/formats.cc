#include <skein/modules/bloom/formats.h>

#include <cstring>

#include <skein/base/text.h>
#include <skein/keyspace/module_type.h>

namespace skein::bloom {

namespace {

constexpr unsigned kFormatVersion = 4;
// Flag 1 means that sizes are not rounded to powers of two, and flag 4 that hashes have 64 bits. Only filters
// of early RedisBloom versions lack them.
constexpr std::uint32_t kRequiredFlags = 1 | 4;
constexpr std::uint32_t kNonScalingFlag = 8;

std::uint32_t flags_of(const Filter& filter) {
  return kRequiredFlags | (filter.scales() ? 0 : kNonScalingFlag);
}
bool are_supported_flags(std::uint64_t flags) {
  return (flags | kNonScalingFlag) == (kRequiredFlags | kNonScalingFlag);
}

struct [[gnu::packed]] PackedFilter {
  std::uint64_t items;
  std::uint32_t layers;
  std::uint32_t flags;
  std::uint32_t expansion;
};

struct [[gnu::packed]] PackedLayer {
  std::uint64_t bytes;
  std::uint64_t bits;
  std::uint64_t items;
  double error;
  double bits_per_item;
  std::uint32_t hashes;
  std::uint64_t capacity;
  std::uint8_t power_of_two;
};

struct ChunkPosition {
  std::size_t layer;
  std::size_t offset;
};

std::optional<ChunkPosition> position_after(const Filter& filter, std::int64_t cursor) {
  if (cursor < kHeaderCursor) return std::nullopt;
  ChunkPosition at{0, static_cast<std::size_t>(cursor - kHeaderCursor)};
  for (const Layer& layer : filter.layers()) {
    if (at.offset < layer.info().bytes) return at;
    at.offset -= layer.info().bytes;
    ++at.layer;
  }
  return std::nullopt;
}

void save_filter(const Entry& entry, ModuleWriter& out) {
  const Filter& filter = filter_of(entry);
  out.number(filter.total(&LayerInfo::items));
  out.number(filter.layers().size());
  out.number(flags_of(filter));
  out.number(filter.expansion());
  for (const Layer& layer : filter.layers()) {
    const LayerInfo& info = layer.info();
    out.number(info.capacity);
    out.real(info.error);
    out.number(info.hashes);
    out.real(info.bits_per_item);
    out.number(info.bits);
    out.number(0);
    out.array(layer.bitmap());
    out.number(info.items);
  }
}

// Allocates a layer only when its bitmap has arrived, so a corrupt count cannot waste memory.
class FilterLoader final : public ModuleLoader {
 public:
  const char* take(const ModuleItem& item) override {
    const Field field = next_;
    next_ = field == kLayerItems ? kCapacity : static_cast<Field>(field + 1);
    if (item.kind != kind_of(field)) return kInvalid;
    switch (field) {
      case kItems: items_ = item.number; break;
      case kLayers: layers_ = item.number; break;
      case kFlags: flags_ = item.number; break;
      case kExpansion: return create_filter(item.number);
      case kCapacity: layer_.capacity = item.number; break;
      case kError: layer_.error = item.real; break;
      case kHashes: layer_.hashes = item.number; break;
      case kBitsPerItem: layer_.bits_per_item = item.real; break;
      case kBits: layer_.bits = item.number; break;
      case kPowerOfTwo: return item.number == 0 ? nullptr : kUnsupportedModuleValue;
      case kBitmap: return add_layer(item.string);
      case kLayerItems:
        filter_->layers().back().set_items(item.number);
        return filter_->layers().back().info().is_valid() ? nullptr : kInvalid;
    }
    return nullptr;
  }
  const char* end() override {
    const bool is_complete = next_ == kCapacity && filter_->layers().size() == layers_;
    return is_complete && filter_->total(&LayerInfo::items) == items_ ? nullptr : kInvalid;
  }
  OwnedEntry finish(std::string_view key) override {
    return OwnedEntry(Entry::create_object(key, kBloomEncoding, std::move(filter_), std::nullopt));
  }

 private:
  // The items in their order. Those from kCapacity on are repeated for each layer.
  enum Field : std::uint8_t {
    kItems,
    kLayers,
    kFlags,
    kExpansion,
    kCapacity,
    kError,
    kHashes,
    kBitsPerItem,
    kBits,
    kPowerOfTwo,
    kBitmap,
    kLayerItems
  };
  static constexpr const char* kInvalid = "the Bloom filter's parameters are invalid";

  static ModuleItem::Kind kind_of(Field field) {
    if (field == kBitmap) return ModuleItem::Kind::kString;
    return field == kError || field == kBitsPerItem ? ModuleItem::Kind::kDouble : ModuleItem::Kind::kNumber;
  }
  const char* create_filter(std::uint64_t expansion) {
    if (!are_supported_flags(flags_)) return kUnsupportedModuleValue;
    if (layers_ == 0 || layers_ > kMaxHalvings || expansion > UINT32_MAX) return kInvalid;
    filter_ =
        std::make_unique<Filter>((flags_ & kNonScalingFlag) == 0, static_cast<std::uint32_t>(expansion));
    return nullptr;
  }
  const char* add_layer(std::string_view bitmap) {
    layer_.bytes = bitmap.size();
    if (!layer_.is_valid() || filter_->layers().size() == layers_) return kInvalid;
    filter_->add_layer(layer_).write(0, bitmap);
    return nullptr;
  }

  Field next_ = kItems;
  std::uint64_t items_ = 0;
  std::uint64_t layers_ = 0;
  std::uint64_t flags_ = 0;
  LayerInfo layer_;
  std::unique_ptr<Filter> filter_;
};

std::unique_ptr<ModuleLoader> make_filter_loader(unsigned version, const ValueRules& /*rules*/) {
  return version == kFormatVersion ? std::make_unique<FilterLoader>() : nullptr;
}

void write_filter_header(const Entry& entry, const EmitCommand& emit) {
  emit({"BF.LOADCHUNK", entry.key(), Digits(kHeaderCursor), encode_header(filter_of(entry))});
}

std::size_t count_bitmap_bytes(const Entry& entry) { return filter_of(entry).total(&LayerInfo::bytes); }

void write_bitmap_range(std::string_view key, std::size_t offset, std::string_view bytes,
                        const EmitCommand& emit) {
  constexpr std::size_t kBytesPerCommand = std::size_t{256} << 10;
  for (std::size_t at = 0; at < bytes.size(); at += kBytesPerCommand) {
    const std::string_view chunk = bytes.substr(at, kBytesPerCommand);
    const std::int64_t cursor = kHeaderCursor + static_cast<std::int64_t>(offset + at + chunk.size());
    if (chunk.find_first_not_of('\0') != std::string_view::npos)
      emit({"BF.LOADCHUNK", key, Digits(cursor), chunk});
  }
}

void digest_filter(const Entry& entry, ValueDigest& digest) {
  const Filter& filter = filter_of(entry);
  digest.mix(encode_header(filter));
  for (const Layer& layer : filter.layers()) digest.mix(layer.bitmap());
}

}  // namespace

std::string encode_header(const Filter& filter) {
  std::string bytes;
  const auto append = [&](const auto& record) {
    bytes.append(reinterpret_cast<const char*>(&record), sizeof record);
  };
  append(PackedFilter{filter.total(&LayerInfo::items), static_cast<std::uint32_t>(filter.layers().size()),
                      flags_of(filter), filter.expansion()});
  for (const Layer& layer : filter.layers()) {
    const LayerInfo& info = layer.info();
    append(PackedLayer{info.bytes, info.bits, info.items, info.error, info.bits_per_item,
                       static_cast<std::uint32_t>(info.hashes), info.capacity, 0});
  }
  return bytes;
}

std::optional<Header> decode_header(std::string_view bytes) {
  PackedFilter filter{};
  if (bytes.size() <= sizeof filter) return std::nullopt;
  std::memcpy(&filter, bytes.data(), sizeof filter);
  bytes.remove_prefix(sizeof filter);
  if (!are_supported_flags(filter.flags) || filter.layers > kMaxHalvings ||
      bytes.size() != filter.layers * sizeof(PackedLayer))
    return std::nullopt;
  Header header{(filter.flags & kNonScalingFlag) == 0, filter.expansion, {}};
  std::uint64_t items = 0;
  for (PackedLayer layer{}; !bytes.empty(); bytes.remove_prefix(sizeof layer)) {
    std::memcpy(&layer, bytes.data(), sizeof layer);
    const LayerInfo info{layer.capacity, layer.error, layer.hashes, layer.bits_per_item,
                         layer.bits,     layer.bytes, layer.items};
    if (layer.power_of_two != 0 || !info.is_valid()) return std::nullopt;
    header.layers.push_back(info);
    items += info.items;
  }
  if (items != filter.items) return std::nullopt;
  return header;
}

std::string_view read_chunk(const Filter& filter, std::int64_t cursor, std::size_t limit) {
  const auto at = position_after(filter, cursor);
  return at ? filter.layers()[at->layer].bitmap().substr(at->offset, limit) : "";
}

bool write_chunk(Filter& filter, std::int64_t cursor, std::string_view bytes) {
  if (bytes.empty() || cursor < kHeaderCursor) return false;
  const auto at = position_after(filter, cursor - static_cast<std::int64_t>(bytes.size()));
  if (!at || bytes.size() > filter.layers()[at->layer].info().bytes - at->offset) return false;
  filter.write(at->layer, at->offset, bytes);
  return true;
}

}  // namespace skein::bloom

const skein::ModuleType& skein::bloom_module_type() {
  static constexpr ModuleType kBloomModuleType{.version = bloom::kFormatVersion,
                                               .save = bloom::save_filter,
                                               .make_loader = bloom::make_filter_loader,
                                               .write_commands = bloom::write_filter_header,
                                               .digest = bloom::digest_filter,
                                               .array_bytes = bloom::count_bitmap_bytes,
                                               .write_range = bloom::write_bitmap_range};
  return kBloomModuleType;
}
