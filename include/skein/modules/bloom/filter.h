// A scalable Bloom filter with the same bits as Redis's, so that each server can use the other's filters.
//
// A filter is a list of layers. New items go into the last layer. When that is full, a larger layer with half
// the error rate is added, so the sum of all error rates stays below the requested one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <skein/base/murmur_hash.h>
#include <skein/keyspace/entry.h>

namespace skein::bloom {

inline constexpr ValueType kBloomType = module_value_type("bloom");
inline constexpr Encoding kBloomEncoding = encoding_in(kBloomType, 0);

// A double becomes zero before it has been halved this often. That bounds the layers of a filter, and the
// hash functions of a layer.
inline constexpr std::uint64_t kMaxHalvings = 1100;

// The item's bit number i in a layer is (start + i * step) modulo the layer's bits.
struct ItemHash {
  explicit ItemHash(std::string_view item)
      : start(murmur_hash64(item, 0xc6a4a7935bd1e995)), step(murmur_hash64(item, start)) {}

  std::uint64_t start;
  std::uint64_t step;
};

// Everything about a layer except its bitmap.
struct LayerInfo {
  std::uint64_t capacity = 0;
  double error = 0;
  std::uint64_t hashes = 0;
  double bits_per_item = 0;
  std::uint64_t bits = 0;
  std::uint64_t bytes = 0;
  std::uint64_t items = 0;

  [[nodiscard]] bool is_valid() const;
};

// Returns nullopt if such a layer would exceed the limits.
[[nodiscard]] std::optional<LayerInfo> plan_first_layer(std::uint64_t capacity, double error, bool scales);

class Layer {
 public:
  // Requires info.is_valid(). All bits start as zero.
  explicit Layer(const LayerInfo& info);
  Layer(Layer&& other) noexcept;
  Layer& operator=(Layer&&) = delete;
  ~Layer();

  [[nodiscard]] const LayerInfo& info() const { return info_; }
  [[nodiscard]] std::string_view bitmap() const {
    return {reinterpret_cast<const char*>(bitmap_), info_.bytes};
  }
  // Requires that the bytes fit into the bitmap. Use Filter::write() for a filter that may be frozen.
  void write(std::size_t offset, std::string_view bytes);
  void set_items(std::uint64_t items) { info_.items = items; }

  [[nodiscard]] bool contains(ItemHash hash) const;
  // Sets the item's bits. Requires !contains(hash).
  void add(ItemHash hash);
  // Visits the offsets of the bytes that add() would change.
  void each_offset(ItemHash hash, FunctionRef<void(std::size_t)> visit) const;
  void prefetch(ItemHash hash, std::uint64_t bits) const;
  void defragment(Relocator& relocator) { relocator.relocate(bitmap_, info_.bytes); }

 private:
  LayerInfo info_;
  std::uint64_t reciprocal_;  // UINT64_MAX / info_.bits.
  std::uint8_t* bitmap_;
};

class Filter final : public ValueObject {
 public:
  // The filter needs a layer before it is used. One that does not scale still stores its expansion.
  Filter(bool scales, std::uint32_t expansion) : expansion_(expansion), scales_(scales) {}

  [[nodiscard]] bool scales() const { return scales_; }
  [[nodiscard]] std::uint32_t expansion() const { return expansion_; }
  [[nodiscard]] std::span<const Layer> layers() const { return layers_; }
  [[nodiscard]] std::span<Layer> layers() { return layers_; }
  // Returns the sum of one member over all layers.
  [[nodiscard]] std::uint64_t total(std::uint64_t LayerInfo::* member) const;

  [[nodiscard]] bool contains(ItemHash hash) const;
  enum class Added : std::uint8_t { kNew, kPresent, kNeedsLayer };
  [[nodiscard]] Added add(ItemHash hash);
  // Overwrites a part of a layer's bitmap, into which the bytes must fit.
  void write(std::size_t layer, std::size_t offset, std::string_view bytes);
  // Returns nullopt if another layer would exceed the limits.
  [[nodiscard]] std::optional<LayerInfo> plan_next_layer() const;
  Layer& add_layer(const LayerInfo& info) { return layers_.emplace_back(info); }

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override;
  void visit_parts(VisitPart visit) const override;
  [[nodiscard]] std::unique_ptr<FrozenValue> freeze(std::size_t& memory) override;
  bool defragment_step(DefragCursor& cursor, Relocator& relocator) override;
  [[nodiscard]] ValueObject* relocate(Relocator& relocator) override {
    return relocate_bytes(relocator, sizeof *this);
  }
  bool fetch_part(std::span<const std::string_view> items, int step) const override;
  [[nodiscard]] bool exceeds_cache() const override;

 private:
  std::vector<Layer> layers_;
  std::uint32_t expansion_;
  bool scales_;
};

[[nodiscard]] inline const Filter& filter_of(const Entry& entry) {
  return *static_cast<const Filter*>(entry.object());
}

}  // namespace skein::bloom
