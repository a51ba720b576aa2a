#include <skein/modules/bloom/filter.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <utility>

#include <skein/keyspace/values/frozen_bytes.h>

namespace skein::bloom {

namespace {

// Bounds a layer's capacity, items and bits, so that their sums over all layers fit into 63 bits.
constexpr std::uint64_t kMaxLayerCount = std::uint64_t{1} << 48;
// A lookup tests this many bits before each branch. Half of a full layer's bits are set, so a branch on a
// single bit could not be predicted.
constexpr std::uint64_t kBitsPerBranch = 4;

// Generates an item's bit numbers. It multiplies by the reciprocal, which is faster than a division.
struct BitNumbers {
  ItemHash hash;
  std::uint64_t bits;
  std::uint64_t reciprocal;

  std::uint64_t next() {
    // The quotient is at most 1 too small.
    const auto quotient =
        static_cast<std::uint64_t>((static_cast<__uint128_t>(hash.start) * reciprocal) >> 64);
    const std::uint64_t rest = hash.start - quotient * bits;
    hash.start += hash.step;
    return std::min(rest, rest - bits);
  }
};

std::optional<LayerInfo> plan_layer(std::uint64_t capacity, double error) {
  // These roundings of ln(2) and its square are part of the format.
  constexpr double kLn2 = 0.693147180559945;
  constexpr double kLn2Squared = 0.480453013918201;
  if (error <= 0) return std::nullopt;
  LayerInfo info{.capacity = capacity, .error = error, .bits_per_item = -std::log(error) / kLn2Squared};
  const double bits = static_cast<double>(capacity) * info.bits_per_item;
  if (bits > static_cast<double>(kMaxLayerCount)) return std::nullopt;
  info.hashes = static_cast<std::uint64_t>(std::ceil(kLn2 * info.bits_per_item));
  info.bits = (static_cast<std::uint64_t>(bits) + 63) / 64 * 64;
  info.bytes = info.bits / 8;
  return info.is_valid() ? std::optional(info) : std::nullopt;
}

bool any_contains(std::span<const Layer> layers, ItemHash hash) {
  // The last layer is the largest, and so the most likely to have the item.
  for (std::size_t i = layers.size(); i > 0; --i) {
    if (layers[i - 1].contains(hash)) return true;
  }
  return false;
}

}  // namespace

bool LayerInfo::is_valid() const {
  return capacity > 0 && capacity <= kMaxLayerCount && items <= kMaxLayerCount && error > 0 && error < 1 &&
         hashes > 0 && hashes <= kMaxHalvings && bits_per_item > 0 && std::isfinite(bits_per_item) &&
         bytes <= kMaxLayerCount / 8 && bits > 0 && bits <= bytes * 8;
}

std::optional<LayerInfo> plan_first_layer(std::uint64_t capacity, double error, bool scales) {
  constexpr double kMaxError = 0.25;
  return plan_layer(capacity, std::min(error, kMaxError) / (scales ? 2 : 1));
}

Layer::Layer(const LayerInfo& info)
    : info_(info),
      reciprocal_(UINT64_MAX / info.bits),
      bitmap_(static_cast<std::uint8_t*>(allocate_zeroed(info.bytes))) {}

Layer::Layer(Layer&& other) noexcept
    : info_(other.info_), reciprocal_(other.reciprocal_), bitmap_(std::exchange(other.bitmap_, nullptr)) {}

Layer::~Layer() {
  if (bitmap_ != nullptr) release(bitmap_, info_.bytes);
}

void Layer::write(std::size_t offset, std::string_view bytes) {
  std::memcpy(bitmap_ + offset, bytes.data(), bytes.size());
}

bool Layer::contains(ItemHash hash) const {
  BitNumbers numbers{hash, info_.bits, reciprocal_};
  const auto next_bit = [&] {
    const std::uint64_t bit = numbers.next();
    return unsigned{bitmap_[bit / 8]} >> bit % 8;
  };
  unsigned all_set = 1;
  std::uint64_t left = info_.hashes;
  for (; left >= kBitsPerBranch; left -= kBitsPerBranch) {
#pragma GCC unroll 4
    for (std::uint64_t i = 0; i < kBitsPerBranch; ++i) all_set &= next_bit();
    if (all_set == 0) return false;
  }
  for (; left > 0; --left) all_set &= next_bit();
  return all_set != 0;
}

void Layer::add(ItemHash hash) {
  BitNumbers numbers{hash, info_.bits, reciprocal_};
  std::uint8_t* const bytes = bitmap_;
  for (std::uint64_t left = info_.hashes; left > 0; --left) {
    const std::uint64_t bit = numbers.next();
    bytes[bit / 8] |= static_cast<std::uint8_t>(1U << bit % 8);
  }
  ++info_.items;
}

void Layer::each_offset(ItemHash hash, FunctionRef<void(std::size_t)> visit) const {
  BitNumbers numbers{hash, info_.bits, reciprocal_};
  for (std::uint64_t left = info_.hashes; left > 0; --left) {
    if (const std::uint64_t bit = numbers.next(); (unsigned{bitmap_[bit / 8]} >> bit % 8 & 1) == 0)
      visit(bit / 8);
  }
}

void Layer::prefetch(ItemHash hash, std::uint64_t bits) const {
  BitNumbers numbers{hash, info_.bits, reciprocal_};
  for (std::uint64_t left = std::min(bits, info_.hashes); left > 0; --left)
    __builtin_prefetch(bitmap_ + numbers.next() / 8);
}

std::uint64_t Filter::total(std::uint64_t LayerInfo::* member) const {
  std::uint64_t sum = 0;
  for (const Layer& layer : layers_) sum += layer.info().*member;
  return sum;
}

bool Filter::contains(ItemHash hash) const { return any_contains(layers_, hash); }

Filter::Added Filter::add(ItemHash hash) {
  if (contains(hash)) return Added::kPresent;
  Layer& last = layers_.back();
  if (last.info().items >= last.info().capacity) return Added::kNeedsLayer;
  if (auto* const reader = static_cast<FrozenBytes*>(frozen())) [[unlikely]]
    last.each_offset(hash, [&](std::size_t offset) { reader->before_write(layers_.size() - 1, offset, 1); });
  last.add(hash);
  return Added::kNew;
}

void Filter::write(std::size_t layer, std::size_t offset, std::string_view bytes) {
  if (frozen() != nullptr) static_cast<FrozenBytes*>(frozen())->before_write(layer, offset, bytes.size());
  layers_[layer].write(offset, bytes);
}

void Filter::visit_parts(VisitPart visit) const {
  for (const Layer& layer : layers_) visit({.bytes = layer.bitmap(), .count = layer.bitmap().size()});
}

std::unique_ptr<FrozenValue> Filter::freeze(std::size_t& memory) {
  std::vector<std::string_view> bitmaps;
  bitmaps.reserve(layers_.size());
  for (const Layer& layer : layers_) bitmaps.push_back(layer.bitmap());
  return std::make_unique<FrozenBytes>(this, bitmaps, memory);
}

std::optional<LayerInfo> Filter::plan_next_layer() const {
  const LayerInfo& last = layers_.back().info();
  std::uint64_t capacity = 0;
  if (layers_.size() >= kMaxHalvings || __builtin_mul_overflow(last.capacity, expansion_, &capacity))
    return std::nullopt;
  return plan_layer(capacity, last.error / 2);
}

std::unique_ptr<ValueObject> Filter::copy() const {
  auto other = std::make_unique<Filter>(scales_, expansion_);
  for (const Layer& layer : layers_) other->add_layer(layer.info()).write(0, layer.bitmap());
  return other;
}

std::size_t Filter::memory() const {
  std::size_t bytes = allocation_size(sizeof *this) + allocation_size(layers_.capacity() * sizeof(Layer));
  for (const Layer& layer : layers_) bytes += allocation_size(layer.info().bytes);
  return bytes;
}

// Each 64 KiB counts as an allocation, because returning the pages of a large bitmap to the kernel is slow.
std::size_t Filter::allocations() const { return 2 + layers_.size() + (total(&LayerInfo::bytes) >> 16); }

bool Filter::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  if (cursor.position == 0) relocator.relocate(layers_);
  if (cursor.position < layers_.size()) layers_[cursor.position].defragment(relocator);
  return ++cursor.position < layers_.size();
}

bool Filter::fetch_part(std::span<const std::string_view> items, int /*step*/) const {
  if (!exceeds_cache()) return false;
  const ItemHash hash(items[0]);
  layers_.back().prefetch(hash, 2 * kBitsPerBranch);
  // A lookup in an earlier layer usually ends at its first branch.
  constexpr std::size_t kEarlierLayers = 3;
  const auto earlier = layers().first(layers_.size() - 1);
  for (const Layer& layer : earlier.last(std::min(earlier.size(), kEarlierLayers)))
    layer.prefetch(hash, kBitsPerBranch);
  return false;
}

bool Filter::exceeds_cache() const {
  constexpr std::uint64_t kCachedBytes = std::uint64_t{1} << 20;
  return layers_.back().info().bytes > kCachedBytes;
}

}  // namespace skein::bloom
